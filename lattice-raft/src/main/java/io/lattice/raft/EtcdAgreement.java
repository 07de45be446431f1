package io.lattice.raft;

import com.google.common.net.HostAndPort;
import io.grpc.Server;
import io.lattice.proto.peer.EtcdLogSummary;
import io.lattice.proto.peer.LogEnd;
import io.lattice.proto.peer.ProbeReply;
import io.lattice.raft.member.EtcdLogs;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.GroupSender;
import io.lattice.raft.peer.PeerClients;
import io.lattice.raft.peer.PeerSender;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.backup.EtcdConversion.Converted;
import io.lattice.statemachine.backup.EtcdDirectory;
import io.lattice.statemachine.backup.EtcdMember;
import io.lattice.statemachine.backup.EtcdOrigin;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftGroupId;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Lets a member that was started on etcd's data directory agree with the other members on the
/// entry up to which they take over etcd's log ([EtcdLogs]), and then on one variant of the result
/// ([VariantExchange]). It runs before the node starts, and changes no file. Until it is closed, it
/// serves a summary of the member's log on the Raft port.
public final class EtcdAgreement implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(EtcdAgreement.class);

    private static final long PAUSE_MS = 100;
    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long CLOSE_SECONDS = 10;

    /// How long a member still responds once its state is settled. The others would otherwise learn
    /// that state only after its node has started.
    private static final long LINGER_MS = 3 * PAUSE_MS;

    private final RaftSettings settings;
    private final EtcdDirectory etcd;
    private final EtcdLogSummary own;
    private final Server port;
    private volatile EtcdLogSummary served;

    /// The latest response of each other member, by its etcd ID.
    private final Map<Long, ProbeReply> replies = new ConcurrentHashMap<>();

    /// What a member does with etcd's data.
    public sealed interface Decision {
        /// The member converts its data up to an entry, and founds the group with it.
        record Convert(LogPosition end) implements Decision {}

        /// The member starts without data, and fetches it from the group that the others founded.
        record Join() implements Decision {}
    }

    /// Opens the Raft port.
    ///
    /// @throws IOException if the port cannot be bound
    public EtcdAgreement(RaftSettings settings, EtcdDirectory etcd) throws IOException {
        this.settings = settings;
        this.etcd = etcd;
        this.own = summary(etcd);
        this.served = own;
        this.port =
                RaftPort.serveProbes(
                        settings, reply -> reply.setEtcdLog(served), new FurtherServices());
    }

    private static EtcdLogSummary summary(EtcdDirectory etcd) {
        EtcdLogSummary.Builder summary =
                EtcdLogSummary.newBuilder()
                        .setMemberId(etcd.memberId())
                        .setCommitted(etcd.committed());
        for (LogPosition end : etcd.termEnds()) {
            summary.addTermEnds(LogEnd.newBuilder().setTerm(end.term()).setIndex(end.index()));
        }
        etcd.members().stream()
                .filter(it -> !it.learner())
                .map(EtcdMember::id)
                .forEach(summary::addVoters);
        return summary.build();
    }

    /// Probes the other members until this member can decide.
    ///
    /// @param others the addresses of the other members, by their etcd IDs
    /// @throws IOException if the others serve a cluster that does not continue this member's data
    public Decision decide(Map<Long, PeerAddress> others) throws IOException, InterruptedException {
        return await(others, this::decideNow);
    }

    /// Probes the other members until a majority has this member's data with one variant.
    ///
    /// @return the state to begin with, or empty if the others have founded the group without this member
    /// @throws IOException as [#decide] does
    public Optional<Converted> settle(Map<Long, PeerAddress> others, Converted converted)
            throws IOException, InterruptedException {
        if (etcd.isBootstrapOnly()) {
            return Optional.of(converted);
        }
        VariantExchange exchange = new VariantExchange(own, converted);
        served = exchange.summary();
        Settlement settled =
                await(
                        others,
                        seen -> {
                            List<ProbeReply> voters =
                                    own.getVotersList().stream()
                                            .map(seen::get)
                                            .filter(Objects::nonNull)
                                            .filter(this::isOurs)
                                            .toList();
                            List<ProbeReply> formed =
                                    voters.stream().filter(ProbeReply::getFormed).toList();
                            if (!formed.isEmpty()) {
                                var _ = enter(formed);
                                if (formed.stream().anyMatch(this::hasOtherData)) {
                                    LOG.warn(
                                            "this member's keys, leases or permissions differ from those of the majority. The cluster continues with the majority's data."
                                                    + " This member fetches that data by"
                                                    + " itself, so no action is needed.");
                                }
                                return Optional.of(new Settlement(null));
                            }
                            Optional<Converted> state = exchange.step(voters);
                            served = exchange.summary();
                            return state.map(Settlement::new);
                        });
        TimeUnit.MILLISECONDS.sleep(LINGER_MS);
        return Optional.ofNullable(settled.state());
    }

    /// The end of the exchange. A member that has to join has no state.
    private record Settlement(@Nullable Converted state) {}

    private boolean hasOtherData(ProbeReply reply) {
        return EtcdOrigin.parse(served.getConverted())
                .flatMap(
                        ours -> VariantExchange.originOf(reply).filter(it -> !it.hasSameData(ours)))
                .isPresent();
    }

    /// Judges one round of probes, and returns empty if another is needed.
    private interface Round<T> {
        Optional<T> judge(Map<Long, ProbeReply> seen) throws IOException;
    }

    private <T> T await(Map<Long, PeerAddress> others, Round<T> round)
            throws IOException, InterruptedException {
        try (PeerClients clients =
                PeerClients.forStart(
                        settings.node().nodeId(),
                        address -> address,
                        settings.tls(),
                        settings.ratis().electionTimeoutMax())) {
            PeerSender group =
                    new GroupSender(RaftGroupId.valueOf(settings.node().clusterId()), clients);
            long reportedNanos = System.nanoTime();
            while (true) {
                others.forEach((id, address) -> probe(group, id, address));
                TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
                Map<Long, ProbeReply> seen = Map.copyOf(replies);
                Optional<T> decision = round.judge(seen);
                if (decision.isPresent()) {
                    return decision.get();
                }
                if (System.nanoTime() - reportedNanos >= REPORT_NANOS) {
                    reportedNanos = System.nanoTime();
                    reportWait(seen, others);
                }
            }
        }
    }

    private void probe(PeerSender group, long id, PeerAddress address) {
        group.probe(
                HostAndPort.fromParts(address.host(), address.port()).toString(),
                reply -> {
                    // A member that has stopped responding may be running as an etcd again.
                    if (reply != null && reply.hasProbe()) {
                        replies.put(id, reply.getProbe());
                    } else {
                        replies.remove(id);
                    }
                });
    }

    private Optional<Decision> decideNow(Map<Long, ProbeReply> seen) throws IOException {
        List<EtcdLogSummary> logs = new ArrayList<>(List.of(own));
        List<ProbeReply> formed = new ArrayList<>();
        seen.forEach((id, reply) -> {
            if (!isOurs(reply)) {
                return;
            }
            if (reply.getFormed()) {
                formed.add(reply);
            } else if (reply.getEtcdLog().getMemberId() == id) {
                logs.add(reply.getEtcdLog());
            } else {
                EtcdOrigin.parse(reply.getRestored())
                        .ifPresent(it ->
                                logs.add(EtcdLogs.endingAt(it.end(), id, own.getVotersList())));
            }
        });
        if (!formed.isEmpty()) {
            return Optional.of(enter(formed));
        }
        return EtcdLogs.agreedEnd(logs)
                .filter(end ->
                        own.getVotersList().contains(own.getMemberId()) && EtcdLogs.holds(own, end))
                .map(Decision.Convert::new);
    }

    private boolean isOurs(ProbeReply reply) {
        return reply.getClusterId().equals(settings.node().clusterId().toString());
    }

    /// Decides how to enter a group that exists. A restored snapshot has the cluster ID of any other
    /// with the same members and token. It is therefore converted, so that its digest is compared.
    private Decision enter(List<ProbeReply> formed) throws IOException {
        Optional<LogPosition> began =
                formed.stream()
                        .flatMap(reply -> EtcdOrigin.parse(reply.getRestored()).stream())
                        .map(EtcdOrigin::end)
                        .findFirst();
        boolean isRestored = etcd.isBootstrapOnly();
        boolean continues =
                formed.stream().allMatch(reply -> reply.getPublicId() == etcd.clusterId())
                        && (isRestored
                                ? began.filter(etcd.end()::equals).isPresent()
                                : began.filter(end -> end.index() < own.getCommitted()).isEmpty());
        if (!continues) {
            throw new IOException(
                    "the other members already serve a cluster that does not continue this member's data. To use this data, stop them and give them the same data. To join them without it, move member/ aside and start with --initial-cluster-state=existing.");
        }
        return isRestored ? new Decision.Convert(etcd.end()) : new Decision.Join();
    }

    private void reportWait(Map<Long, ProbeReply> seen, Map<Long, PeerAddress> others) {
        List<String> states = new ArrayList<>();
        others.forEach(
                (id, address) -> states.add(address.nodeId() + " " + describe(seen.get(id))));
        LOG.info(
                "waiting for the other members before migrating etcd's data in place, which is unchanged so far: this member's log ends at entry {}; {}. Stop etcd on all members and start this program on them. If a member is lost or differs, see docs/move-from-etcd.md.",
                etcd.end().index(),
                String.join("; ", states));
    }

    private String describe(@Nullable ProbeReply reply) {
        if (reply == null) {
            return "does not respond";
        }
        if (!isOurs(reply)) {
            return "has no data of this cluster";
        }
        if (hasOtherData(reply)) {
            return "has the same log as this member, but their data differ";
        }
        List<LogEnd> ends = reply.getEtcdLog().getTermEndsList();
        return ends.isEmpty() || !reply.getEtcdLog().getConverted().isEmpty()
                ? "has converted its data"
                : "has entries up to " + ends.getLast().getIndex();
    }

    /// Closes the Raft port, so that the node can open it.
    @Override
    public void close() throws IOException {
        try {
            if (!port.shutdownNow().awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException("cannot close the Raft port");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while the Raft port closed", e);
        }
    }
}
