package io.lattice.raft.ratis;

import io.lattice.raft.internals.RatisInternals;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.AwaitForSignal;

/// The thread on which Ratis applies a group's committed entries. It looks for some every 100 ms unless it is woken, for which Ratis 3.3.0
/// offers nothing.
record ApplyThread(AwaitForSignal signal) {
    /// Of an open group.
    static ApplyThread of(RaftServer.Division division) {
        Object updater = RatisInternals.UPDATER.get(RatisInternals.STATE.get(division)).get();
        return new ApplyThread(RatisInternals.UPDATER_SIGNAL.get(updater));
    }

    void wake() {
        signal.signal();
    }
}
