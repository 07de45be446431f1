package io.lattice.raft.peer;

import com.google.protobuf.ByteString;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.lattice.proto.peer.Announcement;
import io.lattice.proto.peer.Committed;
import io.lattice.proto.peer.ForwardReply;
import io.lattice.proto.peer.ForwardRequest;
import io.lattice.proto.peer.HashReply;
import io.lattice.proto.peer.HashRequest;
import io.lattice.proto.peer.HealthReport;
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
import io.lattice.proto.peer.StoredReply;
import io.lattice.proto.peer.TermReply;
import io.lattice.proto.peer.TermRequest;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Implements Lattice's own node-to-node gRPC service on the Raft port. It dispatches each request
/// from another node to the [Handler] of the addressed Raft group.
public final class PeerServer {
    private static final Logger LOG = LoggerFactory.getLogger(PeerServer.class);

    /// Handles the requests that other nodes send to this node for one Raft group. The methods are
    /// called on a gRPC thread. Each callback runs once, on any thread.
    public interface Handler {
        /// Returns this node's current term in the group, and how much it has stored. The term is 0 before the group runs,
        /// while this node may not vote, and if `raftId` is not this node's identity.
        TermReply term(String raftId);

        /// Handles the leader's announcement that it has stored an entry.
        void announced(Announcement told);

        /// Handles the leader's notification that an entry is committed. This node may not have
        /// stored the entry yet.
        void committed(Committed told);

        /// Responds with the read index, up to which a follower must have applied the log, if this node leads.
        void readIndex(ReadIndexRequest request, Consumer<ReadIndexReply> callback);

        /// Appends a follower's proposal to the log.
        void forward(ForwardRequest request, Consumer<ForwardReply> callback);

        /// Returns whether this node has a log, and which nodes founded it.
        ProbeReply probe();

        /// Learns that a node has another log of the group, in which this node is a member. That
        /// matters only if the group is open here.
        default void onEarlierMember(String nodeId) {}

        /// Handles the request of a node with a new identity to become a member.
        void join(JoinRequest request, Consumer<JoinReply> callback);

        /// Responds whether this node leads and the requesting node is no longer a member.
        void leave(LeaveRequest request, Consumer<LeaveReply> callback);

        /// Returns this node's leadership load.
        LoadReply load();

        /// Renews leases if this node leads.
        void renew(RenewRequest request, Consumer<RenewReply> callback);

        /// Hashes a part of this node's stored data.
        void hash(HashRequest request, Consumer<HashReply> callback);

        /// Responds once all voters have the log on disk up to an index. The response is the index
        /// that they have all reached, or 0 on timeout.
        void stored(long index, LongConsumer callback);

        /// Takes another node's health report. Returns this node's, or null if it has none for that node.
        default @Nullable HealthReport health(HealthReport theirs) {
            return null;
        }
    }

    private PeerServer() {}

    /// Returns the definition of the gRPC service.
    ///
    /// @param groups maps a group's 16-byte id to its handler; must also return a handler for a
    ///     group that this node is not in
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
                    } else if (term.hasAnnounced()) {
                        handler.announced(term.getAnnounced());
                    } else if (term.hasHealth()) {
                        HealthReport own = handler.health(term.getHealth());
                        send(own == null ? reply : reply.setHealth(own));
                    } else if (term.hasHash()) {
                        handler.hash(term.getHash(), hash -> send(reply.setHash(hash)));
                    } else {
                        send(reply.setTerm(handler.term(term.getRaftId())));
                    }
                }
                case READ_INDEX ->
                        handler.readIndex(
                                request.getReadIndex(), index -> send(reply.setReadIndex(index)));
                case FORWARD ->
                        handler.forward(
                                request.getForward(),
                                forwarded -> send(reply.setForward(forwarded)));
                case PROBE -> {
                    if (!request.getProbe().getEarlierMember().isEmpty()) {
                        handler.onEarlierMember(request.getProbe().getEarlierMember());
                    }
                    send(reply.setProbe(handler.probe()));
                }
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
                        LOG.warn(
                                "a peer sent a request of an unknown kind: {} (the request with this ID is ignored; check that all nodes run the same version of Lattice)",
                                request.getId());
            }
        }

        private void send(PeerReply.Builder reply) {
            synchronized (replies) {
                // Sending after the stream has ended would throw, possibly on the apply thread.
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
