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

/// The Raft port as Ratis opens it, with our service beside Ratis' own, the guard before both, and TLS that follows its
/// files.
///
/// @param moreBinds where it listens besides
/// @param tls null for plain text
/// @param groups who answers for a group, by its 16 bytes
public record PeerPort(
        List<InetSocketAddress> moreBinds,
        @Nullable PeerServerTls tls,
        PeerGuard guard,
        Function<ByteString, PeerServer.Handler> groups)
        implements GrpcServices.Customizer {
    private static final Aside ASIDE = new Aside();

    /// For TLS and the beginning of HTTP/2.
    private static final int HANDSHAKE_SECONDS = 10;

    /// The port of one node.
    ///
    /// @param moreBinds where it listens besides
    /// @param tls null for plain text
    /// @param isOpen whether this node has a group open
    /// @param votes made durable before an answer leaves
    public PeerPort(
            String raftId,
            List<InetSocketAddress> moreBinds,
            @Nullable PeerTls tls,
            Predicate<UUID> isOpen,
            StoredVotes votes,
            Function<ByteString, PeerServer.Handler> groups) {
        this(
                moreBinds,
                tls == null || tls.port() == null ? null : new PeerServerTls(tls.port()),
                new PeerGuard(
                        raftId,
                        tls != null && tls.port() != null && tls.serversOnly(),
                        isOpen,
                        votes),
                groups);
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
        return builder.protocolNegotiator(new PeerConnections(tls))
                .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS)
                .directExecutor()
                .callExecutor(ASIDE)
                .intercept(guard)
                .addStreamTracerFactory(PeerTraffic.Taken.FACTORY)
                .addService(PeerServer.service(groups));
    }

    /// The event loop serves what never waits for another answer: a hand-over costs more than most answers. A vote waits for a
    /// sync and for the end of this node's own election, a part of a snapshot for the disk, and Ratis has a pool look for a read index.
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
