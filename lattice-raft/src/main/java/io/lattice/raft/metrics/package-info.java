/// Holds the measurements that consensus records. The server module exports them.
@NullMarked
package io.lattice.raft.metrics;

import org.jspecify.annotations.NullMarked;
