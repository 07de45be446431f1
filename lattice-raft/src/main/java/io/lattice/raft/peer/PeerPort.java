package io.lattice.raft.peer;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.grpc.netty.NettyServerBuilder;
import io.lattice.raft.connections.ConnectionCount;
import io.lattice.raft.connections.CountedListeners;
import io.lattice.raft.connections.OpenFiles;
import java.net.InetSocketAddress;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.jspecify.annotations.Nullable;

/// Customizes the gRPC server that Ratis opens on the Raft port. It adds Lattice's peer service
/// next to Ratis' own, puts [PeerGuard] in front of both, and sets up TLS that picks up changed
/// certificate files.
///
/// @param moreBinds additional addresses to listen on
/// @param tls the server's TLS context; null for plain text
/// @param groups maps a group's 16-byte id to the handler of its requests
/// @param services finds the methods and pages that other modules offer to nodes
public record PeerPort(
        List<InetSocketAddress> moreBinds,
        @Nullable PeerServerTls tls,
        PeerGuard guard,
        Function<ByteString, PeerServer.Handler> groups,
        PeerRoutes services)
        implements GrpcServices.Customizer {
    private static final Aside ASIDE = new Aside();

    /// The timeout for the TLS handshake and the start of HTTP/2, or a whole HTTP/1 exchange.
    private static final int HANDSHAKE_SECONDS = 10;

    /// How often a relaying node may ping.
    private static final int PING_PAUSE_SECONDS_MIN = 5;

    /// A silent connection is pinged after this time, and closed after as long again. That ends the
    /// streams which a vanished node has relayed.
    private static final int SILENCE_SECONDS = 60;

    /// Creates the customizer of one node's Raft port.
    ///
    /// @param moreBinds additional addresses to listen on
    /// @param tls the TLS settings; null for plain text
    /// @param isOpen tests whether this node has a group open
    /// @param votes makes the term and vote durable before a response is sent
    public PeerPort(
            String raftId,
            List<InetSocketAddress> moreBinds,
            @Nullable PeerTls tls,
            Predicate<UUID> isOpen,
            StoredVotes votes,
            StrayCalls strays,
            Function<ByteString, PeerServer.Handler> groups,
            PeerRoutes services) {
        this(
                moreBinds,
                tls == null || tls.port() == null ? null : new PeerServerTls(tls.port()),
                new PeerGuard(
                        raftId,
                        tls != null && tls.port() != null && tls.serversOnly(),
                        tls == null ? PeerTls.Callers.ANY : tls.callers(),
                        tls == null ? null : new CallerAddresses(tls.addresses()),
                        isOpen,
                        votes,
                        strays),
                groups,
                services);
    }

    @Override
    public NettyServerBuilder customize(
            NettyServerBuilder builder, EnumSet<GrpcServices.Type> types) {
        if (!types.contains(GrpcServices.Type.SERVER)) {
            return builder;
        }
        ConnectionCount count =
                new ConnectionCount(
                        "Raft port", OpenFiles.ofProcess().peers(), "the limit of open files");
        moreBinds.forEach(builder::addListenAddress);
        new CountedListeners(count).installOnSharedLoops(builder);
        return builder.protocolNegotiator(
                        new PeerConnections(
                                tls,
                                guard,
                                session -> new PeerHttp(guard, services, session),
                                guard.strays()::noteConnection))
                .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS)
                .permitKeepAliveTime(PING_PAUSE_SECONDS_MIN, TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true)
                .keepAliveTime(SILENCE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(SILENCE_SECONDS, TimeUnit.SECONDS)
                .fallbackHandlerRegistry(services)
                .directExecutor()
                .callExecutor(ASIDE)
                .intercept(guard)
                .addStreamTracerFactory(PeerTraffic.Taken.FACTORY)
                .addService(PeerServer.service(groups));
    }

    /// Moves the Raft calls that may block off the event loop, onto virtual threads. A vote waits
    /// for an fsync and for the end of this node's own election. A snapshot chunk waits for the
    /// disk. For a read index, Ratis waits for a thread pool.
    ///
    /// All other calls run on the event loop, because a thread hand-off costs more than most of
    /// them.
    private static final class Aside implements ServerCallExecutorSupplier {
        private static final Set<String> METHODS =
                Set.of(
                        RaftServerProtocolServiceGrpc.getRequestVoteMethod().getFullMethodName(),
                        RaftServerProtocolServiceGrpc.getStartLeaderElectionMethod()
                                .getFullMethodName(),
                        RaftServerProtocolServiceGrpc.getReadIndexMethod().getFullMethodName(),
                        RaftServerProtocolServiceGrpc.getInstallSnapshotMethod()
                                .getFullMethodName());

        private final ThreadFactory threads = Thread.ofVirtual().name("raft-port").factory();

        @Override
        public <Q, R> @Nullable Executor getExecutor(ServerCall<Q, R> call, Metadata headers) {
            return METHODS.contains(call.getMethodDescriptor().getFullMethodName())
                    ? task -> threads.newThread(task).start()
                    : null;
        }
    }
}
