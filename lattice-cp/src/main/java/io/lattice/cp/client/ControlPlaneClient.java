package io.lattice.cp.client;

import com.google.protobuf.ByteString;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.proto.admin.AccessStatus;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.DescribeAccessRequest;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthStatusRequest;
import io.lattice.proto.etcdserverpb.Compare;
import io.lattice.proto.etcdserverpb.Compare.CompareResult;
import io.lattice.proto.etcdserverpb.Compare.CompareTarget;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.proto.mvccpb.KeyValue;
import java.net.ConnectException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Reads, writes and watches the keys under one prefix in the control plane, an etcd-compatible
/// cluster. A read fails over to the next endpoint when an endpoint gives no usable response in
/// time. Only one thread may use the client, except for [#close()] and
/// [#admitsEveryCertificate()].
public final class ControlPlaneClient implements AutoCloseable {
    private static final int PAGE_KEYS = 200;
    private static final int PROBE_SECONDS = 2;
    private static final int READING_BYTES_MAX = 64 << 20;

    /// Large enough for a full page of maximum-size documents.
    private static final int ANSWER_BYTES_MAX = 256 << 20;

    private static final ByteString NEXT_KEY = ByteString.copyFrom(new byte[] {0});

    private final List<URI> endpoints;
    private final List<ManagedChannel> channels;
    private final String prefix;
    private final Duration patience;
    private final LongSupplier nanos;
    private volatile int current;

    /// Creates a client that connects on first use.
    ///
    /// @param endpoints `http` or `https` URLs; never empty
    /// @param tls for https endpoints; null if there are none
    /// @param prefix the key prefix, ending with a slash
    /// @param patience the request timeout for one endpoint
    /// @param nanos a clock like System.nanoTime, used to record when requests are sent
    /// @throws ControlPlaneException if the TLS library refuses the keys
    public ControlPlaneClient(
            List<URI> endpoints,
            @Nullable ClientTls tls,
            String prefix,
            Duration patience,
            LongSupplier nanos)
            throws ControlPlaneException {
        this.endpoints = List.copyOf(endpoints);
        this.channels =
                Channels.to(
                        endpoints, tls == null ? null : Channels.context(tls), ANSWER_BYTES_MAX);
        this.prefix = prefix;
        this.patience = patience;
        this.nanos = nanos;
    }

    /// Reads all keys under the prefix at one revision, linearizably.
    ///
    /// @throws ControlPlaneException if no endpoint gives a usable response
    public Reading read() throws ControlPlaneException {
        return anywhere(this::readFrom);
    }

    private interface Question<T> {
        T ask(KVGrpc.KVBlockingStub kv);
    }

    private <T> T anywhere(Question<T> question) throws ControlPlaneException {
        List<String> failures = new ArrayList<>();
        StatusRuntimeException last = null;
        for (int i = 0; i < channels.size(); i++) {
            ManagedChannel channel = channels.get(current);
            // Otherwise calls would fail immediately during gRPC's backoff after a refused
            // connection.
            channel.resetConnectBackoff();
            try {
                return question.ask(
                        KVGrpc.newBlockingStub(channel)
                                .withDeadline(
                                        Deadline.after(patience.toNanos(), TimeUnit.NANOSECONDS)));
            } catch (StatusRuntimeException e) {
                failures.add(describe(endpoints.get(current), e.getStatus()));
                last = e;
                int next = (current + 1) % channels.size();
                current = next;
            }
        }
        throw unanswered(failures, last);
    }

    private static ControlPlaneException unanswered(
            List<String> failures, @Nullable StatusRuntimeException last) {
        if (last == null) {
            throw new IllegalArgumentException("at least one endpoint is required");
        }
        return new ControlPlaneException(String.join("; ", failures), last);
    }

    /// Describes how a request to an endpoint failed.
    private String describe(URI endpoint, Status status) {
        boolean plain = "http".equals(endpoint.getScheme());
        String text =
                switch (status.getCode()) {
                    // gRPC's own message describes its internal buffers.
                    case DEADLINE_EXCEEDED ->
                            "DEADLINE_EXCEEDED: no answer within " + patience.toMillis() + " ms";
                    default -> CallFailures.describe(status);
                };
        return endpoint
                + ": "
                + text
                + (plain && mayWantTls(status) ? "; if it uses TLS, use an https:// URL" : "");
    }

    /// Returns whether the failure suggests a server that does not speak plaintext HTTP/2.
    private static boolean mayWantTls(Status status) {
        return switch (status.getCode()) {
            case DEADLINE_EXCEEDED, INTERNAL -> true;
            case UNAVAILABLE ->
                    status.getCause() != null && !(status.getCause() instanceof ConnectException);
            default -> false;
        };
    }

    private Reading readFrom(KVGrpc.KVBlockingStub kv) {
        long asked = nanos.getAsLong();
        SortedMap<String, Reading.Entry> entries = new TreeMap<>();
        ByteString from = ByteString.copyFromUtf8(prefix);
        long revision = 0;
        long bytes = 0;
        while (true) {
            RangeResponse page =
                    kv.range(
                            RangeRequest.newBuilder()
                                    .setKey(from)
                                    .setRangeEnd(prefixEnd())
                                    .setLimit(PAGE_KEYS)
                                    .setRevision(revision)
                                    .build());
            if (revision == 0) {
                revision = page.getHeader().getRevision();
            }
            for (KeyValue entry : page.getKvsList()) {
                entries.put(
                        entry.getKey().toStringUtf8(),
                        new Reading.Entry(entry.getValue(), entry.getModRevision()));
                bytes += entry.getSerializedSize();
                from = entry.getKey().concat(NEXT_KEY);
            }
            if (bytes > READING_BYTES_MAX) {
                throw Status.OUT_OF_RANGE
                        .withDescription(
                                "the keys under "
                                        + prefix
                                        + " exceed the limit of "
                                        + READING_BYTES_MAX
                                        + " bytes")
                        .asRuntimeException();
            }
            if (!page.getMore() || page.getKvsCount() == 0) {
                return new Reading(entries, revision, page.getHeader().getClusterId(), asked);
            }
        }
    }

