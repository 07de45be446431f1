package io.lattice.cli.resize;

import io.grpc.Channel;
import io.grpc.Status;
import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.proto.etcdserverpb.ClusterGrpc;
import io.lattice.proto.etcdserverpb.Member;
import io.lattice.proto.etcdserverpb.MemberAddRequest;
import io.lattice.proto.etcdserverpb.MemberListRequest;
import io.lattice.proto.etcdserverpb.MemberListResponse;
import io.lattice.proto.etcdserverpb.MemberRemoveRequest;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/// Calls the Cluster service through the endpoint that last responded. A change is never repeated
/// here, because the next step follows from the member list. Used by one thread.
final class MemberCalls implements AutoCloseable {
    /// Longer than a node's default request timeout, so that the node's own error arrives.
    private static final long CALL_SECONDS = 10;

    /// The errors that say that the caller may not do this, which waiting does not mend.
    private static final Set<Status.Code> FORBIDDEN =
            Set.of(
                    Status.Code.PERMISSION_DENIED,
                    Status.Code.UNAUTHENTICATED,
                    Status.Code.INVALID_ARGUMENT);

    private static final MemberListRequest LATEST =
            MemberListRequest.newBuilder().setLinearizable(true).build();

    /// One client for each endpoint.
    private final List<EtcdClient> clients = new ArrayList<>();

    private int current;

    MemberCalls(ClusterAddress address) throws IOException {
        for (URI endpoint : address.endpoints()) {
            clients.add(new EtcdClient(address.only(endpoint)));
        }
    }

    /// Returns the current members, from the first endpoint that is in touch with a majority.
    List<Member> list() throws EtcdException {
        for (int left = clients.size() - 1; ; left--) {
            try {
                return list(clients.get(current)).getMembersList();
            } catch (EtcdException e) {
                current = (current + 1) % clients.size();
                if (left == 0) {
                    throw e;
                }
            }
        }
    }

    /// Returns the ids of the members at the endpoints that are in touch with a majority.
    Set<Long> healthy() {
        Set<Long> ids = new HashSet<>();
        for (EtcdClient client : clients) {
            try {
                ids.add(list(client).getHeader().getMemberId());
            } catch (EtcdException _) {
                // The caller reports the members that are missing from the result.
            }
        }
        return ids;
    }

    /// Returns whether the member at an endpoint is in touch with a majority. A member that demands
    /// a login does not say so, but it runs, and it is given the benefit of the doubt.
    boolean serves(int endpoint) {
        try {
            var _ = list(clients.get(endpoint));
            return true;
        } catch (EtcdException e) {
            return isForbidden(e);
        }
    }

    static boolean isForbidden(EtcdException e) {
        return FORBIDDEN.stream().anyMatch(e::hasCode);
    }

    void add(URI peerUrl) throws EtcdException {
        MemberAddRequest request =
                MemberAddRequest.newBuilder().addPeerURLs(peerUrl.toString()).build();
        var _ = clients.get(current).once(channel -> stub(channel).memberAdd(request));
    }

    /// Removes a member, if it exists.
    void remove(long id) throws EtcdException {
        MemberRemoveRequest request = MemberRemoveRequest.newBuilder().setID(id).build();
        try {
            var _ = clients.get(current).once(channel -> stub(channel).memberRemove(request));
        } catch (EtcdException e) {
            if (!e.hasCode(Status.Code.NOT_FOUND)) {
                throw e;
            }
        }
    }

    /// Returns once no majority depends on a removed member. After a removal that timed out, the
    /// member is no longer listed but may still vote. A node says "member not found" only when that
    /// is over, and no member has the id 0.
    void awaitRemovals() throws EtcdException {
        remove(0);
    }

    private static MemberListResponse list(EtcdClient client) throws EtcdException {
        return client.once(channel -> stub(channel).memberList(LATEST));
    }

    private static ClusterGrpc.ClusterBlockingStub stub(Channel channel) {
        return ClusterGrpc.newBlockingStub(channel)
                .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void close() {
        clients.forEach(EtcdClient::close);
    }
}
