package io.lattice.server.adoption;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmResponse;
import io.lattice.proto.etcdserverpb.AuthStatusRequest;
import io.lattice.proto.etcdserverpb.AuthStatusResponse;
import io.lattice.proto.etcdserverpb.MemberListRequest;
import io.lattice.proto.etcdserverpb.MemberListResponse;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.etcdserverpb.StatusRequest;
import io.lattice.proto.etcdserverpb.StatusResponse;
import java.net.URI;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// The counters and alarms of an etcd, behind a channel that responds on the caller's thread. `SwitchTest` and
/// `TwinSourceTest` show that a real etcd behaves like this.
final class ModelEtcd extends ManagedChannel {
    static final int MEMBERS = 3;

    final Set<Long> fences = new TreeSet<>();
    long revision = 1;
    long raftIndex = 1;
    long authRevision = 1;

    /// Carries each call, and may let something happen before it.
    Function<Supplier<Message>, Message> path = Supplier::get;

    private boolean closed;

    SourceMember connect() {
        return new SourceMember(URI.create("http://etcd.test"), this, null);
    }

    /// Takes a direct client's write, unless there is a fence.
    void write() {
        raftIndex++;
        if (fences.isEmpty()) {
            revision++;
        }
    }

    private Message respond(Object request) {
        ResponseHeader header = ResponseHeader.newBuilder().setRevision(revision).build();
        return switch (request) {
            case RangeRequest _ -> RangeResponse.newBuilder().setHeader(header).build();
            case StatusRequest _ ->
                    StatusResponse.newBuilder()
                            .setHeader(header)
                            .setRaftIndex(raftIndex)
                            .addAllErrors(
                                    fences.stream()
                                            .map("memberID:%d alarm:CORRUPT"::formatted)
                                            .toList())
                            .build();
            case AuthStatusRequest _ -> {
                raftIndex++;
                yield AuthStatusResponse.newBuilder().setAuthRevision(authRevision).build();
            }
            case MemberListRequest _ -> {
                MemberListResponse.Builder list = MemberListResponse.newBuilder();
                IntStream.range(0, MEMBERS).forEach(id -> list.addMembersBuilder().setID(id));
                yield list.build();
            }
            case AlarmRequest alarm -> alarm(alarm);
            default -> throw new AssertionError("unexpected request " + request.getClass());
        };
    }

    private AlarmResponse alarm(AlarmRequest request) {
        AlarmResponse.Builder response = AlarmResponse.newBuilder();
        switch (request.getAction()) {
            case ACTIVATE -> fences.add(request.getMemberID());
            case DEACTIVATE -> fences.remove(request.getMemberID());
            default -> fences.forEach(fence -> response.addAlarmsBuilder().setMemberID(fence));
        }
        return response.build();
    }

    @Override
    public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
        Deadline deadline = Context.current().getDeadline();
        return new ClientCall<>() {
            private Listener<A> listener;

            @Override
            public void request(int count) {}

            @Override
            public void cancel(String message, Throwable cause) {}

            @Override
            public void halfClose() {}

            @Override
            public void start(Listener<A> responses, Metadata headers) {
                listener = responses;
            }

            @Override
            public void sendMessage(Q request) {
                if (deadline != null && deadline.isExpired()) {
                    throw Status.DEADLINE_EXCEEDED.asRuntimeException();
                }
                Message response = path.apply(() -> respond(request));
                listener.onMessage(method.parseResponse(response.toByteString().newInput()));
                listener.onClose(Status.OK, new Metadata());
            }
        };
    }

    @Override
    public ConnectivityState getState(boolean connect) {
        return closed ? ConnectivityState.SHUTDOWN : ConnectivityState.READY;
    }

    @Override
    public void notifyWhenStateChanged(ConnectivityState source, Runnable callback) {
        // A closed channel never opens again, so its state says enough.
    }

    @Override
    public String authority() {
        return "etcd.test";
    }

    @Override
    public ManagedChannel shutdown() {
        closed = true;
        return this;
    }

    @Override
    public ManagedChannel shutdownNow() {
        return shutdown();
    }

    @Override
    public boolean isShutdown() {
        return closed;
    }

    @Override
    public boolean isTerminated() {
        return closed;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return closed;
    }
}