    private ByteString prefixEnd() {
        // The prefix ends with a slash, which has a successor.
        String stem = prefix.substring(0, prefix.length() - 1);
        return ByteString.copyFromUtf8(stem + (char) (prefix.charAt(prefix.length() - 1) + 1));
    }

    /// Puts and deletes keys in one transaction, provided that the keys it depends on are unchanged
    /// since an earlier read.
    ///
    /// @param seen the result of that read
    /// @param rests keys that must be unchanged; in addition, no key under the prefix may have been
    ///     put since the read
    /// @return the revision of the change, or empty if a conflict prevented it
    /// @throws ControlPlaneException if the current endpoint gives no usable response; the change
    ///     may or may not have been applied
    public OptionalLong commit(
            Reading seen, Collection<String> rests, Map<String, String> put, List<String> deleted)
            throws ControlPlaneException {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        txn.addCompare(
                Compare.newBuilder()
                        .setKey(ByteString.copyFromUtf8(prefix))
                        .setRangeEnd(prefixEnd())
                        .setTarget(CompareTarget.MOD)
                        .setResult(CompareResult.LESS)
                        .setModRevision(seen.revision() + 1));
        for (String key : rests) {
            Reading.Entry entry = seen.entries().get(key);
            if (entry != null) {
                txn.addCompare(
                        Compare.newBuilder()
                                .setKey(ByteString.copyFromUtf8(key))
                                .setTarget(CompareTarget.MOD)
                                .setResult(CompareResult.EQUAL)
                                .setModRevision(entry.modRevision()));
            }
        }
        put.forEach((key, value) ->
                txn.addSuccess(
                        RequestOp.newBuilder()
                                .setRequestPut(
                                        PutRequest.newBuilder()
                                                .setKey(ByteString.copyFromUtf8(key))
                                                .setValue(ByteString.copyFromUtf8(value)))));
        for (String key : deleted) {
            txn.addSuccess(
                    RequestOp.newBuilder()
                            .setRequestDeleteRange(
                                    DeleteRangeRequest.newBuilder()
                                            .setKey(ByteString.copyFromUtf8(key))));
        }
        // Do not fail over: a retry could conflict with the first attempt's own change.
        ManagedChannel channel = channels.get(current);
        try {
            TxnResponse response =
                    KVGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(patience.toNanos(), TimeUnit.NANOSECONDS)
                            .txn(txn.build());
            return response.getSucceeded()
                    ? OptionalLong.of(response.getHeader().getRevision())
                    : OptionalLong.empty();
        } catch (StatusRuntimeException e) {
            throw unanswered(List.of(describe(endpoints.get(current), e.getStatus())), e);
        }
    }

    /// Returns whether the endpoint in use has TLS, but neither users nor the rules of a closed Lattice
    /// cluster restrict who may use it.
    ///
    /// @throws ControlPlaneException if it gives no usable response within two seconds
    public boolean admitsEveryCertificate() throws ControlPlaneException {
        int asked = current;
        if (!"https".equals(endpoints.get(asked).getScheme())) {
            return false;
        }
        Deadline deadline = Deadline.after(PROBE_SECONDS, TimeUnit.SECONDS);
        try {
            return !AuthGrpc.newBlockingStub(channels.get(asked))
                            .withDeadline(deadline)
                            .authStatus(AuthStatusRequest.getDefaultInstance())
                            .getEnabled()
                    && AdminGrpc.newBlockingStub(channels.get(asked))
                                    .withDeadline(deadline)
                                    .describeAccess(DescribeAccessRequest.getDefaultInstance())
                                    .getState()
                            == AccessStatus.State.OPEN;
        } catch (StatusRuntimeException e) {
            return switch (e.getStatus().getCode()) {
                // It is an etcd, which cannot be closed.
                case UNIMPLEMENTED -> true;
                case PERMISSION_DENIED, INVALID_ARGUMENT, FAILED_PRECONDITION -> false;
                default ->
                        throw unanswered(
                                List.of(
                                        endpoints.get(asked)
                                                + ": "
                                                + CallFailures.describe(e.getStatus())),
                                e);
            };
        }
    }

    /// Watches the prefix on the endpoint that responded last.
    ///
    /// @param revision the first revision to watch
    /// @param changed called on any thread when a key changes
    /// @param ended called once, on any thread, with the reason why the watch ended
    public PrefixWatch watch(long revision, Runnable changed, PrefixWatch.Ended ended) {
        return PrefixWatch.open(
                channels.get(current),
                ByteString.copyFromUtf8(prefix),
                prefixEnd(),
                revision,
                changed,
                ended);
    }

    /// Returns the endpoint in use.
    public URI endpoint() {
        return endpoints.get(current);
    }

    /// Closes the channels and cancels the calls in flight.
    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
