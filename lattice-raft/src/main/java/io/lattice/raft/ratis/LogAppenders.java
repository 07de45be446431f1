package io.lattice.raft.ratis;

import io.lattice.raft.write.Voters;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.jspecify.annotations.Nullable;

/// The senders to a group's followers, which Ratis doesn't show otherwise: makes them when Ratis asks for them, and tells what a
/// leader knows of its followers. Thread-safe, without a lock.
public final class LogAppenders {
    /// The newest for each follower by its Raft identity; a former leadership's are stopped and ignore what they are told.
    private final Map<String, PushingAppender> newest = new ConcurrentHashMap<>();

    private final CommitTeller teller;

    /// Told whenever a follower may have stored more.
    private volatile Runnable stored = () -> {};

    private volatile Runnable committing = () -> {};

    /// @param teller tells the followers what is committed
    public LogAppenders(CommitTeller teller) {
        this.teller = teller;
    }

    /// Has somebody told whenever a follower may have stored more.
    ///
    /// @param told on a thread that must not block
    public void onStored(Runnable told) {
        stored = told;
    }

    /// Sets the callback that runs before a follower's response may advance the commit index.
    ///
    /// @param callback must not block
    public void beforeCommit(Runnable callback) {
        committing = callback;
    }

    /// Index up to which all voters have the log on disk, as this node knows while it leads.
    ///
    /// @param committed this node's commit index: beyond it, its log may differ from theirs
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

    /// Makes the sender to a follower, and remembers it.
    PushingAppender add(RaftServer.Division server, LeaderState state, FollowerInfo follower) {
        PushingAppender appender =
                new PushingAppender(
                        server,
                        state,
                        follower,
                        teller,
                        () -> committing.run(),
                        () -> stored.run());
        String raftId = follower.getId().toString();
        newest.put(raftId, appender);
        return appender;
    }

    /// The newest sender to a follower, or null.
    public @Nullable PushingAppender get(String raftId) {
        return newest.get(raftId);
    }

    /// The senders of the newest leadership, if there was one; some to former members may be among them.
    Collection<PushingAppender> all() {
        return newest.values();
    }

    /// The followers of the newest leadership, if there was one; former members may be among them.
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
                follower.getLastRpcResponseTime().elapsedTimeMs());
    }
}
