@NullMarked
package io.lattice.raft.leader;

import org.jspecify.annotations.NullMarked;
