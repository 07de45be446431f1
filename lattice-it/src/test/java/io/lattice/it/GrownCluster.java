package io.lattice.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeSpec;
import io.lattice.it.cluster.TenantChannels;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.admin.AddNodeRequest;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.ClusterStatus;
import io.lattice.proto.admin.CreateGroupRequest;
import io.lattice.proto.admin.CreateTenantRequest;
import io.lattice.proto.admin.DescribeClusterRequest;
import io.lattice.proto.admin.GroupStatus;
import io.lattice.proto.admin.MoveTenantRequest;
import io.lattice.proto.admin.NodeStatus;
import io.lattice.proto.admin.TenantName;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.manifest.TenantDocument;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// A cluster that has grown beyond its first group, and what its administrator and its clients do.
public record GrownCluster(TestCluster cluster) {
    public static final Duration LIMIT = Duration.ofSeconds(90);

    /// Starts the founders, and then adds and starts the other nodes.
    public static GrownCluster start(
            Clusters clusters, String name, int founders, int nodes, String extra) {
        return start(
                clusters,
                TestCluster.Plan.plain(
                        LatticeKind.growing(founders, extra), nodes, clusters.directory(name)),
                founders);
    }

    public static GrownCluster start(Clusters clusters, TestCluster.Plan plan, int founders) {
        GrownCluster grown = new GrownCluster(clusters.prepare(plan));
        TestCluster cluster = grown.cluster;
        IntStream.range(0, cluster.size()).forEach(cluster::startNode);
        IntStream.range(0, founders).forEach(cluster::awaitReady);
        grown.awaitGroups();
        for (int node = founders; node < cluster.size(); node++) {
            NodeSpec spec = cluster.node(node);
            grown.admin(0)
                    .addNode(
                            AddNodeRequest.newBuilder()
                                    .setId(spec.name())
                                    .setRaftAddress(spec.host() + ":" + spec.raftPort())
                                    .build());
        }
        IntStream.range(founders, cluster.size()).forEach(cluster::awaitReady);
        return grown;
    }

    /// Makes nodes with [LatticeKind#CLOSED] open from their next start on, until they are wiped. They
    /// keep their tenants, as an open cluster does after an upgrade.
    public void openAtNextStart() {
        for (int node = 0; node < cluster.size(); node++) {
            Path config = cluster.node(node).config();
            try {
                Files.writeString(
                        config,
                        Files.readString(config).replace("default_tenant_open = false", ""));
                Files.deleteIfExists(cluster.node(node).stores().getFirst().resolve("CLOSED"));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /// Runs `lattice cluster close`, which succeeds once the cluster has reached its feature level.
    public void closeByCommand() {
        await(
                "the cluster is closed",
                () -> lattice("cluster", "close", "--admin=client,operator").exit() == 0);
    }

    public AdminGrpc.AdminBlockingStub admin(int node) {
        return AdminGrpc.newBlockingStub(cluster.client(node).channel())
                .withDeadlineAfter(30, TimeUnit.SECONDS);
    }

    /// Runs `lattice` against the cluster.
    public Command.Result lattice(String... arguments) {
        return Command.run(LIMIT, commandLine(arguments), "");
    }

    public List<String> commandLine(String... arguments) {
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(List.of(arguments));
        command.add("--endpoints=" + cluster.endpoints());
        if (cluster.tls() != null) {
            command.addAll(cluster.tls().clientOptions());
        }
        return command;
    }

    public void createGroup(String name, int... nodes) {
        CreateGroupRequest.Builder request = CreateGroupRequest.newBuilder().setName(name);
        IntStream.of(nodes).forEach(node -> request.addNodes(cluster.node(node).name()));
        // A connection to a node that has just started may still be in its pause after a failure.
        await(
                "all nodes are reachable",
                () -> describe().getNodesList().stream().allMatch(NodeStatus::getReachable));
        admin(0).createGroup(request.build());
        awaitGroups();
    }

    public ClusterStatus describe() {
        return admin(0).describeCluster(DescribeClusterRequest.getDefaultInstance());
    }

    public void awaitGroups() {
        await(
                "all groups are ready",
                () -> describe().getGroupsList().stream().allMatch(GroupStatus::getReady));
    }

    public void await(String what, Callable<Boolean> condition) {
        Await.until(what, LIMIT, condition, cluster::logTails);
    }

    public void createTenant(String name, String group) {
        admin(0).createTenant(
                        CreateTenantRequest.newBuilder().setName(name).setGroup(group).build());
    }

    public TenantStatus show(String tenant) {
        return admin(0).getTenant(TenantName.newBuilder().setName(tenant).build());
    }

    public void startMove(String tenant, String group) {
        admin(0).moveTenant(MoveTenantRequest.newBuilder().setName(tenant).setTo(group).build());
    }

    public void move(String tenant, String group) {
        startMove(tenant, group);
        awaitMove(tenant, group);
    }

    public void awaitMove(String tenant, String group) {
        await(
                "the move of " + tenant + " has ended",
                () -> show(tenant).getDocument().getMoveTo().isEmpty());
        TenantDocument document = show(tenant).getDocument();
        assertThat(document.getGroup()).as(document.getMoveFailure()).isEqualTo(group);
    }

    public Channel channel(int node, String tenant) {
        return TenantChannels.of(cluster, node, tenant);
    }

    public KVGrpc.KVBlockingStub kv(int node, String tenant) {
        return KVGrpc.newBlockingStub(channel(node, tenant))
                .withMaxInboundMessageSize(Integer.MAX_VALUE)
                .withDeadlineAfter(30, TimeUnit.SECONDS);
    }

    /// Puts a key, and returns the revision.
    public long put(int node, String tenant, String key, String value) {
        return kv(node, tenant).put(putOf(key, value).build()).getHeader().getRevision();
    }

    public static PutRequest.Builder putOf(String key, String value) {
        return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value));
    }

    /// Returns a key's value, or an empty string.
    public String get(int node, String tenant, String key) {
        RangeResponse found =
                kv(node, tenant).range(RangeRequest.newBuilder().setKey(bytes(key)).build());
        return found.getKvsCount() == 0 ? "" : found.getKvs(0).getValue().toStringUtf8();
    }

    public static RangeRequest.Builder everything() {
        return RangeRequest.newBuilder().setKey(bytes("\0")).setRangeEnd(bytes("\0"));
    }

    public static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
