package io.lattice.raft.peer;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;

/// Defines the single gRPC method of Lattice's node-to-node service, a bidirectional stream of
/// requests and responses. The service shares Ratis' port, server and certificates.
public final class PeerWire {
    static final String SERVICE = "lattice.peer.v1.Peer";

    /// The protobuf nesting limit. A request can nest as deeply as a client's txn; see
    /// CommandCodec.
    private static final int RECURSION_LIMIT = 10_000;

    public static final MethodDescriptor<PeerRequest, PeerReply> EXCHANGE =
            MethodDescriptor.<PeerRequest, PeerReply>newBuilder()
                    .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                    .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, "Exchange"))
                    .setRequestMarshaller(marshaller(PeerRequest.getDefaultInstance()))
                    .setResponseMarshaller(marshaller(PeerReply.getDefaultInstance()))
                    .build();

    private PeerWire() {}

    private static <T extends Message> MethodDescriptor.Marshaller<T> marshaller(T prototype) {
        return ProtoUtils.marshallerWithRecursionLimit(prototype, RECURSION_LIMIT);
    }
}
