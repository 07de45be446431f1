package io.lattice.cli.inspect;

import io.grpc.Status;
import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.inspect.BrowseRequest;
import io.lattice.proto.inspect.BrowseResponse;
import io.lattice.proto.inspect.ChangesRequest;
import io.lattice.proto.inspect.ChangesResponse;
import io.lattice.proto.inspect.HistoryRequest;
import io.lattice.proto.inspect.HistoryResponse;
import io.lattice.proto.inspect.InspectGrpc;
import io.lattice.proto.inspect.SearchRequest;
import io.lattice.proto.inspect.SearchResponse;
import io.lattice.statemachine.txn.Refusal;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reads keys and their history. If no endpoint serves a linearizable read, as after the loss of
/// the majority, it reads what a surviving node has. Such a page has the mark `possibly_stale`.
/// Thread-safe.
public final class KeyReads {
    private static final Logger LOG = LoggerFactory.getLogger(KeyReads.class);

    private static final Duration STALE_CALL = Duration.ofSeconds(5);
    private static final Duration PROBE_CALL = Duration.ofSeconds(1);

    /// While reads are stale, a linearizable one is tried this often.
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(3);

    private final EtcdClient cluster;
    private final int endpoints;

    /// Keeps concurrent reads from switching the endpoint under each other.
    private final Lock switching = new ReentrantLock();

    private volatile boolean stale;
    private volatile long probedNanos;

    private interface Read<A> {
        A call(InspectGrpc.InspectBlockingStub node, boolean serializable);
    }

    public KeyReads(EtcdClient cluster, ClusterAddress address) {
        this.cluster = cluster;
        this.endpoints = address.endpoints().size();
    }

    public BrowseResponse browse(BrowseRequest request) throws IOException, InterruptedException {
        return read(
                (node, local) -> node.browse(request.toBuilder().setSerializable(local).build()));
    }

    public SearchResponse search(SearchRequest request) throws IOException, InterruptedException {
        SearchResponse page =
                read((node, local) ->
                        node.search(request.toBuilder().setSerializable(local).build()));
        if (request.getDeleted() && !page.getDeleted()) {
            throw olderNode("find deleted keys");
        }
        return page;
    }

    HistoryResponse history(HistoryRequest request) throws IOException, InterruptedException {
        return read(
                (node, local) -> node.history(request.toBuilder().setSerializable(local).build()));
    }

    ChangesResponse changes(ChangesRequest request) throws IOException, InterruptedException {
        ChangesResponse page =
                read((node, local) ->
                        node.changes(request.toBuilder().setSerializable(local).build()));
        if (!request.getFilter().equals(page.getFilter())) {
            throw olderNode("filter changes");
        }
        return page;
    }

    /// Reads values at a fixed revision, which are the same on every node that has it.
    ///
    /// @param bytesMax a larger response fails; see [EtcdException#isTooLarge]
    RangeResponse range(RangeRequest request, int bytesMax)
            throws IOException, InterruptedException {
        Read<RangeResponse> range =
                (node, local) ->
                        KVGrpc.newBlockingStub(node.getChannel())
                                .withDeadline(node.getCallOptions().getDeadline())
                                .withMaxInboundMessageSize(bytesMax)
                                .range(request.toBuilder().setSerializable(local).build());
        try {
            return read(range);
        } catch (EtcdException e) {
            if (!e.is(Refusal.ADOPTING)) {
                throw e;
            }
            // A copy that has stopped following its etcd serves only serializable reads.
            return cluster.inspect(node -> range.call(node, true));
        }
    }

    private static IOException olderNode(String feature) {
        return new IOException(
                "the node runs an older version of Lattice, which cannot %s. Upgrade it, or pass an upgraded node in --endpoints."
                        .formatted(feature));
    }

    private <A> A read(Read<A> read) throws IOException, InterruptedException {
        if (!stale || System.nanoTime() - probedNanos >= PROBE_INTERVAL.toNanos()) {
            try {
                probedNanos = System.nanoTime();
                A page =
                        stale
                                ? fromAnyEndpoint(read, false)
                                : cluster.inspect(node -> read.call(node, false));
                stale = false;
                return page;
            } catch (EtcdException e) {
                if (!isOutage(e)) {
                    throw e;
                }
                LOG.debug("no endpoint serves a linearizable read", e);
                probedNanos = System.nanoTime();
            }
        }
        A page = fromAnyEndpoint(read, true);
        stale = true;
        return page;
    }

    private <A> A fromAnyEndpoint(Read<A> read, boolean serializable)
            throws IOException, InterruptedException {
        Duration limit = serializable ? STALE_CALL : PROBE_CALL;
        switching.lockInterruptibly();
        try {
            for (int left = endpoints; ; left--) {
                try {
                    return cluster.once(channel ->
                            read.call(
                                    InspectGrpc.newBlockingStub(channel).withDeadlineAfter(limit),
                                    serializable));
                } catch (EtcdException e) {
                    if (left == 1 || !isOutage(e)) {
                        throw e;
                    }
                    cluster.leave();
                }
            }
        } finally {
            switching.unlock();
        }
    }

    private static boolean isOutage(EtcdException failure) {
        return failure.isTransient() && !failure.hasCode(Status.Code.RESOURCE_EXHAUSTED);
    }
}
