package io.lattice.raft.peer;

import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.ProbeRequest;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Asks other nodes. Thread-safe.
public interface PeerSender {
    /// Sends a request.
    ///
    /// @param request without an id
    /// @param callback runs once, on any thread, with null if there's no such member or its connection broke; the
    ///     request may have reached the peer nevertheless
    void send(String nodeId, PeerRequest.Builder request, Consumer<@Nullable PeerReply> callback);

    /// Asks a node who it is and how far its log reaches. The callback is as in [#send].
    default void probe(String nodeId, Consumer<@Nullable PeerReply> callback) {
        send(
                nodeId,
                PeerRequest.newBuilder().setProbe(ProbeRequest.getDefaultInstance()),
                callback);
    }
}
