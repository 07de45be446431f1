package io.lattice.raft;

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
import io.lattice.proto.peer.ReadIndexReply;
import io.lattice.proto.peer.ReadIndexRequest;
import io.lattice.proto.peer.RenewReply;
import io.lattice.proto.peer.RenewRequest;
import io.lattice.proto.peer.TermReply;
import io.lattice.raft.peer.DataHasher;
import io.lattice.raft.peer.LeaseRenewer;
import io.lattice.raft.peer.PeerServer;
import io.lattice.raft.write.ForwardedQueue.Forwarded;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// A handler for a Raft group that is not open on this node. It responds to probes, and gives every
/// other request a refusal or an empty response.
@FunctionalInterface
interface ClosedGroup extends PeerServer.Handler {
    @Override
    default TermReply term(String raftId) {
        return TermReply.getDefaultInstance();
    }

    @Override
    default void announced(Announcement told) {
        // This node has no open log in which the entry could be committed.
    }

    @Override
    default void committed(Committed told) {
        // This node has no open log in which the entry could be committed.
    }

    @Override
    default void readIndex(ReadIndexRequest request, Consumer<ReadIndexReply> callback) {
        callback.accept(ReadIndexReply.getDefaultInstance());
    }

    @Override
    default void forward(ForwardRequest request, Consumer<ForwardReply> callback) {
        callback.accept(Forwarded.reply(ForwardReply.Result.NOT_APPENDED));
    }

    @Override
    default void join(JoinRequest request, Consumer<JoinReply> callback) {
        callback.accept(
                JoinReply.newBuilder()
                        .setAccepted(false)
                        .setReason("the group is not open on this node")
                        .build());
    }

    @Override
    default void leave(LeaveRequest request, Consumer<LeaveReply> callback) {
        callback.accept(LeaveReply.getDefaultInstance());
    }

    @Override
    default LoadReply load() {
        return LoadReply.getDefaultInstance();
    }

    @Override
    default void stored(long index, LongConsumer callback) {
        callback.accept(0);
    }

    @Override
    default void hash(HashRequest request, Consumer<HashReply> callback) {
        callback.accept(DataHasher.UNKNOWN);
    }

    @Override
    default void renew(RenewRequest request, Consumer<RenewReply> callback) {
        callback.accept(LeaseRenewer.UNDECIDED);
    }
}
