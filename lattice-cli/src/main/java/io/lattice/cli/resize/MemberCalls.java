package io.lattice.cli.resize;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.lattice.cp.client.Channels;
import io.lattice.gateway.security.SwappableTls;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.gateway.security.TlsMaterial;
import io.lattice.proto.etcdserverpb.ClusterGrpc;
import io.lattice.proto.etcdserverpb.Member;
import io.lattice.proto.etcdserverpb.MemberAddRequest;
import io.lattice.proto.etcdserverpb.MemberListRequest;
import io.lattice.proto.etcdserverpb.MemberListResponse;
import io.lattice.proto.etcdserverpb.MemberRemoveRequest;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.URI;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Calls the Cluster service through the endpoint that last responded. A failed call throws
/// [StatusRuntimeException]. Used by one thread.
final class MemberCalls implements AutoCloseable {
    /// Longer than a node's default request timeout, so that the node's own error arrives.
    private static final long CALL_SECONDS = 10;

    private static final int ANSWER_BYTES_MAX = 4 << 20;

    /// The errors that say that the caller may not do this, which waiting does not mend.
    private static final Set<Status.Code> FORBIDDEN =
            Set.of(
                    Status.Code.PERMISSION_DENIED,
                    Status.Code.UNAUTHENTICATED,
                    Status.Code.INVALID_ARGUMENT);

    private static final MemberListRequest LATEST =
            MemberListRequest.newBuilder().setLinearizable(true).build();

    private final List<ManagedChannel> channels;
    private int current;

    MemberCalls(List<URI> endpoints, @Nullable TlsFiles tls) throws IOException {
        this.channels = Channels.to(endpoints, tls == null ? null : context(tls), ANSWER_BYTES_MAX);
    }

    /// Reads the files as a node does, so that a node's key is accepted in any of its formats.
    private static SslContext context(TlsFiles files) throws IOException {
        SwappableTls material = new SwappableTls(TlsMaterial.load(files));
        return GrpcSslContexts.configure(
                        SslContextBuilder.forClient()
                                .keyManager(material.keyManager())
                                .trustManager(material.trustManager()),
                        SslProvider.JDK)
                .build();
    }

    /// Returns the current members, from the first endpoint that is in touch with a majority.
    List<Member> list() {
        for (int left = channels.size() - 1; ; left--) {
            try {
                return list(channels.get(current)).getMembersList();
            } catch (StatusRuntimeException e) {
                current = (current + 1) % channels.size();
                if (left == 0) {
                    throw e;
                }
            }
        }
    }

    /// Returns the ids of the members at the endpoints that are in touch with a majority.
    Set<Long> healthy() {
        Set<Long> ids = new HashSet<>();
        for (ManagedChannel channel : channels) {
            try {
                ids.add(list(channel).getHeader().getMemberId());
            } catch (StatusRuntimeException _) {
                // The caller reports the members that are missing from the result.
            }
        }
        return ids;
    }

    /// Returns whether the member at an endpoint is in touch with a majority. A member that demands
    /// a login does not say so, but it runs, and it is given the benefit of the doubt.
    boolean serves(int endpoint) {
        try {
            var _ = list(channels.get(endpoint));
            return true;
        } catch (StatusRuntimeException e) {
            return isForbidden(e);
        }
    }

    static boolean isForbidden(StatusRuntimeException e) {
        return FORBIDDEN.contains(e.getStatus().getCode());
    }

    void add(URI peerUrl) {
        var _ =
                stub(channels.get(current))
                        .memberAdd(
                                MemberAddRequest.newBuilder()
                                        .addPeerURLs(peerUrl.toString())
                                        .build());
    }

    /// Removes a member, if it exists.
    void remove(long id) {
        try {
            var _ =
                    stub(channels.get(current))
                            .memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.NOT_FOUND) {
                throw e;
            }
        }
    }

    /// Returns once no majority depends on a removed member. After a removal that timed out, the
    /// member is no longer listed but may still vote. A node says "member not found" only when that
    /// is over, and no member has the id 0.
    void awaitRemovals() {
        remove(0);
    }

    private static MemberListResponse list(ManagedChannel channel) {
        // A name that did not resolve a moment ago may resolve now.
        channel.resetConnectBackoff();
        return stub(channel).memberList(LATEST);
    }

    private static ClusterGrpc.ClusterBlockingStub stub(ManagedChannel channel) {
        return ClusterGrpc.newBlockingStub(channel)
                .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
