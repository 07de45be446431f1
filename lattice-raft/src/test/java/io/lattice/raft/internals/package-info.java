@NullMarked
package io.lattice.raft.internals;

import org.jspecify.annotations.NullMarked;
