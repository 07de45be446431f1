package io.lattice.server.node;

import io.grpc.CallOptions;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.gateway.admission.NodeIdentities;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupClient;
import io.lattice.gateway.wire.HostPort;
import io.lattice.proto.command.ClusterMember;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.peer.IntroduceRequest;
import io.lattice.proto.peer.Introduction;
import io.lattice.proto.peer.NodeState;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.statemachine.keyspace.AgreedMembers;
import io.lattice.statemachine.keyspace.FeatureLevel;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Asks the other nodes, at their verified addresses, which certificates they call with and which nodes
/// they know. The Raft port therefore admits separate and renewed caller certificates, and nodes that were
/// added while this one was away. It runs on a virtual thread, from before the groups open.
final class NodeIntroductions implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeIntroductions.class);
    private static final Duration PAUSE = Duration.ofMillis(500);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /// A node that has introduced itself is asked again after this many rounds, or after a refusal.
    private static final int ROUNDS_BETWEEN = 120;

    private final NodeIdentities identities;
    private final ManifestSource manifests;
    private final GroupClient groups;
    private final Supplier<@Nullable GroupHandle> firstGroup;
    private final PeriodicTask polling =
            PeriodicTask.onThread(
                    Thread.ofVirtual().name("lattice-introductions"),
                    () -> PAUSE,
                    this::poll,
                    e ->
                            LOG.warn(
                                    "cannot ask the other nodes for their certificates; will retry. No action is needed unless this repeats. If it does, check the nodes with `lattice status`.",
                                    e));

    // Accessed only by the thread.
    private final Map<Manifest.Replica, Introduction> heard = new HashMap<>();
    private final Map<String, NodeIdentities.Oldest> versions = new HashMap<>();
    private long rounds;

    /// Creates the exchange.
    ///
    /// @param firstGroup supplies this node's member of the first group, or null if it serves none
    NodeIntroductions(
            NodeIdentities identities,
            ManifestSource manifests,
            GroupClient groups,
            Supplier<@Nullable GroupHandle> firstGroup) {
        this.identities = identities;
        this.manifests = manifests;
        this.groups = groups;
        this.firstGroup = firstGroup;
    }

    /// Returns this node's introduction.
    Introduction own() {
        Introduction.Builder own = Introduction.newBuilder().addAllHosts(listedHosts());
        X509Certificate caller = identities.own();
        if (caller != null) {
            own.addAllCallerIdentities(identities.of(caller));
        }
        return own.build();
    }

    private Set<Manifest.Replica> listed() {
        Map<String, Manifest.Replica> byAddress = new HashMap<>();
        GroupHandle first = firstGroup.get();
        if (first != null) {
            // The manifest lacks the members that were added and have not joined yet.
            for (ClusterMember member : first.agreement().members().all()) {
                AgreedMembers.addressesOf(member)
                        .forEach(address ->
                                byAddress.put(
                                        address,
                                        new Manifest.Replica(
                                                Long.toHexString(member.getId()), address)));
            }
        }
        manifests
                .current()
                .nodes()
                .values()
                .forEach(node -> byAddress.put(node.raftAddress(), node));
        return new HashSet<>(byAddress.values());
    }

    private Set<String> listedHosts() {
        return listed().stream()
                .flatMap(node -> Stream.ofNullable(HostPort.parse(node.raftAddress())))
                .map(HostPort::host)
                .collect(Collectors.toSet());
    }

    /// Starts the exchange, unless the nodes call each other without certificates.
    void start() {
        if (identities.own() != null) {
            polling.startNow();
        }
    }

    private void poll() throws InterruptedException {
        publish();
        rounds++;
        ask(identities.takeRefused() || rounds % ROUNDS_BETWEEN == 0);
        publish();
    }

    private void ask(boolean again) throws InterruptedException {
        versions.keySet().retainAll(manifests.current().nodes().keySet());
        Set<Manifest.Replica> silent = listed();
        heard.keySet().removeIf(node -> again || !silent.contains(node));
        silent.removeAll(heard.keySet());
        if (silent.isEmpty()) {
            return;
        }
        groups.callAll(
                        silent,
                        GroupsGrpc.getIntroduceMethod(),
                        IntroduceRequest.getDefaultInstance(),
                        CallOptions.DEFAULT.withDeadline(Blocking.deadline(TIMEOUT)))
                .forEach((node, introduction) -> {
                    heard.put(node, introduction);
                    silent.remove(node);
                    versions.remove(node.nodeId());
                    identities.add(introduction.getCallerIdentitiesList());
                });
        groups.greet(silent, false, TIMEOUT)
                .forEach((id, node) -> versions.put(id, versionOf(node)));
    }

    private static NodeIdentities.Oldest versionOf(NodeState node) {
        if (node.getIntroduces()) {
            return NodeIdentities.Oldest.CURRENT;
        }
        return node.getFeatureLevel() < FeatureLevel.IDENTITIES
                ? NodeIdentities.Oldest.ADMITS_TENANTS
                : NodeIdentities.Oldest.ADMITS_UNLISTED;
    }

    private void publish() {
        Set<String> hosts = new HashSet<>(listedHosts());
        heard.values().forEach(introduction -> hosts.addAll(introduction.getHostsList()));
        identities.setPeers(
                new NodeIdentities.Peers(
                        hosts,
                        versions.values().stream()
                                .min(Comparator.naturalOrder())
                                .orElse(NodeIdentities.Oldest.CURRENT)));
    }

    @Override
    public void close() {
        polling.stop();
    }
}
