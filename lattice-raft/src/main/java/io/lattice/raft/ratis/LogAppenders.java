package io.lattice.raft.ratis;

import io.lattice.raft.write.Voters;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.jspecify.annotations.Nullable;

/// Creates and tracks the log appenders of one Raft group. An appender sends the leader's entries
/// to one follower. Ratis does not expose its appenders, so this class remembers those that it
/// creates for Ratis, and reports the followers' replication progress from them. Thread-safe and
/// lock-free.
public final class LogAppenders {
    /// The latest appender for each follower, by Raft identity. Appenders from an earlier term as
    /// leader are stopped and ignore all calls.
    private final Map<String, PushingAppender> newest = new ConcurrentHashMap<>();

    private final CommitTeller teller;
    private final boolean insistent;
    private final BiConsumer<String, Throwable> fatal;

    /// Runs whenever a follower may have stored more entries.
    private volatile Runnable stored = () -> {};

    /// Creates an empty set of appenders.
    ///
    /// @param teller sends commit notifications to the followers
    /// @param insistent whether heartbeats to a dead follower never slow down. A node that has lost its data listens for
    ///     those of the first group before it bootstraps
    /// @param fatal ends the process
    public LogAppenders(
            CommitTeller teller, boolean insistent, BiConsumer<String, Throwable> fatal) {
        this.insistent = insistent;
        this.fatal = fatal;
        this.teller = teller;
    }

    /// Sets the callback that runs whenever a follower may have stored more entries.
    ///
    /// @param told the callback; must not block
    public void onStored(Runnable told) {
        stored = told;
    }

    /// Returns the index up to which all voters have the log on disk, as far as this node knows as
    /// the leader.
    ///
    /// @param committed this node's commit index, which caps the result: beyond it, this node's log
    ///     may differ from the other voters' logs
    public long storedByAll(Voters voters, String self, long committed) {
        long least = committed;
        for (List<String> set : List.of(voters.current(), voters.previous())) {
            for (String voter : set) {
                PushingAppender appender = newest.get(voter);
                if (!voter.equals(self)) {
                    least =
                            Math.min(
                                    least,
                                    appender == null ? -1 : appender.getFollower().getMatchIndex());
                }
            }
        }
        return least;
    }

    /// Creates the appender for a follower and remembers it.
    PushingAppender add(RaftServer.Division server, LeaderState state, FollowerInfo follower) {
        PushingAppender appender =
                new PushingAppender(
                        server, state, follower, teller, insistent, () -> stored.run(), fatal);
        String raftId = follower.getId().toString();
        newest.put(raftId, appender);
        return appender;
    }

    /// Returns the latest appender for a follower, or null.
    public @Nullable PushingAppender get(String raftId) {
        return newest.get(raftId);
    }

    /// Returns the appenders from this node's latest term as leader, if there was one. They may
    /// include appenders for former members.
    Collection<PushingAppender> all() {
        return newest.values();
    }

    /// Returns the followers from this node's latest term as leader, if there was one. They may
    /// include former members.
    public List<Follower> followers() {
        return newest.values().stream().map(LogAppenders::of).toList();
    }

    private static Follower of(PushingAppender appender) {
        FollowerInfo follower = appender.getFollower();
        return new Follower(
                follower.getId().toString(),
                follower.getMatchIndex(),
                appender.isSendingSnapshot() ? -1 : follower.getNextIndex(),
                follower.getLastRpcSendTime().elapsedTimeMs(),
                follower.getLastRpcResponseTime().elapsedTimeMs(),
                appender.transferNanos());
    }
}
