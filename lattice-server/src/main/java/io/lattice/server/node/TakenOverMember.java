package io.lattice.server.node;

import io.lattice.cp.document.SnapshotAccess;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.security.NodeTls;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.gateway.wire.HostPort;
import io.lattice.gateway.wire.MemberNames;
import io.lattice.proto.command.ChangeMembers;
import io.lattice.proto.command.ClusterMember;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.PublishMember;
import io.lattice.raft.EtcdAgreement;
import io.lattice.raft.RaftHost;
import io.lattice.raft.RaftSettings;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.member.NodeSettings;
import io.lattice.server.catalog.AgreedManifest;
import io.lattice.server.catalog.MembersFile;
import io.lattice.server.config.LatticeConfig;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.backup.EtcdConversion;
import io.lattice.statemachine.backup.EtcdConversion.Converted;
import io.lattice.statemachine.backup.EtcdDirectory;
import io.lattice.statemachine.backup.EtcdMember;
import io.lattice.statemachine.backup.EtcdVariants;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.keyspace.AgreedMembers;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Fills the directories with which a node continues as a member of a stopped etcd cluster. They
/// get the converted data as a [RestoredState], the node's Raft identity, and the list of members.
///
/// @param store the empty data directory to fill, which later becomes the configured one
/// @param log the empty log directory to fill, which later becomes the configured one
public record TakenOverMember(LatticeConfig config, EtcdDirectory etcd, Path store, Path log) {
    private static final Logger LOG = LoggerFactory.getLogger(TakenOverMember.class);
    private static final String FETCHES =
            "the other members have already migrated from etcd: this member fetches their data";
    private static final int KEYSPACE =
            StandaloneManifest.keyspace(StandaloneManifest.FIRST_TENANT);

    /// Agrees with the other members on the state, and converts it. A member that lacks the state
    /// converts nothing, and fetches it after the start. Blocks until enough members respond.
    public void createWithOthers() throws IOException, InterruptedException {
        requireSettledMember();
        AgreedMembers members = members();
        if (members.all().size() <= 1) {
            var _ = convert(etcd.end(), members);
            identify(members);
            return;
        }
        // The port stays open during the conversion, so that the others wait for this member.
        try (TlsReloader certificates = new TlsReloader(TlsReloader.INTERVAL);
                EtcdAgreement agreement =
                        new EtcdAgreement(
                                settings(RaftMapping.tls(config.cluster(), certificates)), etcd)) {
            if (agreement.decide(others(members))
                    instanceof EtcdAgreement.Decision.Convert(LogPosition end)) {
                LOG.info(
                        "the members agree on etcd's log up to entry {}; this member's ends at entry {}",
                        end.index(),
                        etcd.end().index());
                Converted own = convert(end, members);
                keep(own, agreement.settle(others(members), own).orElse(null));
            } else {
                LOG.info(FETCHES);
            }
            identify(members);
        }
    }

    /// Turns the converted state into the settled one, or discards it if there is none.
    private void keep(Converted own, @Nullable Converted settled) throws IOException {
        RestoredState state = RestoredState.waitingIn(store);
        if (settled == null) {
            LOG.info(FETCHES);
            state.discard();
        } else if (!settled.origin().equals(own.origin())) {
            LOG.info(
                    "the members differ in password hashes, TTLs or alarms: this member takes those of another");
            EtcdVariants.adopt(state.database(), KEYSPACE, settled.variant());
            state.rename(settled.origin().name());
        }
    }

    /// Returns the members to record. A single member that nobody can dial is not recorded.
    private AgreedMembers members() {
        List<ClusterMember> all = etcd.members().stream().map(this::agreed).toList();
        HostPort address = address(all.getFirst());
        boolean isDialable = address != null && !address.isWildcard() && address.port() != 0;
        return all.size() > 1 || isDialable ? new AgreedMembers(all) : AgreedMembers.NONE;
    }

    /// Runs the checks with which [#createWithOthers] begins, and opens no port.
    public void check() throws IOException {
        requireSettledMember();
        var _ = others(members());
        try (TlsReloader certificates = new TlsReloader(TlsReloader.INTERVAL)) {
            var _ = settings(RaftMapping.tls(config.cluster(), certificates));
        }
    }

    /// Converts a snapshot of the running member as a trial.
    public void rehearse(Path snapshot) throws IOException {
        conversion().rehearse(snapshot, store, commands(members()));
    }

    /// Converts everything that this member has, for `--force-new-cluster`. The state has neither
    /// etcd's members nor its cluster ID.
    public void createAlone() throws IOException {
        FileTrees.createPrivateDirectory(store);
        var _ =
                RestoredState.make(
                        store,
                        RestoredState.forcedOrigin(),
                        database -> conversion().run(database, etcd.end(), List.of()));
        identify(AgreedMembers.NONE);
    }

