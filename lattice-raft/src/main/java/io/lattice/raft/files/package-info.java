/// Reads text files that people write with their own editors and tools, and the node's own
/// properties files.
@NullMarked
package io.lattice.raft.files;

import org.jspecify.annotations.NullMarked;
