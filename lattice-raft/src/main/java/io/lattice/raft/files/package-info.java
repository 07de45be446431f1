/// Reads text files that people write with their own editors and tools.
@NullMarked
package io.lattice.raft.files;

import org.jspecify.annotations.NullMarked;
