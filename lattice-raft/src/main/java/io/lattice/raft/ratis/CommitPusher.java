package io.lattice.raft.ratis;

import io.lattice.raft.write.CommitNotifier;
import io.lattice.raft.write.Pauses;
import io.lattice.statemachine.apply.LogPosition;
import java.util.concurrent.TimeUnit;

/// Notifies followers promptly that an entry is committed, so that they apply it at about the time
/// when the writing clients get their responses.
///
/// Ratis sends the commit index only with the next entry, which a follower first writes to disk, or
/// with the next heartbeat, half an election timeout later. Until then, readers and watchers on the
/// follower would see the state before the entry.
///
/// A proposal is a batch of client commands from one node. Followers forward their proposals to the
/// leader, which can combine several of them in one log entry. A follower that forwarded one of
/// them learns of the commit from the response to that proposal. The other followers get a separate
/// message. That message may be lost, and older nodes do not understand it. So when no further
/// entry has followed for a while, Ratis is made to send a heartbeat to the followers that have not
/// reported the commit index.
///
/// Thread-safe. This class only enqueues messages and wakes appenders (the leader's senders, one
/// for each follower), on the calling thread or on the timer thread.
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
