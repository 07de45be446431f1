@NullMarked
package io.lattice.raft.peer;

import org.jspecify.annotations.NullMarked;
