package io.lattice.it.differential;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// The etcd RPCs that the differential tests compare between etcd and Lattice.
public enum Call {
    RANGE("Range", KVGrpc.getRangeMethod()),
    RANGE_STREAM("RangeStream", KVGrpc.getRangeStreamMethod()),
    PUT("Put", KVGrpc.getPutMethod()),
    DELETE_RANGE("DeleteRange", KVGrpc.getDeleteRangeMethod()),
    TXN("Txn", KVGrpc.getTxnMethod()),
    COMPACT("Compact", KVGrpc.getCompactMethod()),
    HASH_KV("HashKV", MaintenanceGrpc.getHashKVMethod()),
    LEASE_GRANT("LeaseGrant", LeaseGrpc.getLeaseGrantMethod()),
    LEASE_REVOKE("LeaseRevoke", LeaseGrpc.getLeaseRevokeMethod()),
    LEASE_KEEP_ALIVE("LeaseKeepAlive", LeaseGrpc.getLeaseKeepAliveMethod()),
    LEASE_TIME_TO_LIVE("LeaseTimeToLive", LeaseGrpc.getLeaseTimeToLiveMethod()),
    LEASE_LEASES("LeaseLeases", LeaseGrpc.getLeaseLeasesMethod());

    private static final int MAX_MESSAGE_BYTES = 64 << 20;
    private static final long DEADLINE_SECONDS = 20;

    private final String title;

    @SuppressWarnings(
            "ImmutableEnumChecker") // A method descriptor never changes; it only lacks the mark.
    private final MethodDescriptor<?, ?> method;

    Call(String title, MethodDescriptor<?, ?> method) {
        this.title = title;
        this.method = method;
    }

    /// Returns the RPC's name in etcd's API.
    public String title() {
        return title;
    }

    /// Sends `request` as the call's only message. The future completes with all responses and the
    /// status, and never exceptionally.
    public CompletableFuture<StoreReply> send(Channel channel, Message request) {
        Collector collector = new Collector();
        @SuppressWarnings("unchecked") // All our methods take and give protobuf messages.
        MethodDescriptor<Message, Message> typed = (MethodDescriptor<Message, Message>) method;
        CallOptions options =
                CallOptions.DEFAULT
                        .withMaxInboundMessageSize(MAX_MESSAGE_BYTES)
                        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
        ClientCalls.asyncServerStreamingCall(channel.newCall(typed, options), request, collector);
        return collector.reply;
    }

    private static final class Collector implements StreamObserver<Message> {
        private final CompletableFuture<StoreReply> reply = new CompletableFuture<>();
        private final List<Message> messages = new ArrayList<>();

        @Override
        public void onNext(Message message) {
            messages.add(message);
        }

        @Override
        public void onError(Throwable error) {
            Status status = Status.fromThrowable(error);
            String text = status.getDescription();
            reply.complete(new StoreReply(messages, status.getCode(), text == null ? "" : text));
        }

        @Override
        public void onCompleted() {
            reply.complete(new StoreReply(messages, Status.Code.OK, ""));
        }
    }
}
