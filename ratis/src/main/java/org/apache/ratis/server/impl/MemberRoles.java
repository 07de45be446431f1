package org.apache.ratis.server.impl;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.NullMarked;

/// Lets members join a Raft group, and switch between voter and listener (learner), while they keep
/// their log. The API of Ratis 3.3.0 does not allow that.
///
/// Every member except the leader runs in Ratis' follower role. Only the configuration in the log
/// says whether it is a voter. [VoteContext] and [Candidacy] make the matching changes to
/// elections. Thread-safe: each method takes the member's monitor.
@NullMarked
public final class MemberRoles {
    private static final String REASON = "every member follows";
    private static final VarHandle LIFE_CYCLE = lifeCycleField();

    private MemberRoles() {}

    private static VarHandle lifeCycleField() {
        try {
            return MethodHandles.privateLookupIn(RaftServerImpl.class, MethodHandles.lookup())
                    .findVarHandle(RaftServerImpl.class, "lifeCycle", LifeCycle.class);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this version of Ratis is not supported", e);
        }
    }

    /// Turns a division (Ratis' object for one member) that has just been opened into a running
    /// follower.
    ///
    /// If the log does not list the member as a voter, Ratis leaves it in the starting state or
    /// makes it a listener. In both cases it responds to no vote request, although a later
    /// configuration may depend on its vote.
    public static void follow(RaftServer.Division division) {
        RaftServerImpl member = (RaftServerImpl) division;
        LifeCycle lifeCycle = (LifeCycle) LIFE_CYCLE.get(member);
        synchronized (member) {
            if (member.getInfo().isListener()) {
                member.getRole().transitionRole(RaftPeerRole.FOLLOWER);
            }
            if (lifeCycle.compareAndTransition(LifeCycle.State.STARTING, LifeCycle.State.RUNNING)) {
                member.getRole().startFollowerState(member, REASON);
            }
        }
    }

    /// Keeps a member from standing for election, or lets it stand again. A sole voter asks nobody
    /// for a vote, so refusing vote requests is not enough.
    public static void suspendCandidacy(RaftServer.Division division, boolean suspended)
            throws IOException {
        RaftServerImpl member = (RaftServerImpl) division;
        synchronized (member) {
            member.getRole().setLeaderElectionPause(suspended);
            // A suspended member that times out is a candidate without an election.
            if (member.getInfo().isCandidate()) {
                var _ =
                        member.changeToFollowerAndPersistMetadata(
                                member.getInfo().getCurrentTerm(), false, REASON);
            }
        }
    }

    /// Adds, removes or moves members as Ratis does, but does not wait for new ones to catch up.
    ///
    /// Ratis would allow no other change during that wait, and would forget the newcomer when the
    /// leader changes. The caller must not add a voter that a majority depends on.
    public static CompletableFuture<RaftClientReply> reconfigure(
            RaftServer.Division division, SetConfigurationRequest request) throws IOException {
        RaftServerImpl member = (RaftServerImpl) division;
        synchronized (member) {
            LeaderStateImpl leader = member.getRole().getLeaderState().orElse(null);
            if (leader != null && !leader.inStagingState()) {
                stopSendersToFormerMembers(leader, member.getRaftConf());
            }
            CompletableFuture<RaftClientReply> reply = member.setConfigurationAsync(request);
            if (leader != null) {
                endStaging(leader);
            }
            return reply;
        }
    }

    /// A leader that was elected in the middle of a removal keeps a sender to the removed member,
    /// and fails when it starts a second one.
    private static void stopSendersToFormerMembers(
            LeaderStateImpl leader, RaftConfigurationImpl configuration) {
        for (LogAppender sender : leader.getLogAppenders().toList()) {
            RaftPeer peer =
                    configuration.getPeer(
                            sender.getFollowerId(), RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER);
            if (peer == null) {
                // This starts a new sender only for a member.
                leader.restart(sender);
            }
        }
    }

    private static void endStaging(LeaderStateImpl leader) {
        for (LogAppender sender : leader.getLogAppenders().toList()) {
            FollowerInfoImpl follower = (FollowerInfoImpl) sender.getFollower();
            if (!follower.isCaughtUp()) {
                // This queues a check of the staging, which runs when the monitor is released.
                leader.onFollowerSuccessAppendEntries(follower);
                follower.catchUp();
            }
        }
    }

    /// Appends a configuration in which one member has the other role.
    ///
    /// This is Raft's change of a single server, without a joint configuration. It is safe because
    /// the voters differ by one, the previous configuration is committed, and the leader has
    /// committed an entry of its own term. A joint configuration would list the member in both
    /// roles, and a leader that is elected with such a configuration fails while it starts its
    /// senders.
    ///
    /// @param expected the configuration from which the caller has derived the new one
    /// @return whether the entry was appended; false if one of the conditions above does not hold,
    ///     or if the configuration is no longer the expected one
    public static boolean changeRole(
            RaftServer.Division division,
            RaftConfiguration expected,
            List<RaftPeer> voters,
            List<RaftPeer> listeners) {
        RaftServerImpl member = (RaftServerImpl) division;
        ServerState state = member.getState();
        synchronized (member) {
            LeaderStateImpl leader = member.getRole().getLeaderState().orElse(null);
            RaftConfigurationImpl current = state.getRaftConf();
            if (leader == null
                    || !leader.isRunning()
                    || !leader.isReady()
                    || leader.inStagingState()
                    || current.getLogEntryIndex() != expected.getLogEntryIndex()
                    || !current.isStable()
                    || !state.isConfCommitted()) {
                return false;
            }
            RaftConfigurationImpl changed =
                    RaftConfigurationImpl.newBuilder()
                            .setConf(voters, listeners)
                            .setLogEntryIndex(state.getLog().getNextIndex())
                            .build();
            state.getLog().append(leader.getCurrentTerm(), changed);
            state.setRaftConf(changed);
            leader.notifySenders();
            return true;
        }
    }
}
