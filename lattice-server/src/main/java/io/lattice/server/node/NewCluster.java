package io.lattice.server.node;

import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.rpc.MemberIds;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.raft.ForcedCluster;
import io.lattice.raft.log.DirectoryException;
import io.lattice.server.catalog.AgreedManifest;
import io.lattice.server.catalog.Manifests;
import io.lattice.server.catalog.OwnManifests;
import io.lattice.server.config.LatticeConfig;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Implements `lattice start --force-new-cluster`: makes this node the only voter of its Raft
/// groups before the node starts. Like etcd's option of that name, it recovers a cluster that has
/// permanently lost its quorum, using this node's data.
public final class NewCluster {
    /// The empty file in the data directory which says that the last start had the option.
    private static final String MARK = "FORCED";

    private NewCluster() {}

    /// How a node is forced.
    ///
    /// @param bump the amount by which to raise each tenant's revision
    /// @param allowsCorrupt whether to accept data that a CORRUPT alarm has found to be wrong
    /// @param salvages whether to accept a Raft log that is damaged or gone
    public record Options(long bump, boolean allowsCorrupt, boolean salvages) {
        /// What etcd's `--force-new-cluster` does.
        public static final Options AS_ETCD = new Options(0, true, false);

        /// Creates the options of Lattice's own commands, which accept both kinds of damage or neither.
        public Options(long bump, boolean allowsCorrupt) {
            this(bump, allowsCorrupt, allowsCorrupt);
        }
    }

    /// Makes this node the only voter of its groups if its start has the option. The node may hold the data of a
    /// cluster that has permanently lost its quorum, a restored snapshot, or no data.
    ///
    /// @param options null if the start does not have the option
    /// @throws IOException if other members are running, or a directory cannot be used; the message
    ///     says what to do
    public static void beforeStart(LatticeConfig config, @Nullable Options options)
            throws IOException, InterruptedException {
        Path mark = config.paths().dataDir().resolve(MARK);
        if (options != null) {
            var _ =
                    force(
                            config,
                            options,
                            Map.of(),
                            FileTrees.exists(mark) && !config.cluster().allowRepeatedForce());
            Files.write(mark, new byte[0]);
            FileTrees.sync(config.paths().dataDir());
        } else if (FileTrees.exists(mark)) {
            Files.delete(mark);
        }
    }

    /// Forces without a start, and returns the names of the forced groups.
    ///
    /// @param members the Raft addresses of the first group's future voters, by node id; empty to keep the members
    public static List<String> force(
            LatticeConfig given, Options options, Map<String, String> members)
            throws IOException, InterruptedException {
        return force(given, options, members, false);
    }

    private static List<String> force(
            LatticeConfig given, Options options, Map<String, String> members, boolean repeated)
            throws IOException, InterruptedException {
        LatticeConfig config = LatticeNode.named(given);
        boolean standalone =
                config.controlPlane().mode() == LatticeConfig.ControlPlaneMode.STANDALONE;
        try (TlsReloader certificates = new TlsReloader(TlsReloader.INTERVAL)) {
            Manifest manifest =
                    standalone
                            ? OwnManifests.ofSurvivor(config)
                            : ofControlPlane(config, certificates);
            List<Placement> placements =
                    Placement.atLeastOne(config, manifest).stream()
                            .map(place -> withMembers(config, place, members))
                            .toList();
            return ForcedCluster.make(
                    RaftMapping.settings(
                            config,
                            placements,
                            RaftMapping.peerTls(
                                    config.cluster(),
                                    RaftMapping.tls(config.cluster(), certificates))),
                    placements.stream().map(place -> RaftMapping.group(config, place)).toList(),
                    keyspace -> keyspace == StandaloneManifest.CATALOG_KEYSPACE ? 0 : options.bump,
                    repeated,
                    options.salvages,
                    options.allowsCorrupt ? (_, _) -> {} : NewCluster::requireNotCorrupt,
                    () -> {
                        for (Placement placement : placements) {
                            if (Placement.isAgreed(config, placement.group())) {
                                AgreedManifest.beginLog(
                                        config.paths().dataDir(),
                                        placement.members(),
                                        !members.isEmpty());
                            }
                        }
                    });
        } catch (DirectoryException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /// The forced node gets a new member id, so the alarm would no longer keep it from serving reads.
    private static void requireNotCorrupt(ReadView state, String raftId) throws IOException {
        if (isCorrupt(state, raftId)) {
            throw new IOException(
                    "this node was not forced, because a CORRUPT alarm names it: its data differed from the majority's. Recover from another node or from the backup. If no other copy is left, run `lattice force --allow-corrupt`.");
        }
    }

    /// Returns whether a CORRUPT alarm names a member.
    static boolean isCorrupt(ReadView state, String raftId) {
        AlarmMember own =
                AlarmMember.newBuilder()
                        .setMemberID(MemberIds.of(state.agreedMembers(), raftId))
                        .setAlarm(AlarmType.CORRUPT)
                        .build();
        for (Keyspace keyspace : state.keyspaces().all()) {
            if (keyspace.alarms().contains(own)) {
                return true;
            }
        }
        return false;
    }

    private static Placement withMembers(
            LatticeConfig config, Placement placement, Map<String, String> members) {
        if (!Placement.isAgreed(config, placement.group())) {
            return placement;
        }
        List<Manifest.Replica> given =
                members.entrySet().stream()
                        .map(member -> new Manifest.Replica(member.getKey(), member.getValue()))
                        .toList();
        return new Placement(
                placement.group(),
                given.isEmpty()
                        ? AgreedManifest.readdressed(config, placement.members())
                        : new Manifest.Group(given),
                placement.self());
    }

    private static Manifest ofControlPlane(LatticeConfig config, TlsReloader certificates)
            throws IOException, InterruptedException {
        try (Manifests manifests = Manifests.open(config, certificates)) {
            return manifests.source().current();
        }
    }
}
