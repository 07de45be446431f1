package io.lattice.server.node;

import io.lattice.gateway.security.TlsReloader;
import io.lattice.raft.GroupMember;
import io.lattice.raft.RaftHost;
import io.lattice.raft.log.DirectoryException;
import io.lattice.raft.member.Rejoin;
import io.lattice.raft.member.SetAsideFiles;
import io.lattice.server.catalog.Manifests;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Takes a node whose Raft log is damaged through its [Rejoin]: before its start, and once it is a member again.
final class Rejoining {
    private static final Logger LOG = LoggerFactory.getLogger(Rejoining.class);

    private static final Duration POLL_PAUSE = Duration.ofMillis(500);

    private final NodeContext node;
    private final RaftHost host;
    private final HostedGroups groups;

    /// Used by the polling thread only.
    private boolean finished;

    private Rejoining(NodeContext node, RaftHost host, HostedGroups groups) {
        this.node = node;
        this.host = host;
        this.groups = groups;
    }

    /// Prepares a node to join again, after damage has failed its start.
    ///
    /// @param finding describes the damage
    /// @throws IOException if the node may not rejoin; nothing has been changed then
    static void begin(LatticeConfig config, String finding)
            throws IOException, InterruptedException {
        Optional<String> obstacle =
                config.raft().selfRepair()
                        ? setAside(config, finding)
                        : Optional.of("raft.self_repair is off");
        if (obstacle.isPresent()) {
            throw new IOException(
                    "%s. This node does not rejoin by itself, because %s"
                            .formatted(finding, obstacle.get()));
        }
    }

    private static Optional<String> setAside(LatticeConfig config, String finding)
            throws IOException, InterruptedException {
        try (TlsReloader certificates = new TlsReloader(TlsReloader.INTERVAL);
                Manifests manifests = Manifests.open(config, certificates)) {
            LatticeConfig.Cluster cluster = config.cluster();
            return new Rejoin(
                            RaftMapping.node(config),
                            Placement.toOpen(config, manifests.source().current()).stream()
                                    .map(place -> RaftMapping.group(config, place))
                                    .toList(),
                            RaftMapping.peerTls(cluster, RaftMapping.tls(cluster, certificates)),
                            config.raft().electionTimeoutMax())
                    .begin(finding);
        } catch (DirectoryException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /// Lets a node that has set its files aside dispose of them once it has joined all its groups.
    static void finishLater(NodeContext node, RaftHost host, HostedGroups groups) {
        LatticeConfig.Paths paths = node.config().paths();
        if (new SetAsideFiles(paths.dataDir(), paths.walDir()).exist()) {
            node.threads()
                    .repeat(
                            "the end of the rejoin",
                            POLL_PAUSE,
                            new Rejoining(node, host, groups)::poll);
        }
    }

    private void poll() {
        try {
            // A group is open once this node has its final role in it.
            Collection<HostedGroup> open = groups.all();
            if (!finished
                    && open.stream()
                            .map(HostedGroup::name)
                            .toList()
                            .containsAll(
                                    Placement.of(node.config(), node.manifests().current()).stream()
                                            .map(Placement::group)
                                            .toList())) {
                finished = true;
                List<GroupMember> members = open.stream().map(HostedGroup::member).toList();
                // Deleting a large store must not hold up the other polls.
                Thread.ofPlatform().name("lattice-repair").daemon().start(() -> finish(members));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void finish(List<GroupMember> members) {
        try {
            host.finishRejoin(members);
        } catch (IOException e) {
            LOG.warn(
                    "cannot delete the files that this node has set aside for its rejoin. The next start tries again. Check this node's disk.",
                    e);
        }
    }
}
