@NullMarked
package io.lattice.raft.read;

import org.jspecify.annotations.NullMarked;
