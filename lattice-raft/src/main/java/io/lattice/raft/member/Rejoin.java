package io.lattice.raft.member;

import com.google.common.base.Throwables;
import io.lattice.proto.peer.LeaveReply;
import io.lattice.proto.peer.LeaveRequest;
import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.ProbeRequest;
import io.lattice.raft.log.DirectoryException;
import io.lattice.raft.log.StopMark;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.GroupSender;
import io.lattice.raft.peer.PeerClients;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.peer.PeerTls;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.raft.LatticeStateMachine;
import io.lattice.statemachine.raft.StoreRepair;
import io.lattice.statemachine.storage.DamagedFile;
import io.lattice.statemachine.storage.DiskRoom;
import io.lattice.statemachine.storage.NoRoomException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.raftlog.segmented.DamagedSegmentException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Lets a node whose Raft log, term or configuration is damaged begin again as a new member. Its identity may have made
/// promises that it no longer knows, and is the same in all its groups. The node therefore sets the files of all groups
/// aside ([SetAsideFiles]), and takes a new identity. Its next start then joins like that of a node with an empty disk.
///
/// The leader of each group must first confirm that the group needs nothing of this node. Two damaged members of three
/// thus never both rejoin. Until the identity is replaced, each step leaves a log that counts as damaged, so a start after
/// a crash asks again and continues. Runs while the node is not started.
///
/// @param groups the groups that the node opens
/// @param tls the TLS settings of the Raft ports; null for plain text
public record Rejoin(
        NodeSettings settings,
        List<GroupSettings> groups,
        @Nullable PeerTls tls,
        Duration electionTimeoutMax) {
    private static final Logger LOG = LoggerFactory.getLogger(Rejoin.class);

    /// The other members may be starting too, or may be electing this node's successor.
    private static final Duration PATIENCE_MIN = Duration.ofSeconds(15);

    private static final int PATIENCE_ELECTIONS = 5;

    /// A leader waits for the voters that do not respond.
    private static final Duration RESPONSE_MIN = Duration.ofSeconds(3);

    private static final long PAUSE_MS = 200;

    /// Returns the message of the damage that has caused a failed start, or empty if a rejoin is no remedy.
    public static Optional<String> damageBehind(Throwable failure) {
        return Throwables.getCausalChain(failure).stream()
                .filter(cause ->
                        cause instanceof DamagedFile.RefusedException
                                || cause instanceof DamagedSegmentException
                                || (cause instanceof DirectoryException refusal
                                        && refusal.isOfDamagedLog()))
                .findFirst()
                .map(Throwable::getMessage);
    }

    /// Sets the node's files aside and gives it a new identity, if that is safe.
    ///
    /// @param finding describes the damage
    /// @return why nothing was changed, as a sentence without its full stop; empty if the node is ready to join
    /// @throws DirectoryException if the node was removed from its cluster, or must stay stopped
    public Optional<String> begin(String finding) throws IOException, InterruptedException {
        try (RaftIdentity former = RaftIdentity.open(settings)) {
            SetAsideFiles aside =
                    new SetAsideFiles(settings.dataDirectory(), settings.walDirectory());
            List<GroupSettings> held =
                    groups.stream()
                            .filter(group -> former.founders().isLogMade(group.id()))
                            .toList();
            Optional<String> obstacle = ownObstacle(held, former, aside);
            if (obstacle.isEmpty()) {
                LOG.warn(
                        "{}. Asking the other members whether this node can rejoin as a new member.",
                        finding);
                obstacle = awaitConsent(held, former, aside);
            }
            if (obstacle.isEmpty()) {
                aside.take(held, former, finding);
                former.passOn(settings, aside.groups());
                LOG.warn(
                        "this node rejoins as a new member, and fetches all data again. It keeps its former files in {} until it has its vote again. Check its disk.",
                        aside);
            }
            return obstacle;
        }
    }

    /// Returns what speaks against a rejoin without asking anybody.
    private Optional<String> ownObstacle(
            List<GroupSettings> held, RaftIdentity former, SetAsideFiles aside) throws IOException {
        if (held.isEmpty() || RestoredState.isAnyWaiting(settings.dataDirectory())) {
            return Optional.of("it has not started with this data yet");
        }
        long bytes = 0;
        for (GroupSettings group : held) {
            StopMark.requireNone(aside.logOf(group), group.name());
            long others =
                    group.voters().stream().filter(id -> !id.equals(settings.nodeId())).count();
            if (others <= group.voters().size() / 2) {
                return Optional.of("group %s has no majority without it".formatted(group.name()));
            }
            Path store = group.storeDirectory(settings.dataDirectory());
            if (aside.isOfEarlierIdentity(former.raftId())
                    || StoreRepair.wasRepairedRecently(store)) {
                return Optional.of(
                        "its last repair was less than a day earlier. Replace the disk (docs/replace-a-disk.md)");
            }
            bytes += LatticeStateMachine.storeBytes(store);
        }
        try (DiskRoom _ =
                DiskRoom.reserve(settings.dataDirectory(), bytes, "a new copy of its data")) {
            return Optional.empty();
        } catch (NoRoomException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private Optional<String> awaitConsent(
            List<GroupSettings> held, RaftIdentity former, SetAsideFiles aside)
            throws IOException, InterruptedException {
        long patienceNanos =
                Math.max(PATIENCE_MIN.toNanos(), PATIENCE_ELECTIONS * electionTimeoutMax.toNanos());
        long beganNanos = System.nanoTime();
        List<GroupSettings> open = new ArrayList<>(held);
        try (PeerClients clients =
                PeerClients.forStart(
                        former.raftId(), address -> address, tls, electionTimeoutMax)) {
            while (!open.isEmpty()) {
                GroupSettings group = open.getFirst();
                Formation.Gone consent = askAll(group, former.raftId(), clients);
                if (consent != null) {
                    Optional<String> difference =
                            new RemovalCheck(
                                            former.founders(),
                                            group.id(),
                                            aside.logOf(group),
                                            true,
                                            Origin.NOTHING)
                                    .difference(consent.reply(), consent.leader(), null);
                    if (difference.isPresent()) {
                        return Optional.of(
                                "the other members of group %s run on other data: %s. This node may have the only copy of some writes"
                                        .formatted(group.name(), difference.get()));
                    }
                    open.removeFirst();
                } else if (System.nanoTime() - beganNanos >= patienceNanos) {
                    return Optional.of(
                            "no leader of group %s confirms that the other voters form a healthy majority. Start them, and then start this node again. If they are damaged or lost too, run `lattice recover` here"
                                    .formatted(group.name()));
                } else {
                    TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
                    clients.tick();
                }
            }
        }
        return Optional.empty();
    }

    /// Asks each other member once, and returns the response of a leader that can do without this node, or null.
    private Formation.@Nullable Gone askAll(
            GroupSettings group, String raftId, PeerClients clients) {
        PeerSender peers = new GroupSender(RaftGroupId.valueOf(group.id()), clients);
        LeaveRequest request =
                LeaveRequest.newBuilder()
                        .setRaftId(raftId)
                        .setAddress(group.addressOf(settings.nodeId()))
                        .setRejoining(true)
                        .build();
        for (PeerAddress other : group.members()) {
            if (other.nodeId().equals(settings.nodeId())) {
                continue;
            }
            LeaveReply reply =
                    ask(peers, other, PeerRequest.newBuilder().setLeave(request)).getLeave();
            if (reply.getRemoved()) {
                throw GroupOpener.removal(settings, raftId);
            }
            if (reply.getDispensable()) {
                PeerReply leader =
                        ask(
                                peers,
                                other,
                                PeerRequest.newBuilder()
                                        .setProbe(ProbeRequest.getDefaultInstance()));
                return leader.hasProbe() ? new Formation.Gone(reply, leader.getProbe()) : null;
            }
        }
        return null;
    }

    /// Returns the response, or an empty message if there is none.
    private PeerReply ask(PeerSender peers, PeerAddress node, PeerRequest.Builder request) {
        PeerReply none = PeerReply.getDefaultInstance();
        CompletableFuture<PeerReply> response = new CompletableFuture<>();
        peers.send(
                node.hostPort(), request, reply -> response.complete(reply == null ? none : reply));
        long timeoutMs = RESPONSE_MIN.plus(electionTimeoutMax).toMillis();
        return response.completeOnTimeout(none, timeoutMs, TimeUnit.MILLISECONDS).join();
    }
}
