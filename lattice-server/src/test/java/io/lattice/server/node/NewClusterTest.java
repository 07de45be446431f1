package io.lattice.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.lattice.cp.manifest.Manifest;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.raft.TestNode;
import io.lattice.server.catalog.MembersFile;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NewClusterTest {
    private static final int NODES = 2;

    @TempDir Path root;

    /// Two for each node.
    private final List<Integer> ports =
            TestNode.addresses(2 * NODES).stream().map(address -> address.port()).toList();

    /// Each is alone by its configuration.
    private LatticeConfig config(int node) throws Exception {
        return PlainConfig.of(
                root.resolve("n" + node),
                "n" + node,
                ports.get(node - 1),
                ports.get(NODES + node - 1));
    }

    private Manifest.Replica replica(int node) {
        return new Manifest.Replica("n" + node, "127.0.0.1:" + ports.get(node - 1));
    }

    @Test
    void membersThatOnlyTheClusterKnowsOfAreAskedWhetherItIsLost() throws Exception {
        LatticeNode.start(config(1)).stop();
        new MembersFile(config(1).paths().dataDir())
                .write(
                        new MembersFile.Known(
                                new Manifest.Group(
                                        IntStream.rangeClosed(1, NODES)
                                                .mapToObj(this::replica)
                                                .toList()),
                                1,
                                false));
        LatticeNode other = LatticeNode.start(config(2));
        try {
            assertThatThrownBy(() -> NewCluster.beforeStart(config(1), NewCluster.Options.AS_ETCD))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining(
                            "force a new cluster while other members are running with the cluster's data: [n2]");
        } finally {
            other.stop();
        }
    }

    /// A file in the place of the folder `left` ends the procedure before it moves the log or the store.
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aProcedureThatEndsHalfwayLosesNothing(boolean beforeTheLog) throws Exception {
        LatticeConfig config = config(1);
        assertThat(putAndGetPrevious("first")).isEmpty();
        Path obstacle =
                Files.createFile(
                        (beforeTheLog ? config.paths().walDir() : config.paths().dataDir())
                                .resolve("left"));
        assertThatThrownBy(() -> NewCluster.beforeStart(config, NewCluster.Options.AS_ETCD))
                .isInstanceOf(IOException.class);
        Files.delete(obstacle);

        if (beforeTheLog) {
            assertThat(putAndGetPrevious("second")).isEqualTo("first");
        } else {
            assertThatThrownBy(() -> LatticeNode.start(config))
                    .hasMessageContaining("--force-new-cluster");
        }
        NewCluster.beforeStart(config, NewCluster.Options.AS_ETCD);

        assertThat(putAndGetPrevious("third")).isEqualTo(beforeTheLog ? "second" : "first");
    }

    @Test
    void aMemberThatCorruptNamesIsForcedOnlyOnDemand() throws Exception {
        assertThat(putAndGetPrevious("first")).isEmpty();
        var _ =
                callNode(channel -> {
                    long member = read(channel).getHeader().getMemberId();
                    return MaintenanceGrpc.newBlockingStub(channel)
                            .alarm(
                                    AlarmRequest.newBuilder()
                                            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                                            .setAlarm(AlarmType.CORRUPT)
                                            .setMemberID(member)
                                            .build());
                });

        assertThatThrownBy(() ->
                        NewCluster.force(config(1), new NewCluster.Options(100, false), Map.of()))
                .hasMessageContaining("--allow-corrupt");
        assertThatThrownBy(() -> callNode(NewClusterTest::read))
                .hasMessageContaining("this member has the CORRUPT alarm");

        var _ = NewCluster.force(config(1), new NewCluster.Options(100, true), Map.of());
        assertThat(callNode(NewClusterTest::read).getHeader().getRevision()).isEqualTo(102);
    }

    private static RangeResponse read(ManagedChannel channel) {
        return KVGrpc.newBlockingStub(channel)
                .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build());
    }

    private String putAndGetPrevious(String value) throws Exception {
        PutRequest put =
                PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k"))
                        .setValue(ByteString.copyFromUtf8(value))
                        .setPrevKv(true)
                        .build();
        return callNode(channel -> KVGrpc.newBlockingStub(channel).put(put))
                .getPrevKv()
                .getValue()
                .toStringUtf8();
    }

    /// Runs n1 for one call.
    private <T> T callNode(Function<ManagedChannel, T> call) throws Exception {
        LatticeNode node = LatticeNode.start(config(1));
        ManagedChannel channel =
                NettyChannelBuilder.forAddress("127.0.0.1", ports.get(NODES))
                        .usePlaintext()
                        .build();
        try {
            return call.apply(channel);
        } finally {
            channel.shutdownNow();
            node.stop();
        }
    }
}
