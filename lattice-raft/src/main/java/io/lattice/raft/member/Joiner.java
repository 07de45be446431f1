package io.lattice.raft.member;

import io.lattice.proto.peer.JoinReply;
import io.lattice.proto.peer.JoinRequest;
import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.ratis.RatisCalls;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Performs the joining node's side of joining a Raft group. It polls the other nodes until their
/// leader has given this node its final role, voter or listener (non-voting member). While it
/// waits, it periodically logs the reason. Used by the thread that opens the group.
///
/// @param group supplies the group's settings; read for each poll, because the members may change
/// @param peers reaches the other nodes by their node ids, and any node by "host:port"
/// @param view read access to this node's Ratis division (its instance of the group), which must be
///     open
record Joiner(
        NodeSettings settings,
        Supplier<GroupSettings> group,
        PeerSender peers,
        RaftView view,
        RatisCalls calls,
        Founders records,
        Duration electionTimeoutMax,
        BooleanSupplier stopping) {
    private static final Logger LOG = LoggerFactory.getLogger(Joiner.class);

    private static final Duration RESPONSE_MIN = Duration.ofSeconds(1);
    private static final long PAUSE_MS = 100;
    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /// Blocks until this node has its final role.
    ///
    /// @throws InterruptedException if the thread is interrupted or the node stops
    void join() throws IOException, InterruptedException {
        UUID id = group.get().id();
        long reportedNanos = System.nanoTime();
        // An emptied log may be filled with old configurations that name this identity as a voter.
        while (!view.isVoter() || records.isEmptied(id)) {
            if (stopping.getAsBoolean()) {
                throw new InterruptedException("stopping");
            }
            GroupSettings wanted = group.get();
            List<String> obstacles = new ArrayList<>();
            boolean empty = view.flushedIndex() < 0;
            JoinReply accepted = askAll(wanted, obstacles).orElse(null);
            boolean confirmed = accepted != null && isConfirmedByLog(accepted);
            // The leader may make this node a voter before the next poll.
            if (accepted != null && (empty || confirmed)) {
                records.noteAccepted(id, accepted.getPublicId(), accepted.getLogId());
            }
            if (accepted != null && confirmed) {
                if (records.isEmptied(id)) {
                    records.noteRefilled(id);
                    calls.suspendCandidacy(false);
                }
                if (!accepted.getPending()) {
                    return;
                }
            }
            if (System.nanoTime() - reportedNanos >= REPORT_NANOS) {
                reportedNanos = System.nanoTime();
                LOG.info(
                        "not in group {} yet: {}",
                        wanted.name(),
                        accepted == null
                                ? String.join("; ", obstacles)
                                : view.flushedIndex() < 0
                                        ? "fetching the data"
                                        : "fetching the data, now at log entry "
                                                + view.flushedIndex());
            }
            TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
        }
    }

    /// Returns whether this node has stored a committed configuration that names it.
    private boolean isConfirmedByLog(JoinReply accepted) {
        // A leader of version 0.2.0 sets neither `pending` nor `member_at`.
        boolean committed = accepted.getMemberAt() > 0 || !accepted.getPending();
        return committed
                && view.isMember()
                && Math.max(view.flushedIndex(), view.appliedIndex()) >= accepted.getMemberAt();
    }

    /// Asks the other nodes one at a time, and returns the first response that accepts this node.
    ///
    /// @param obstacles receives the reasons why the other nodes did not accept it
    private Optional<JoinReply> askAll(GroupSettings wanted, List<String> obstacles) {
        JoinRequest request =
                JoinRequest.newBuilder()
                        .setRaftId(view.raftId())
                        .setListener(wanted.listens(settings.nodeId()))
                        .setAddress(wanted.addressOf(settings.nodeId()))
                        .build();
        for (String other : others(wanted)) {
            Optional<JoinReply> reply = ask(other, request);
            if (reply.isPresent() && reply.get().getAccepted()) {
                return reply;
            }
            obstacles.add(other + ": " + reply.map(JoinReply::getReason).orElse("no answer"));
        }
        return Optional.empty();
    }

    /// Returns the nodes to ask. The leader comes first: it may have joined after this node was
    /// configured.
    private List<String> others(GroupSettings wanted) {
        List<String> others = new ArrayList<>();
        String leader = view.leader();
        String leaderAddress = leader == null ? null : view.addressOf(leader);
        if (leaderAddress != null) {
            others.add(leaderAddress);
        }
        for (PeerAddress member : wanted.members()) {
            if (!member.nodeId().equals(settings.nodeId())
                    && !member.hostPort().equals(leaderAddress)) {
                others.add(member.nodeId());
            }
        }
        return others;
    }

    private Optional<JoinReply> ask(String node, JoinRequest request) {
        CompletableFuture<Optional<PeerReply>> response = new CompletableFuture<>();
        peers.send(
                node,
                PeerRequest.newBuilder().setJoin(request),
                reply -> response.complete(Optional.ofNullable(reply)));
        long timeoutMs = Math.max(RESPONSE_MIN.toMillis(), electionTimeoutMax.toMillis());
        return response.completeOnTimeout(Optional.empty(), timeoutMs, TimeUnit.MILLISECONDS)
                .join()
                .map(PeerReply::getJoin);
    }
}
