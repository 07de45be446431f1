/// Reading files that people and their tools write.
@NullMarked
package io.lattice.raft.files;

import org.jspecify.annotations.NullMarked;
