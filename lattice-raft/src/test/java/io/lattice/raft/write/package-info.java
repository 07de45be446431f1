@NullMarked
package io.lattice.raft.write;

import org.jspecify.annotations.NullMarked;
