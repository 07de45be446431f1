package io.lattice.it.controlplane;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TenantChannels;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.it.manifest.ControlPlane;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The only survivor of a cluster with a control plane serves all its groups after `--force-new-cluster`.
@Tag("faults")
class ForcedGroupsTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final ByteString KEY = ByteString.copyFromUtf8("k");
    private static final List<String> TENANTS = List.of("default", "acme");

    private TestCluster lattice;

    @Test
    void aVoterOfOneGroupAndListenerOfAnotherServesBothAndIsJoined() {
        ControlPlane cp = CLUSTERS.controlPlane();
        lattice = CLUSTERS.placed(cp);
        cp.putGroup("g1", lattice, 0, 1, 2);
        cp.putGroup("g2", lattice, List.of(1, 2), List.of(0));
        cp.putTenant("default", "g1");
        cp.putTenant("acme", "g2");
        lattice.startAll();
        TENANTS.forEach(tenant -> put(0, tenant, "before"));
        lattice.takeAllDown();
        lattice.wipe(1);

        Path directory = lattice.node(0).directory();
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(
                List.of(
                        "start",
                        "--force-new-cluster",
                        "--config",
                        lattice.node(0).config().toString()));
        try (ServerProcess forced =
                ServerProcess.start("forced", command, Map.of(), directory.resolve("forced.log"))) {
            TENANTS.forEach(tenant -> assertThat(put(0, tenant, "alone")).isEqualTo("before"));

            lattice.startNode(1);

            TENANTS.forEach(tenant -> assertThat(put(1, tenant, "joined")).isEqualTo("alone"));
            assertThat(forced.isAlive()).isTrue();
        }
    }

    /// Writes the key as soon as a node serves the tenant, and returns the value that it had before.
    private String put(int node, String tenant, String value) {
        List<String> before = new ArrayList<>();
        Await.until(
                "node %d serves %s".formatted(node, tenant),
                LIMIT,
                () -> {
                    KVGrpc.KVBlockingStub kv =
                            KVGrpc.newBlockingStub(TenantChannels.of(lattice, node, tenant))
                                    .withDeadlineAfter(20, TimeUnit.SECONDS);
                    if (before.isEmpty()) {
                        RangeResponse found =
                                kv.range(RangeRequest.newBuilder().setKey(KEY).build());
                        before.add(
                                found.getKvsCount() == 0
                                        ? ""
                                        : found.getKvs(0).getValue().toStringUtf8());
                    }
                    PutRequest.Builder put = PutRequest.newBuilder().setKey(KEY);
                    return kv.put(put.setValue(ByteString.copyFromUtf8(value)).build()).hasHeader();
                },
                lattice::logTails);
        return before.getFirst();
    }
}
