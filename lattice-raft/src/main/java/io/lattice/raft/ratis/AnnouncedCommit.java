package io.lattice.raft.ratis;

import io.lattice.statemachine.apply.LogPosition;
import java.util.function.Consumer;

/// Lets a follower commit an entry half a round trip before its leader can. It combines two facts of one term: the leader has
/// announced that it has stored the entry, and this follower has acknowledged the entry to that leader. The leader would
/// commit on the same facts. It announces only to a follower with which it forms a majority.
///
/// It is not enough that the entry is on this node's disk. A later leader may have brought it, and then another leader can
/// still overwrite it (figure 8 of the Raft paper). Nor is it enough to check the current term as well, because Ratis decides
/// a vote before it raises the term. Only an acknowledgement that [Confirmations] has passed counts.
///
/// Thread-safe.
final class AnnouncedCommit {
    private final Consumer<LogPosition> committed;

    // Guarded by this.
    private LogPosition announced = LogPosition.NONE;
    private LogPosition acknowledged = LogPosition.NONE;
    private long passed = -1;

    /// @param committed receives a committed index, with the term of the leader that has announced it
    AnnouncedCommit(Consumer<LogPosition> committed) {
        this.committed = committed;
    }

    /// Records that the leader of a term has stored its log up to an index.
    void announced(LogPosition stored) {
        synchronized (this) {
            announced = later(announced, stored);
        }
        commit();
    }

    /// Records that this node has acknowledged the log of a term's leader up to an index.
    void acknowledged(LogPosition stored) {
        synchronized (this) {
            acknowledged = later(acknowledged, stored);
        }
        commit();
    }

    private void commit() {
        LogPosition both;
        synchronized (this) {
            long index = Math.min(announced.index(), acknowledged.index());
            if (announced.term() != acknowledged.term() || index <= passed) {
                return;
            }
            passed = index;
            both = new LogPosition(announced.term(), index);
        }
        committed.accept(both);
    }

    private static LogPosition later(LogPosition a, LogPosition b) {
        return b.term() > a.term() || (b.term() == a.term() && b.index() > a.index()) ? b : a;
    }
}
