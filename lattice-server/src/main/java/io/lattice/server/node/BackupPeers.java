package io.lattice.server.node;

import io.grpc.CallOptions;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.gateway.groups.GroupsService;
import io.lattice.proto.peer.BackupNode;
import io.lattice.proto.peer.BackupNodeRequest;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.server.backup.objects.FolderCheck;
import io.lattice.server.backup.shipping.BackupCluster;
import io.lattice.server.config.LatticeConfig;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Asks the other voters about their part in the backup, and responds to their questions. Thread-safe.
final class BackupPeers implements BackupCluster {
    private static final Duration TIMEOUT = FolderCheck.SHARING_TIME_MAX.plusSeconds(1);

    /// Another node must not learn which files exist outside the backup.
    private static final Pattern WITNESS = Pattern.compile("_owner/[a-z0-9/-]{1,200}");

    private final LatticeConfig config;
    private final Supplier<Manifest> manifest;
    private final FolderCheck folder;

    /// Null until [#connect].
    private volatile @Nullable GroupCalls calls;

    BackupPeers(LatticeConfig config, Supplier<Manifest> manifest) {
        this.config = config;
        this.manifest = manifest;
        this.folder = new FolderCheck(config.backup().to());
    }

    /// Adds the handler to a service that is not bound yet. This must precede the start of the backup.
    void connect(GroupsService service, GroupCalls client) {
        service.handle(GroupsGrpc.getDescribeBackupNodeMethod(), (request, _) -> describe(request));
        calls = client;
    }

    private BackupNode describe(BackupNodeRequest request) throws InterruptedException {
        BackupNode.Builder node = BackupNode.newBuilder().setSecond(Instant.now().getEpochSecond());
        if (config.backup().to() != null) {
            node.setRetentionMs(config.backup().retention().toMillis());
        }
        if (WITNESS.matcher(request.getWitness()).matches()) {
            node.setProblem(folder.sharingProblem(request.getWitness()));
        }
        return node.build();
    }

    @Override
    public Voters askVoters(String witness) throws InterruptedException {
        Map<String, Manifest.Replica> voters = new HashMap<>();
        for (Manifest.Group group : manifest.get().groups().values()) {
            group.voters().forEach(voter -> voters.put(voter.nodeId(), voter));
        }
        SortedMap<String, BackupNode> responses = new TreeMap<>();
        Objects.requireNonNull(calls)
                .callAll(
                        voters.values(),
                        GroupsGrpc.getDescribeBackupNodeMethod(),
                        BackupNodeRequest.newBuilder().setWitness(witness).build(),
                        CallOptions.DEFAULT.withDeadline(Blocking.deadline(TIMEOUT)))
                .forEach((voter, response) -> responses.put(voter.nodeId(), response));
        return new Voters(config.cluster().nodeId(), responses, voters.size());
    }

    @Override
    public boolean hasTenant(String name) {
        return name.equals(StandaloneManifest.CATALOG)
                || manifest.get().tenants().containsKey(name);
    }
}
