package io.lattice.raft.ratis;

import io.lattice.raft.write.LocalDivision;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.raft.BatchMessage;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.MemberRoles;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// What this process asks of its own Ratis server, without the network. Thread-safe. Each call may wait for Ratis'
/// locks, which Ratis holds while it persists a vote.
public final class RatisCalls implements LocalDivision {
    private static final Logger LOG = LoggerFactory.getLogger(RatisCalls.class);

    private static final long TRANSFER_TIMEOUT_MS = 3_000;

    private final RaftServer server;
    private final RaftGroupId groupId;
    private final ClientId clientId = ClientId.randomId();
    private final AtomicLong callIds = new AtomicLong();
    private final CommitLatch commits = new CommitLatch(this::storedIndex, this::commit);

    public RatisCalls(RaftServer server, RaftGroupId groupId) {
        this.server = server;
        this.groupId = groupId;
    }

    @Override
    public void submit(BatchMessage message, Failed failed) {
        RaftClientRequest request =
                RaftClientRequest.newBuilder()
                        .setClientId(clientId)
                        .setServerId(server.getId())
                        .setGroupId(groupId)
                        .setCallId(callIds.incrementAndGet())
                        .setMessage(message)
                        .setType(RaftClientRequest.writeRequestType())
                        .build();
        CompletableFuture<RaftClientReply> answer;
        try {
            // The division itself: by way of the server, a call would be handed to a pool and
            // waited for there.
            answer =
                    ((RaftClientAsynchronousProtocol) division()).submitClientRequestAsync(request);
        } catch (IOException | RuntimeException e) {
            failed.accept(e, isWantOfRoom(e));
            return;
        }
        CompletableFuture<RaftClientReply> _ =
                answer.whenComplete((reply, e) -> {
                    if (e != null) {
                        failed.accept(e, isWantOfRoom(e));
                    } else if (!reply.isSuccess()) {
                        failed.accept(reply.getException(), isWantOfRoom(reply.getException()));
                    }
                });
    }

    static boolean isWantOfRoom(Throwable thrown) {
        for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
            if (cause instanceof ResourceUnavailableException) {
                return true;
            }
        }
        return false;
    }

    @Override
    public void committed(LogPosition position) {
        commits.tell(position);
    }

    /// This node has stored more of the leader's log.
    public void stored() {
        commits.release();
    }

    private long storedIndex() {
        try {
            return division().getRaftLog().getFlushIndex();
        } catch (IOException e) {
            LOG.debug("a group that isn't open has nothing on disk", e);
            return -1;
        }
    }

    /// As a heartbeat that the leader sends would, but without Ratis' lock and pool. Who has a committed entry has all before it, whoever
    /// leads now. A node that doesn't follow learns it as a leader does.
    private void commit(LogPosition position) {
        try {
            RaftServer.Division division = division();
            DivisionInfo info = division.getInfo();
            if (info.getLifeCycleState().isRunning()
                    && info.isFollower()
                    && division.getRaftLog()
                            .contains(TermIndex.valueOf(position.term(), position.index()))) {
                apply(division, position.index(), position.term());
            }
        } catch (IOException | RuntimeException e) {
            // It is being closed, or the next heartbeat tells it. Who brings this must go on.
            LOG.debug("{} isn't taken as committed", position, e);
        }
    }

    /// Has a log applied up to an index, as a follower does: a leader would count only entries of its own term.
    private static void apply(RaftServer.Division division, long index, long term) {
        // Before the question, so that a group doesn't open on a Ratis that lacks it.
        ApplyThread thread = ApplyThread.of(division);
        if (division.getRaftLog().updateCommitIndex(index, term, false)) {
            thread.wake();
        }
    }

    /// The group on this server.
    ///
    /// @throws IOException if it isn't open
    public RaftServer.Division division() throws IOException {
        return server.getDivision(groupId);
    }

    /// Opens the group on this server, and waits until that is done.
    ///
    /// @param fresh whether its files are to be made; else they are there
    public void addGroup(RaftGroup group, boolean fresh) throws IOException {
        manage(
                GroupManagementRequest.newAdd(
                        clientId, server.getId(), callIds.incrementAndGet(), group, fresh),
                "opened");
        MemberRoles.follow(division());
    }

    /// Keeps this member from standing for election, or lets it stand again.
    public void suspendCandidacy(boolean suspended) throws IOException {
        MemberRoles.suspendCandidacy(division(), suspended);
    }

    /// Has Ratis take its log for committed up to an index, as the process before this one knew it to be. Else it would learn that from a
    /// leader only, and apply nothing before.
    ///
    /// @param index -1 if nothing is known
    public void committedBefore(long index) throws IOException {
        RaftServer.Division division = division();
        apply(division, index, division.getInfo().getCurrentTerm());
    }

    /// Closes the group on this server, and waits until that is done. Its files stay.
    public void removeGroup() throws IOException {
        manage(
                GroupManagementRequest.newRemove(
                        clientId, server.getId(), callIds.incrementAndGet(), groupId, false, false),
                "closed");
    }

    private void manage(GroupManagementRequest request, String wanted) throws IOException {
        RaftClientReply reply = await(server.groupManagementAsync(request));
        if (!reply.isSuccess()) {
            throw new IOException("the Raft group can't be " + wanted, reply.getException());
        }
    }

    /// Ratis wraps what goes wrong while it opens the group's files.
    private static <T> T await(CompletableFuture<T> future) throws IOException {
        try {
            return future.join();
        } catch (CompletionException e) {
            Throwable cause = e.getCause();
            while (cause instanceof CompletionException && cause.getCause() != null) {
                cause = cause.getCause();
            }
            throw cause instanceof IOException known ? known : new IOException(cause);
        }
    }

    /// Appends a configuration in which one member has the other role.
    ///
    /// @return false if this node does not lead, or if `current` is not the committed configuration
    public static boolean changeRole(
            RaftServer.Division division, RaftConfiguration current, MemberSet changed) {
        return MemberRoles.changeRole(division, current, changed.voters(), changed.listeners());
    }

    /// Adds, removes or moves members if this node leads and they still are `current`. No member may
    /// have different roles in the two sets; [#changeRole] does that.
    public CompletableFuture<RaftClientReply> changeMembers(MemberSet current, MemberSet changed)
            throws IOException {
        return MemberRoles.reconfigure(
                division(),
                new SetConfigurationRequest(
                        clientId,
                        server.getId(),
                        groupId,
                        callIds.incrementAndGet(),
                        SetConfigurationRequest.Arguments.newBuilder()
                                .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                                .setServersInCurrentConf(current.voters())
                                .setListenersInCurrentConf(current.listeners())
                                .setServersInNewConf(changed.voters())
                                .setListenersInNewConf(changed.listeners())
                                .build()));
    }

    /// Gives up leadership.
    ///
    /// @param newLeader who is to lead; Ratis waits up to 3 s until it has the whole log and is elected, and writes are
    ///     refused meanwhile. Null: whoever wins the next election, perhaps this node again
    public CompletableFuture<RaftClientReply> transferLeadership(@Nullable String newLeader)
            throws IOException {
        return server.transferLeadershipAsync(
                new TransferLeadershipRequest(
                        clientId,
                        server.getId(),
                        groupId,
                        callIds.incrementAndGet(),
                        newLeader == null ? null : RaftPeerId.valueOf(newLeader),
                        TRANSFER_TIMEOUT_MS));
    }
}
