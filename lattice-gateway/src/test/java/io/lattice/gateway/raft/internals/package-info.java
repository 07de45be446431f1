@NullMarked
package io.lattice.gateway.raft.internals;

import org.jspecify.annotations.NullMarked;
