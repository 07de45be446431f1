package io.lattice.raft.peer;

import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.ProbeRequest;
import io.lattice.proto.peer.TermRequest;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Sends requests to other nodes of the cluster, and delivers their responses to callbacks.
/// Thread-safe.
public interface PeerSender {
    /// Sends a request.
    ///
    /// @param request the request without an id, which is assigned when it is sent
    /// @param callback runs once, on any thread; receives null if there is no such member or its
    ///     connection broke, in which case the request may still have reached the peer. A proposal
    ///     that has certainly not left this node may get `NOT_APPENDED` instead.
    void send(String nodeId, PeerRequest.Builder request, Consumer<@Nullable PeerReply> callback);

    /// Asks a member for its condition. The callback runs once, on any thread.
    default void askForCondition(String raftId, Consumer<MemberCondition> callback) {
        send(
                raftId,
                PeerRequest.newBuilder().setTerm(TermRequest.newBuilder().setRaftId(raftId)),
                reply -> callback.accept(MemberCondition.of(reply)));
    }

    /// Asks a node for its identity and the end of its log. The callback behaves as in [#send].
    default void probe(String nodeId, Consumer<@Nullable PeerReply> callback) {
        send(
                nodeId,
                PeerRequest.newBuilder().setProbe(ProbeRequest.getDefaultInstance()),
                callback);
    }
}
