@NullMarked
package io.lattice.raft.log;

import org.jspecify.annotations.NullMarked;
