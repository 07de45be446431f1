package io.lattice.raft.ratis;

import io.lattice.raft.internals.RatisInternals;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.AwaitForSignal;

/// Wakes the thread on which Ratis applies a group's committed entries. Unless it is woken, that
/// thread polls for entries every 100 ms, and Ratis 3.3.0 has no API to wake it.
record ApplyThread(AwaitForSignal signal) {
    /// Returns the apply thread of an open group.
    static ApplyThread of(RaftServer.Division division) {
        Object updater = RatisInternals.UPDATER.get(RatisInternals.STATE.get(division)).get();
        return new ApplyThread(RatisInternals.UPDATER_SIGNAL.get(updater));
    }

    void wake() {
        signal.signal();
    }
}
