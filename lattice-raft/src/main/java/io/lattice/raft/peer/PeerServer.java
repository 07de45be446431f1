package io.lattice.raft.peer;

import com.google.protobuf.ByteString;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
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
import io.lattice.proto.peer.RenewReply;
import io.lattice.proto.peer.RenewRequest;
import io.lattice.proto.peer.StoredReply;
import io.lattice.proto.peer.TermReply;
import io.lattice.proto.peer.TermRequest;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Answers the other nodes' requests on the Raft port.
public final class PeerServer {
    private static final Logger LOG = LoggerFactory.getLogger(PeerServer.class);

    /// What a member of a group can be asked. Called on a gRPC thread; callbacks may run on any thread, once each.
    public interface Handler {
        /// The term of this node's division, 0 before it runs or if `raftId` isn't this node's identity.
        long term(String raftId);

        /// The leader says that an entry is committed. This node may still have to store it.
        void committed(Committed told);

        /// Answers the index up to which a follower must have applied, or empty if this node can't prove that it
        /// leads.
        ///
        /// @param ageNanos the index may omit what was acknowledged within this time
        void readIndex(long ageNanos, Consumer<OptionalLong> callback);

        /// Puts a follower's proposal into the log.
        void forward(ForwardRequest request, Consumer<ForwardReply> callback);

        /// Whether this node has a log, and who founded it.
        ProbeReply probe();

        /// Makes a node with a new identity a member.
        void join(JoinRequest request, Consumer<JoinReply> callback);

        /// Whether this node leads and the asking one is no member any more.
        void leave(LeaveRequest request, Consumer<LeaveReply> callback);

        /// How much this node leads.
        LoadReply load();

        /// Renews leases if this node leads.
        void renew(RenewRequest request, Consumer<RenewReply> callback);

        /// Hashes a part of what this node stores.
        void hash(HashRequest request, Consumer<HashReply> callback);

        /// Answers when all voters have the log on disk up to an index, with up to where they have it, or with 0 when that takes too
        /// long.
        void stored(long index, LongConsumer callback);
    }

    private PeerServer() {}

    /// @param groups who answers for a group, by its 16 bytes; also for one that this node isn't in
    static ServerServiceDefinition service(Function<ByteString, Handler> groups) {
        return ServerServiceDefinition.builder(PeerWire.SERVICE)
                .addMethod(
                        PeerWire.EXCHANGE,
                        ServerCalls.asyncBidiStreamingCall(replies ->
                                new Requests(
                                        groups, (ServerCallStreamObserver<PeerReply>) replies)))
                .build();
    }

    private static final class Requests implements StreamObserver<PeerRequest> {
        private final Function<ByteString, Handler> groups;
        private final ServerCallStreamObserver<PeerReply> replies;
        private boolean completed; // guarded by replies

        Requests(
                Function<ByteString, Handler> groups, ServerCallStreamObserver<PeerReply> replies) {
            this.groups = groups;
            this.replies = replies;
            // Without a handler a cancelled stream would throw out of the next reply.
            replies.setOnCancelHandler(() -> LOG.debug("a peer's stream was cancelled"));
        }

        @Override
        public void onNext(PeerRequest request) {
            PeerReply.Builder reply = PeerReply.newBuilder().setId(request.getId());
            Handler handler = groups.apply(request.getGroupId());
            switch (request.getRequestCase()) {
                case TERM -> {
                    TermRequest term = request.getTerm();
                    if (term.hasCommitted()) {
                        handler.committed(term.getCommitted());
                    } else if (term.hasHash()) {
                        handler.hash(term.getHash(), hash -> send(reply.setHash(hash)));
                    } else {
                        send(
                                reply.setTerm(
                                        TermReply.newBuilder()
                                                .setTerm(handler.term(term.getRaftId()))));
                    }
                }
                case READ_INDEX ->
                        handler.readIndex(
                                request.getReadIndex().getAgeNanos(),
                                index ->
                                        send(
                                                reply.setReadIndex(
                                                        ReadIndexReply.newBuilder()
                                                                .setConfirmed(index.isPresent())
                                                                .setIndex(index.orElse(0)))));
                case FORWARD ->
                        handler.forward(
                                request.getForward(),
                                forwarded -> send(reply.setForward(forwarded)));
                case PROBE -> send(reply.setProbe(handler.probe()));
                case JOIN -> handler.join(request.getJoin(), joined -> send(reply.setJoin(joined)));
                case LEAVE -> handler.leave(request.getLeave(), left -> send(reply.setLeave(left)));
                case LOAD -> send(reply.setLoad(handler.load()));
                case RENEW ->
                        handler.renew(request.getRenew(), renewed -> send(reply.setRenew(renewed)));
                case STORED ->
                        handler.stored(
                                request.getStored().getIndex(),
                                index ->
                                        send(
                                                reply.setStored(
                                                        StoredReply.newBuilder().setIndex(index))));
                case REQUEST_NOT_SET ->
                        LOG.warn("a peer sent a request of an unknown kind: {}", request.getId());
            }
        }

        private void send(PeerReply.Builder reply) {
            synchronized (replies) {
                // After the end a reply would throw, perhaps on the thread that applies.
                if (!completed && !replies.isCancelled()) {
                    replies.onNext(reply.build());
                }
            }
        }

        @Override
        public void onError(Throwable t) {
            LOG.debug("a peer's stream broke", t);
        }

        @Override
        public void onCompleted() {
            synchronized (replies) {
                completed = true;
                replies.onCompleted();
            }
        }
    }
}
