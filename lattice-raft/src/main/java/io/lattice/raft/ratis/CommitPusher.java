package io.lattice.raft.ratis;

import io.lattice.raft.write.CommitNotifier;
import io.lattice.statemachine.apply.LogPosition;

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
/// message. If that message is lost, the next entry or heartbeat brings the commit index. A follower to which
/// the entry was announced needs no message ([AnnouncedCommit]).
///
/// Thread-safe. This class only enqueues messages.
public final class CommitPusher implements CommitNotifier {

    private final LogAppenders appenders;

    public CommitPusher(LogAppenders appenders) {
        this.appenders = appenders;
    }

    @Override
    public boolean leaveToAnswer(String raftId, long index) {
        PushingAppender appender = appenders.get(raftId);
        return appender != null && appender.leaveToAnswer(index);
    }

    @Override
    public void tellAll(LogPosition committed) {
        appenders.all().forEach(appender -> appender.tellCommitted(committed));
    }
}
