package io.lattice.raft.ratis;

import io.lattice.raft.write.LocalDivision;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.raft.BatchMessage;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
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
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Makes in-process calls to this node's own Ratis server for one Raft group, such as submitting
/// entries, opening and closing the group, changing members and transferring leadership.
///
/// Thread-safe. Any call may wait for Ratis' locks, which Ratis holds while it persists a vote.
public final class RatisCalls implements LocalDivision {
    private static final Logger LOG = LoggerFactory.getLogger(RatisCalls.class);

    private static final long TRANSFER_TIMEOUT_MS = 3_000;

    private final RaftServer server;
    private final RaftGroupId groupId;
    private final ClientId clientId = ClientId.randomId();
    private final AtomicLong callIds = new AtomicLong();
    private final CommitLatch commits = new CommitLatch(this::storedIndex, this::commit);
    private final AnnouncedCommit announced = new AnnouncedCommit(this::commit);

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
            // Calls the division directly. The server would hand the call to a thread pool and wait
            // for it there.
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

    @Override
    public void announced(LogPosition stored) {
        announced.announced(stored);
    }

    /// Reports that this node has stored more of the leader's log.
    ///
    /// @param acknowledged the leader's term, and the last index that this node acknowledges to it
    public void stored(LogPosition acknowledged) {
        announced.acknowledged(acknowledged);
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

    /// Advances the commit index as a heartbeat from the leader would, but without Ratis' lock and
    /// thread pool. A log that contains a committed entry also contains all entries before it,
    /// regardless of which node is the leader. A node that is not a follower learns of commits as a
    /// leader does.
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
            // Either the group is closing, or the next heartbeat brings the commit index. The
            // caller must not fail.
            LOG.debug("{} isn't taken as committed", position, e);
        }
    }

    /// Commits and applies the log up to an index, by the follower's rule. The leader's rule would
    /// count only entries of the current term.
    private static void apply(RaftServer.Division division, long index, long term) {
        // Resolved before the condition, so that a group never opens on a Ratis that lacks these
        // fields.
        ApplyThread thread = ApplyThread.of(division);
        if (division.getRaftLog().updateCommitIndex(index, term, false)) {
            thread.wake();
        }
    }

    /// Returns Ratis' division, its object for this server's member of the group.
    ///
    /// @throws IOException if the group isn't open
    public RaftServer.Division division() throws IOException {
        return server.getDivision(groupId);
    }

    /// Opens the group on this server, and waits until it is open.
    ///
    /// @param fresh true to create the group's files, false if they exist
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

    /// Restores the commit index that the previous process knew. Otherwise Ratis would learn the
    /// index only from a leader, and would apply nothing until then.
    ///
    /// @param index the commit index, or -1 if it is unknown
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
            throw new IOException("the Raft group cannot be " + wanted, reply.getException());
        }
    }

    /// Waits for a future and unwraps its failure. Ratis wraps errors from opening the group's
    /// files.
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

    /// Adds, removes or moves members if this node is the leader and the members still equal
    /// `current`. No member may have different roles in the two sets. Use [#changeRole] for that.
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

    /// Makes this follower stand for election, as a leader's transfer does. Returns false if it has
    /// reached a later term than that of the given entry, or is no follower.
    public boolean startElection(String leader, TermIndex lastEntry) throws IOException {
        RaftRpcRequestProto.Builder address =
                RaftRpcRequestProto.newBuilder()
                        .setRequestorId(RaftPeerId.valueOf(leader).toByteString())
                        .setReplyId(server.getId().toByteString())
                        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(groupId));
        StartLeaderElectionRequestProto request =
                StartLeaderElectionRequestProto.newBuilder()
                        .setServerRequest(address)
                        .setLeaderLastEntry(lastEntry.toProto())
                        .build();
        return server.startLeaderElection(request).getServerReply().getSuccess();
    }

    /// Gives up leadership.
    ///
    /// @param newLeader the intended leader. Ratis waits up to 3 s for it to receive the whole log
    ///     and be elected, and rejects writes meanwhile. If null, this node steps down, and any
    ///     voter may win the next election, including this node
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
