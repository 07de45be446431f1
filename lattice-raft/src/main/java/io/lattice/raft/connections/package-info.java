/// How many connections the ports take, so that files are left for log and store, and how many event loops serve them. Thread-safe;
/// runs on the event loops of the ports.
@NullMarked
package io.lattice.raft.connections;

import org.jspecify.annotations.NullMarked;
