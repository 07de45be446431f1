@NullMarked
package io.lattice.raft.ratis;

import org.jspecify.annotations.NullMarked;
