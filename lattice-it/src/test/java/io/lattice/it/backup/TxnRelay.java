package io.lattice.it.backup;

import io.grpc.Server;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.Ports;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.DescribeHistoryRequest;
import io.lattice.proto.admin.DescribeHistoryResponse;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveResponse;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.StatusRequest;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.proto.etcdserverpb.WatchGrpc;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.statemachine.txn.RequestChecks;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/// Passes the calls of `lattice undo --revision` on to a node, and lets a test act at an exact moment.
final class TxnRelay implements AutoCloseable {
    private final int port = Ports.free();
    private final Server server;

    /// Stands in for the transactions of one kind. A status that it throws reaches the client.
    @FunctionalInterface
    interface Hook {
        /// @param number counts the transactions from 1
        /// @param pass sends the transaction to the node
        TxnResponse handle(int number, Supplier<TxnResponse> pass);
    }

    static TxnRelay ofReads(NodeClient node, Hook hook) throws IOException {
        return new TxnRelay(node, true, hook);
    }

    static TxnRelay ofWrites(NodeClient node, Hook hook) throws IOException {
        return new TxnRelay(node, false, hook);
    }

    private TxnRelay(NodeClient node, boolean reads, Hook hook) throws IOException {
        AtomicInteger seen = new AtomicInteger();
        var kv =
                new KVGrpc.KVImplBase() {
                    @Override
                    public void txn(TxnRequest request, StreamObserver<TxnResponse> client) {
                        Supplier<TxnResponse> pass = () -> node.kv(60).txn(request);
                        respond(
                                client,
                                RequestChecks.isReadOnly(request) == reads
                                        ? () -> hook.handle(seen.incrementAndGet(), pass)
                                        : pass);
                    }
                };
        var admin =
                new AdminGrpc.AdminImplBase() {
                    @Override
                    public void describeHistory(
                            DescribeHistoryRequest request,
                            StreamObserver<DescribeHistoryResponse> client) {
                        AdminGrpc.newStub(node.channel()).describeHistory(request, client);
                    }
                };
        var maintenance =
                new MaintenanceGrpc.MaintenanceImplBase() {
                    @Override
                    public void status(
                            StatusRequest request, StreamObserver<StatusResponse> client) {
                        MaintenanceGrpc.newStub(node.channel()).status(request, client);
                    }
                };
        var lease =
                new LeaseGrpc.LeaseImplBase() {
                    @Override
                    public void leaseTimeToLive(
                            LeaseTimeToLiveRequest request,
                            StreamObserver<LeaseTimeToLiveResponse> client) {
                        LeaseGrpc.newStub(node.channel()).leaseTimeToLive(request, client);
                    }
                };
        var watch =
                new WatchGrpc.WatchImplBase() {
                    @Override
                    public StreamObserver<WatchRequest> watch(
                            StreamObserver<WatchResponse> client) {
                        return WatchGrpc.newStub(node.channel()).watch(client);
                    }
                };
        server =
                NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", port))
                        .addService(kv)
                        .addService(admin)
                        .addService(maintenance)
                        .addService(lease)
                        .addService(watch)
                        .build()
                        .start();
    }

    private static <T> void respond(StreamObserver<T> client, Supplier<T> response) {
        try {
            client.onNext(response.get());
            client.onCompleted();
        } catch (StatusRuntimeException e) {
            client.onError(e);
        }
    }

    String url() {
        return "http://127.0.0.1:" + port;
    }

    @Override
    public void close() {
        server.shutdownNow();
    }
}
