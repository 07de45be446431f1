package io.lattice.it.tenant;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.lattice.it.GrownCluster;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.RangeResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/// Calls a cluster with a certificate of its own, which has the server usage too.
public record Certified(GrownCluster grown, String name, String serverName) {
    public static Certified issue(GrownCluster grown, String name) {
        grown.cluster().tls().issueClient(name, "DNS:localhost");
        return new Certified(grown, name, "localhost");
    }

    Certified at(String host) {
        return new Certified(grown, name, host);
    }

    /// Returns the words of a command, followed by the options that present the certificate.
    public String[] presenting(String words) {
        TestCertificates tls = grown.cluster().tls();
        return "%s --cacert=%s --cert=%s.crt --key=%3$s.key"
                .formatted(words, tls.ca(), tls.folder().resolve(name))
                .split(" ");
    }

    /// Runs `lattice` against the first node.
    public Command.Result lattice(String words) {
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(List.of(presenting(words)));
        command.add("--endpoints=" + grown.cluster().clientUrl(0));
        return Command.run(GrownCluster.LIMIT, command, "");
    }

    /// Runs `etcdctl` against the first node.
    public Command.Result etcdctl(String words) {
        return Etcdctl.of(grown.cluster(), 0).run(presenting(words));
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
