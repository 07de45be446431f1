package io.lattice.raft.ratis;

import io.lattice.raft.write.CommitNotifier;
import io.lattice.raft.write.Pauses;
import io.lattice.statemachine.apply.LogPosition;
import java.util.concurrent.TimeUnit;

/// Has followers told that an entry is committed, so that they apply it about when its writers are answered.
///
/// Ratis sends the commit index only with the next entry, which a follower first writes to disk, or with the next heartbeat, half an
/// election timeout later. Until then whoever reads or watches there would see the state before the entry.
///
/// A follower whose proposal is in the entry is told by the answer to it, the others by a message of its own. That may get lost, and
/// older nodes don't know it: when no further entry has come for a while, Ratis sends a heartbeat to those that haven't said that they
/// know.
///
/// Thread-safe. It only hands over messages and wakes senders, on the thread that calls or on that of the pauses.
public final class CommitPusher implements CommitNotifier {
    private static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final LogAppenders appenders;
    private final Debounce heartbeats;

    public CommitPusher(LogAppenders appenders, Pauses pauses) {
        this.appenders = appenders;
        this.heartbeats = new Debounce(pauses, PATIENCE_NANOS, this::push);
    }

    @Override
    public boolean leaveToAnswer(String raftId, long index) {
        PushingAppender appender = appenders.get(raftId);
        return appender != null && appender.leaveToAnswer(index);
    }

    @Override
    public void announce(LogPosition committed) {
        appenders.all().forEach(appender -> appender.announce(committed));
        heartbeats.defer(committed.index());
    }

    private void push(long index) {
        appenders.all().forEach(appender -> appender.push(index));
    }
}
