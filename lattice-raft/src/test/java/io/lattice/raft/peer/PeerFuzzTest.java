package io.lattice.raft.peer;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.proto.peer.Announcement;
import io.lattice.proto.peer.Committed;
import io.lattice.proto.peer.ForwardReply;
import io.lattice.proto.peer.ForwardRequest;
import io.lattice.proto.peer.HashReply;
import io.lattice.proto.peer.HashRequest;
import io.lattice.proto.peer.JoinReply;
import io.lattice.proto.peer.JoinRequest;
import io.lattice.proto.peer.LeaveReply;
import io.lattice.proto.peer.LeaveRequest;
import io.lattice.proto.peer.LoadReply;
import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.ProbeReply;
import io.lattice.proto.peer.ReadIndexReply;
import io.lattice.proto.peer.ReadIndexRequest;
import io.lattice.proto.peer.RenewReply;
import io.lattice.proto.peer.RenewRequest;
import io.lattice.proto.peer.TermReply;
import java.io.ByteArrayInputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// Any bytes as a request of another node: they are malformed, which ends the call, or get one reply at most.
class PeerFuzzTest {
    @FuzzTest
    void anyRequest(byte[] sent) {
        PeerRequest request;
        try {
            request = PeerWire.EXCHANGE.parseRequest(new ByteArrayInputStream(sent));
        } catch (StatusRuntimeException malformed) {
            assertThat(malformed).hasMessage("INTERNAL: Invalid protobuf byte sequence");
            return;
        }
        Call call = new Call();
        ServerCall.Listener<PeerRequest> listener = handler().startCall(call, new Metadata());

        listener.onMessage(request);
        listener.onHalfClose();

        assertThat(call.replies).hasSize(wantsReply(request) ? 1 : 0);
        assertThat(call.replies).allMatch(reply -> reply.getId() == request.getId());
        assertThat(call.status).isEqualTo(Status.OK);
    }

    private static boolean wantsReply(PeerRequest request) {
        return request.getRequestCase() != PeerRequest.RequestCase.REQUEST_NOT_SET
                && !request.getTerm().hasCommitted()
                && !request.getTerm().hasAnnounced();
    }

    @SuppressWarnings("unchecked") // the one method that there is
    private static ServerCallHandler<PeerRequest, PeerReply> handler() {
        return (ServerCallHandler<PeerRequest, PeerReply>)
                PeerServer.service(_ -> new Answering())
                        .getMethod(PeerWire.EXCHANGE.getFullMethodName())
                        .getServerCallHandler();
    }

    private static final class Answering implements PeerServer.Handler {
        @Override
        public void stored(long index, java.util.function.LongConsumer callback) {
            callback.accept(index);
        }

        @Override
        public TermReply term(String raftId) {
            return TermReply.newBuilder().setTerm(raftId.length()).build();
        }

        @Override
        public void announced(Announcement told) {}

        @Override
        public void committed(Committed told) {}

        @Override
        public void readIndex(ReadIndexRequest request, Consumer<ReadIndexReply> callback) {
            callback.accept(ReadIndexReply.newBuilder().setConfirmed(true).setIndex(1).build());
        }

        @Override
        public void forward(ForwardRequest request, Consumer<ForwardReply> callback) {
            callback.accept(
                    ForwardReply.newBuilder().setResult(ForwardReply.Result.NOT_APPENDED).build());
        }

        @Override
        public ProbeReply probe() {
            return ProbeReply.getDefaultInstance();
        }

        @Override
        public void join(JoinRequest request, Consumer<JoinReply> callback) {
            callback.accept(JoinReply.newBuilder().setReason(request.getRaftId()).build());
        }

        @Override
        public void leave(LeaveRequest request, Consumer<LeaveReply> callback) {
            callback.accept(LeaveReply.newBuilder().setGone(request.getLeaving()).build());
        }

        @Override
        public LoadReply load() {
            return LoadReply.getDefaultInstance();
        }

        @Override
        public void hash(HashRequest request, Consumer<HashReply> callback) {
            callback.accept(HashReply.newBuilder().setKnown(request.getExact()).build());
        }

        @Override
        public void renew(RenewRequest request, Consumer<RenewReply> callback) {
            callback.accept(LeaseRenewer.UNDECIDED);
        }
    }

    private static final class Call extends ServerCall<PeerRequest, PeerReply> {
        private final List<PeerReply> replies = new ArrayList<>();
        private Status status = Status.UNKNOWN;

        @Override
        public void request(int count) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(PeerReply reply) {
            replies.add(reply);
        }

        @Override
        public void close(Status closed, Metadata trailers) {
            status = closed;
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<PeerRequest, PeerReply> getMethodDescriptor() {
            return PeerWire.EXCHANGE;
        }
    }
}