    private void requireSettledMember() throws IOException {
        if (etcd.changesMembers()) {
            throw new IOException(
                    "etcd's log has a membership change that may not be committed. Start etcd again on all members, wait until `etcdctl member list` is correct, and then stop them.");
        }
        EtcdMember self = etcd.self().orElse(null);
        if (self == null || self.name().isEmpty()) {
            throw new IOException(
                    "member %x was removed from its cluster, or had not finished joining it. Move member/ aside, and start it as a newly added member with --initial-cluster-state=existing."
                            .formatted(etcd.memberId()));
        }
        if (!nodeId(self).equals(config.cluster().nodeId())) {
            throw new IOException(
                    "--name is %1$s, but this data directory belongs to etcd member %2$s. Start with --name=%2$s."
                            .formatted(config.cluster().nodeId(), self.name()));
        }
    }

    private String nodeId(EtcdMember member) {
        return member.name().isEmpty() ? "" : MemberNames.nodeId(etcd.uniqueName(member));
    }

    private ClusterMember agreed(EtcdMember member) {
        return ClusterMember.newBuilder()
                .setId(member.id())
                .addAllPeerUrls(member.peerUrls())
                .setLearner(member.learner())
                .setNodeId(nodeId(member))
                .build();
    }

    private static @Nullable HostPort address(ClusterMember member) {
        return member.getPeerUrls(0).startsWith("http")
                ? HostPort.parse(AgreedMembers.addressOf(member))
                : null;
    }

    private Map<Long, PeerAddress> others(AgreedMembers members) throws IOException {
        Map<Long, PeerAddress> others = new LinkedHashMap<>();
        for (ClusterMember member : members.without(etcd.memberId()).all()) {
            HostPort address = address(member);
            if (address == null) {
                throw new IOException(
                        "unsupported peer URL %s in etcd's member list: expected http://HOST:PORT or https://HOST:PORT. Change it in etcd with `etcdctl member update` before you migrate."
                                .formatted(member.getPeerUrls(0)));
            }
            if (!member.getNodeId().isEmpty()) {
                others.put(
                        member.getId(),
                        new PeerAddress(member.getNodeId(), address.host(), address.port()));
            }
        }
        return others;
    }

    private Converted convert(LogPosition end, AgreedMembers members) throws IOException {
        FileTrees.createPrivateDirectory(store);
        return RestoredState.makeAfterTerm(
                store,
                etcd.term(),
                (Converted converted) -> converted.origin().name(),
                database -> conversion().run(database, end, commands(members)));
    }

    private EtcdConversion conversion() {
        return new EtcdConversion(
                etcd,
                KEYSPACE,
                config.tenants().leaseTtlDefault().toSeconds(),
                StandaloneManifest.CATALOG_KEYSPACE,
                file -> SnapshotAccess.restored(file.catalog(), StandaloneManifest.FIRST_TENANT));
    }

    /// Returns the commands that record the members, and the names of those that have started.
    private List<Command> commands(AgreedMembers members) {
        List<Command> commands = new ArrayList<>();
        if (members.isEmpty()) {
            return commands;
        }
        // An update that changes nothing records the founding members.
        commands.add(
                Command.newBuilder()
                        .setChangeMembers(
                                ChangeMembers.newBuilder()
                                        .addAllFounding(members.all())
                                        .setUpdate(members.all().getFirst()))
                        .build());
        for (EtcdMember member : etcd.members()) {
            if (!member.name().isEmpty()) {
                PublishMember.Builder details =
                        PublishMember.newBuilder()
                                .setNodeId(nodeId(member))
                                .setName(member.name())
                                .setMemberId(member.id())
                                .setRaftAddress(AgreedMembers.addressOf(agreed(member)))
                                .addAllClientUrls(member.clientUrls());
                commands.add(Command.newBuilder().setPublishMember(details).build());
            }
        }
        return commands;
    }

    private void identify(AgreedMembers members) throws IOException {
        NodeSettings node = settings(null).node();
        RaftHost.createIdentity(
                new NodeSettings(
                        node.nodeId(), node.cluster(), node.clusterId(), store, log, node.boot()));
        if (!members.isEmpty()) {
            Manifest.Group group = AgreedManifest.group(members, List.of());
            new MembersFile(store).write(new MembersFile.Known(group, 0, false));
        }
    }

    private RaftSettings settings(@Nullable NodeTls tls) throws IOException {
        return RaftMapping.settings(config, List.of(), RaftMapping.peerTls(config.cluster(), tls));
    }
}
