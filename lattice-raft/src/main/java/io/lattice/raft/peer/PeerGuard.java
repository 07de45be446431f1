package io.lattice.raft.peer;

import com.google.protobuf.ByteString;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.peer.RelayGrpc;
import io.netty.channel.Channel;
import java.net.SocketAddress;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexReplyProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/// Intercepts every gRPC call on the Raft port, and adds the checks that Ratis lacks.
///
/// - Ratis' client and administration services are refused. This process uses them without the
///   network. From outside, they would let any client with a certificate from the CA write raw log
///   entries or remove the group.
/// - If a caller's certificate has an extended key usage, it must allow server authentication,
///   because client certificates come from the same CA. This check is off if the port uses plain
///   text, or if the nodes call each other with client certificates.
/// - A client's certificate is refused, whatever its usage ([PeerTls.Callers]).
/// - A certificate is refused at an address that it does not name ([CallerAddresses]).
/// - A Ratis request that is addressed to another Raft identity ([RaftId]) is refused. Ratis checks
///   only the network address. A node that has lost its disk has a new identity at the old address,
///   and its responses would count for the old identity. Such a request is recorded in [StrayCalls].
/// - A Ratis request for a group that is not open on this node, or not open yet, is refused. Ratis
///   would not respond to a heartbeat for such a group.
/// - A vote, or a response in a new term, is sent only after the term and vote are durable on disk
///   ([StoredVotes]).
final class PeerGuard implements ServerInterceptor {
    private static final Set<String> SERVED =
            Set.of(
                    RaftServerProtocolServiceGrpc.SERVICE_NAME,
                    PeerWire.SERVICE,
                    RelayGrpc.SERVICE_NAME,
                    GroupsGrpc.SERVICE_NAME);
    private static final String SERVER_AUTHENTICATION = "1.3.6.1.5.5.7.3.1";

    private final ByteString self;
    private final boolean serversOnly;
    private final PeerTls.Callers callers;
    private final @Nullable CallerAddresses addresses;
    private final Predicate<UUID> isOpen;
    private final StoredVotes votes;
    private final StrayCalls strays;

