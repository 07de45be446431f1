package io.lattice.it.cluster;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.netty.NegotiationType;
import io.grpc.netty.NettyChannelBuilder;
import io.lattice.proto.etcdserverpb.ClusterGrpc;
import io.lattice.proto.etcdserverpb.HashKVRequest;
import io.lattice.proto.etcdserverpb.HashKVResponse;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.StatusRequest;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.lattice.proto.etcdserverpb.TxnRequest;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A test client with one gRPC connection to one node. It uses Lattice's own stubs and never
/// retries. Thread-safe.
public final class NodeClient implements AutoCloseable {
    private static final int MAX_MESSAGE_BYTES = 64 << 20;

    private static final long LONG_SECONDS = 20;

    /// The timeout for requests that are polled repeatedly.
    private static final long PROBE_SECONDS = 2;

    /// etcd's `--max-txn-ops` by default.
    private static final int TXN_OPS = 128;

    private final ManagedChannel channel;
    private final Channel calls;

    private NodeClient(ManagedChannel channel, Channel calls) {
        this.channel = channel;
        this.calls = calls;
    }

    /// Connects lazily to `host:port`.
    ///
    /// @param tls null: plain text
    public static NodeClient connect(String host, int port, @Nullable TestCertificates tls) {
        return connect(host, port, tls, "client");
    }

    /// Connects lazily with another of the authority's certificates.
    static NodeClient connect(
            String host, int port, @Nullable TestCertificates tls, String certificate) {
        NettyChannelBuilder builder =
                NettyChannelBuilder.forAddress(host, port)
                        .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                        // Otherwise gRPC estimates the bandwidth with a ping for each response.
                        .flowControlWindow(NettyChannelBuilder.DEFAULT_FLOW_CONTROL_WINDOW)
                        .disableRetry();
        if (tls == null) {
            builder.negotiationType(NegotiationType.PLAINTEXT);
        } else {
            builder.sslContext(tls.clientContext(certificate));
        }
        ManagedChannel channel = builder.build();
        return new NodeClient(channel, channel);
    }

    /// Returns a client on the same connection whose calls carry the tenant header. Closing either
    /// client closes the connection.
    public NodeClient naming(String tenant) {
        return new NodeClient(channel, TenantChannels.naming(channel, tenant));
    }

    /// Returns the underlying channel, for stubs that this class has no accessor for.
    public ManagedChannel channel() {
        return channel;
    }

    /// Returns a KV stub with a deadline of `seconds`.
    public KVGrpc.KVBlockingStub kv(long seconds) {
        return KVGrpc.newBlockingStub(calls)
                .withMaxInboundMessageSize(MAX_MESSAGE_BYTES)
                .withDeadlineAfter(seconds, TimeUnit.SECONDS);
    }

    /// Returns a Maintenance stub with a deadline of `seconds`.
    public MaintenanceGrpc.MaintenanceBlockingStub maintenance(long seconds) {
        return MaintenanceGrpc.newBlockingStub(calls).withDeadlineAfter(seconds, TimeUnit.SECONDS);
    }

    /// Returns a Cluster stub with a deadline of `seconds`.
    public ClusterGrpc.ClusterBlockingStub cluster(long seconds) {
        return ClusterGrpc.newBlockingStub(calls).withDeadlineAfter(seconds, TimeUnit.SECONDS);
    }

    /// Returns the node's status.
    public StatusResponse status() {
        return statusWithin(LONG_SECONDS);
    }

    /// Returns the node's status with a short timeout, for a node that may not respond.
    public StatusResponse statusProbe() {
        return statusWithin(PROBE_SECONDS);
    }

    private StatusResponse statusWithin(long seconds) {
        // A channel that has seen a refused connection waits up to two minutes before it tries
        // again.
        channel.resetConnectBackoff();
        return maintenance(seconds).status(StatusRequest.getDefaultInstance());
    }

    /// Returns the latest revision, using a linearizable read.
    public long revision() {
        return linearizable(LONG_SECONDS).getHeader().getRevision();
    }

    /// Performs a linearizable read of a key that need not exist. It times out quickly without a
    /// quorum.
    public RangeResponse linearizableProbe() {
        return linearizable(PROBE_SECONDS);
    }

    private RangeResponse linearizable(long seconds) {
        channel.resetConnectBackoff();
        return kv(seconds)
                .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("health")).build());
    }

    /// Returns the hash of the node's data at `revision`, or at the current revision for 0.
    public HashKVResponse hashKv(long revision) {
        channel.resetConnectBackoff();
        return maintenance(30).hashKV(HashKVRequest.newBuilder().setRevision(revision).build());
    }

    /// Grants a lease and attaches keys to it. Each key is the prefix followed by a six-digit
    /// index, starting at 0.
    public void grantWithKeys(long lease, long ttlSeconds, String prefix, int keys) {
        var _ =
                LeaseGrpc.newBlockingStub(calls)
                        .withDeadlineAfter(LONG_SECONDS, TimeUnit.SECONDS)
                        .leaseGrant(
                                LeaseGrantRequest.newBuilder()
                                        .setID(lease)
                                        .setTTL(ttlSeconds)
                                        .build());
        for (int from = 0; from < keys; from += TXN_OPS) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (int i = from; i < Math.min(keys, from + TXN_OPS); i++) {
                ByteString key = ByteString.copyFromUtf8(prefix + "%06d".formatted(i));
                txn.addSuccess(
                        RequestOp.newBuilder()
                                .setRequestPut(
                                        PutRequest.newBuilder().setKey(key).setLease(lease)));
            }
            var _ = kv(LONG_SECONDS).txn(txn.build());
        }
    }

    @Override
    public void close() {
        channel.shutdownNow();
        try {
            channel.awaitTermination(5, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
