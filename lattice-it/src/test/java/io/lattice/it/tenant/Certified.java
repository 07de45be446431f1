package io.lattice.it.tenant;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.lattice.it.GrownCluster;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.RangeResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/// Calls a cluster with a certificate of its own, which has the server usage too.
record Certified(GrownCluster grown, String name, String serverName) {
    static Certified issue(GrownCluster grown, String name) {
        grown.cluster().tls().issueClient(name, "DNS:localhost");
        return new Certified(grown, name, "localhost");
    }

    Certified at(String host) {
        return new Certified(grown, name, host);
    }

    /// Runs `lattice` against the first node.
    Command.Result lattice(String words) {
        TestCertificates tls = grown.cluster().tls();
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(List.of(words.split(" ")));
        command.addAll(
                List.of(
                        "--endpoints=" + grown.cluster().clientUrl(0),
                        "--cacert=" + tls.ca(),
                        "--cert=" + tls.folder().resolve(name + ".crt"),
                        "--key=" + tls.folder().resolve(name + ".key")));
        return Command.run(GrownCluster.LIMIT, command, "");
    }

    <T> T call(int node, Function<Channel, T> call) {
        return callPort(node, grown.cluster().node(node).clientPort(), call);
    }

    <T> T callPort(int node, int port, Function<Channel, T> call) {
        ManagedChannel channel =
                NettyChannelBuilder.forAddress(grown.cluster().node(node).host(), port)
                        .sslContext(grown.cluster().tls().clientContext(name))
                        .overrideAuthority(serverName + ":" + port)
                        .build();
        try {
            return call.apply(channel);
        } finally {
            channel.shutdownNow();
        }
    }

    /// Writes the one key that these tests use.
    void put(int node, String value) {
        call(
                node,
                channel ->
                        KVGrpc.newBlockingStub(channel)
                                .put(GrownCluster.putOf("key", value).build()));
    }

    /// Returns the value of that key, or the status code of the failure.
    String get(int node) {
        try {
            RangeResponse found =
                    call(
                            node,
                            channel ->
                                    KVGrpc.newBlockingStub(channel)
                                            .range(GrownCluster.everything().build()));
            return found.getKvsCount() == 0 ? "" : found.getKvs(0).getValue().toStringUtf8();
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode().name();
        }
    }
}