    /// Creates the guard of one node.
    ///
    /// @param serversOnly whether callers need a server certificate
    /// @param callers decides which certificates are those of nodes
    /// @param addresses null for plain text
    /// @param isOpen tests whether this node has a group open
    PeerGuard(
            String raftId,
            boolean serversOnly,
            PeerTls.Callers callers,
            @Nullable CallerAddresses addresses,
            Predicate<UUID> isOpen,
            StoredVotes votes,
            StrayCalls strays) {
        this.strays = strays;
        this.self = RaftPeerId.valueOf(raftId).toByteString();
        this.serversOnly = serversOnly;
        this.callers = callers;
        this.addresses = addresses;
        this.isOpen = isOpen;
        this.votes = votes;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        String service = call.getMethodDescriptor().getServiceName();
        if (service == null || !SERVED.contains(service)) {
            return refuse(
                    call,
                    Status.PERMISSION_DENIED,
                    "this call is not served on this port, which is the Raft port");
        }
        String refusal =
                callerRefusal(
                        call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION),
                        call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
                        call.getMethodDescriptor().getFullMethodName());
        if (refusal != null) {
            return refuse(call, Status.PERMISSION_DENIED, refusal);
        }
        return new Addressed<>(call, next.startCall(new Synced<>(call), headers));
    }

    /// Returns why a caller may not use a gRPC method or an HTTP path, or null if it may.
    ///
    /// @param session null for plain text
    @Nullable String callerRefusal(
            @Nullable SSLSession session, @Nullable SocketAddress remote, String route) {
        X509Certificate leaf = certificate(session);
        String refusal = certificateRefusal(leaf, route);
        return refusal != null || leaf == null || addresses == null
                ? refusal
                : addresses.refusal(remote, leaf, route);
    }

    /// Checks the address of a connection after its handshake. Its calls must wait for the result.
    CompletableFuture<Void> checkAddress(Channel connection, SSLSession session) {
        X509Certificate leaf = certificate(session);
        if (leaf != null && addresses != null) {
            if (certificateRefusal(leaf, "") == null) {
                return addresses.check(connection, leaf);
            }
            // A certificate that is refused anyway is not worth a DNS lookup.
            addresses.closeLater(connection, leaf);
        }
        return CompletableFuture.completedFuture(null);
    }

    private @Nullable String certificateRefusal(@Nullable X509Certificate leaf, String route) {
        if (serversOnly && (leaf == null || !isServer(leaf))) {
            return "the caller has no server certificate, which a node needs on the Raft port";
        }
        return leaf == null ? null : callers.refusal(leaf, route);
    }

    private static <Q, A> ServerCall.Listener<Q> refuse(
            ServerCall<Q, A> call, Status status, String why) {
        call.close(status.withDescription("lattice: " + why), new Metadata());
        return new ServerCall.Listener<>() {};
    }

    private static @Nullable X509Certificate certificate(@Nullable SSLSession session) {
        try {
            return session == null ? null : (X509Certificate) session.getPeerCertificates()[0];
        } catch (SSLPeerUnverifiedException e) {
            // The port does not ask for certificates.
            return null;
        }
    }

    private static boolean isServer(X509Certificate leaf) {
        try {
            List<String> usages = leaf.getExtendedKeyUsage();
            return usages == null || usages.contains(SERVER_AUTHENTICATION);
        } catch (CertificateParsingException e) {
            return false;
        }
    }

    private static @Nullable RaftRpcRequestProto addressOf(Object request) {
        return switch (request) {
            case RequestVoteRequestProto r -> r.getServerRequest();
            case AppendEntriesRequestProto r -> r.getServerRequest();
            case InstallSnapshotRequestProto r -> r.getServerRequest();
            case StartLeaderElectionRequestProto r -> r.getServerRequest();
            case ReadIndexRequestProto r -> r.getServerRequest();
            default -> null;
        };
    }

    StrayCalls strays() {
        return strays;
    }

    private static String nodeOf(ByteString raftId) {
        return RaftId.parse(raftId.toStringUtf8()).node();
    }

    /// Returns the members that a leader names in its request, with their Raft addresses.
    private static Map<String, String> membersIn(Object request) {
        Map<String, String> members = new TreeMap<>();
        if (request instanceof AppendEntriesRequestProto append) {
            append.getCommitInfosList()
                    .forEach(info ->
                            members.put(
                                    nodeOf(info.getServer().getId()),
                                    info.getServer().getAddress()));
        }
        return members;
    }

    private @Nullable Status refusal(RaftRpcRequestProto address, Object request) {
        UUID group = ProtoUtils.toRaftGroupId(address.getRaftGroupId()).getUuid();
        if (!address.getReplyId().equals(self)) {
            strays.note(
                    new StrayCalls.Call(
                            nodeOf(address.getRequestorId()),
                            nodeOf(address.getReplyId()),
                            group,
                            membersIn(request),
                            System.nanoTime()));
            return Status.FAILED_PRECONDITION.withDescription(
                    "lattice: the request is addressed to the member that this node was before its data was replaced");
        }
        return isOpen.test(group)
                ? null
                : Status.UNAVAILABLE.withDescription(
                        "lattice: group " + group + " is not open on this node");
    }

    private static @Nullable RaftRpcReplyProto senderOf(Object reply) {
        return switch (reply) {
            case RequestVoteReplyProto r -> r.getServerReply();
            case AppendEntriesReplyProto r -> r.getServerReply();
            case InstallSnapshotReplyProto r -> r.getServerReply();
            case StartLeaderElectionReplyProto r -> r.getServerReply();
            case ReadIndexReplyProto r -> r.getServerReply();
            default -> null;
        };
    }

    private final class Addressed<Q> extends SimpleForwardingServerCallListener<Q> {
        private final ServerCall<Q, ?> call;
        private final PeerTraffic.@Nullable Taken traffic = PeerTraffic.Taken.current();
        private boolean refused;

        Addressed(ServerCall<Q, ?> call, ServerCall.Listener<Q> delegate) {
            super(delegate);
            this.call = call;
        }

        @Override
        public void onMessage(Q message) {
            RaftRpcRequestProto address = addressOf(message);
            if (refused) {
                return;
            }
            Status refusal = address == null ? null : refusal(address, message);
            if (refusal != null) {
                refused = true;
                call.close(refusal, new Metadata());
                return;
            }
            if (address != null && traffic != null) {
                traffic.isFrom(address.getRequestorId());
            }
            super.onMessage(message);
        }

        @Override
        public void onHalfClose() {
            if (!refused) {
                super.onHalfClose();
            }
        }
    }

    private final class Synced<Q, A> extends SimpleForwardingServerCall<Q, A> {
        Synced(ServerCall<Q, A> delegate) {
            super(delegate);
        }

        @Override
        public void sendMessage(A reply) {
            RaftRpcReplyProto sender = senderOf(reply);
            if (sender != null) {
                UUID group = ProtoUtils.toRaftGroupId(sender.getRaftGroupId()).getUuid();
                votes.sync(group);
            }
            super.sendMessage(reply);
        }
    }
}
