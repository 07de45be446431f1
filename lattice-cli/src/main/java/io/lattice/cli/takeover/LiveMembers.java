package io.lattice.cli.takeover;

import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.gateway.audit.Sentences;
import io.lattice.proto.authpb.Permission;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthRoleGetRequest;
import io.lattice.proto.etcdserverpb.AuthRoleListRequest;
import io.lattice.proto.etcdserverpb.AuthUserGetRequest;
import io.lattice.proto.etcdserverpb.AuthUserListRequest;
import io.lattice.proto.etcdserverpb.HashKVRequest;
import io.lattice.proto.etcdserverpb.HashKVResponse;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.StatusRequest;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.lattice.statemachine.backup.EtcdDirectory;
import io.lattice.statemachine.backup.EtcdMember;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Connects to each voter of a running etcd cluster, and compares their data. One thread owns it.
final class LiveMembers implements AutoCloseable {
    private static final long CALL_SECONDS = 20;
    private static final long HASH_MINUTES = 10;

    /// A compaction or a change of users between two calls makes equal members look different.
    private static final int COMPARISONS_MAX = 3;

    private final ClusterAddress address;
    private final EtcdDirectory etcd;
    private final List<EtcdClient> opened = new ArrayList<>();
    private final Map<EtcdMember, EtcdClient> clients = new LinkedHashMap<>();

    /// What a member stores, without the parts in which healthy members differ.
    private record Contents(
            int keysHash,
            long compactRevision,
            Map<String, Set<String>> users,
            Map<String, Set<Permission>> roles) {}

    LiveMembers(ClusterAddress address, EtcdDirectory etcd) {
        this.address = address;
        this.etcd = etcd;
    }

    /// Finds a member among its advertised URLs and the given endpoints, and describes it.
    String connect(EtcdMember member) throws IOException {
        Set<URI> urls = new LinkedHashSet<>();
        member.clientUrls().stream()
                .filter(url -> url.startsWith("http"))
                .map(URI::create)
                .forEach(urls::add);
        urls.addAll(address.endpoints());
        List<String> failures = new ArrayList<>();
        for (URI url : urls) {
            EtcdClient client = new EtcdClient(address.only(url), Duration.ofSeconds(CALL_SECONDS));
            opened.add(client);
            try {
                StatusResponse status =
                        client.once(channel ->
                                MaintenanceGrpc.newBlockingStub(channel)
                                        .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
                                        .status(StatusRequest.getDefaultInstance()));
                if (status.getHeader().getClusterId() == etcd.clusterId()
                        && status.getHeader().getMemberId() == member.id()) {
                    clients.put(member, client);
                    return "member %s responds, and runs etcd %s"
                            .formatted(etcd.uniqueName(member), status.getVersion());
                }
                failures.add(url.getAuthority() + " is the address of a different member");
            } catch (EtcdException e) {
                failures.add(Sentences.clause(e.getMessage()));
            }
        }
        throw new IOException(
                "cannot check member %s (%s). If it is down, start it or remove it from the cluster, because the in-place migration may wait for it. Otherwise correct --endpoints, --user or the certificates."
                        .formatted(etcd.uniqueName(member), String.join("; ", failures)));
    }

    /// Returns the client of this member, or that of a voter if this member is a learner.
    EtcdClient nearest() {
        return etcd.self().map(clients::get).orElseGet(() -> clients.values().iterator().next());
    }

    /// Checks that the connected members have the same keys, users and permissions, and says so.
    String compare() throws IOException, InterruptedException {
        for (int attempt = 1; ; attempt++) {
            Collection<List<String>> sides;
            try {
                sides = sides();
            } catch (EtcdException e) {
                if (attempt == COMPARISONS_MAX) {
                    throw e;
                }
                continue;
            }
            if (sides.size() == 1) {
                return "the voters have the same keys, users and permissions";
            }
            if (attempt == COMPARISONS_MAX) {
                throw new IOException(
                        "etcd's voting members do not have the same data: keys, users or permissions differ between %s. Replace the members whose data is wrong before you migrate."
                                .formatted(
                                        sides.stream()
                                                .map(List::toString)
                                                .collect(Collectors.joining(" and "))));
            }
        }
    }

    /// Groups the members' names by their contents.
    private Collection<List<String>> sides() throws IOException, InterruptedException {
        long revision = nearest().revision();
        Map<Contents, List<String>> sides = new LinkedHashMap<>();
        for (Map.Entry<EtcdMember, EtcdClient> member : clients.entrySet()) {
            sides.computeIfAbsent(contents(member.getValue(), revision), _ -> new ArrayList<>())
                    .add(etcd.uniqueName(member.getKey()));
        }
        return sides.values();
    }

    private static Contents contents(EtcdClient client, long revision)
            throws IOException, InterruptedException {
        // This read is linearizable, so a healthy member has reached the revision afterwards. An
        // older
        // etcd hashes a compacted revision only when it is asked for the latest.
        long hashed = client.revision() <= revision ? 0 : revision;
        HashKVResponse keys = hash(client, hashed);
        if (hashed == 0 && keys.getHeader().getRevision() > revision) {
            keys = hash(client, revision);
        }
        Map<String, Set<String>> users = new HashMap<>();
        for (String user :
                auth(client, it -> it.userList(AuthUserListRequest.getDefaultInstance()))
                        .getUsersList()) {
            AuthUserGetRequest request = AuthUserGetRequest.newBuilder().setName(user).build();
            users.put(user, Set.copyOf(auth(client, it -> it.userGet(request)).getRolesList()));
        }
        Map<String, Set<Permission>> roles = new HashMap<>();
        for (String role :
                auth(client, it -> it.roleList(AuthRoleListRequest.getDefaultInstance()))
                        .getRolesList()) {
            AuthRoleGetRequest request = AuthRoleGetRequest.newBuilder().setRole(role).build();
            roles.put(role, Set.copyOf(auth(client, it -> it.roleGet(request)).getPermList()));
        }
        return new Contents(keys.getHash(), keys.getCompactRevision(), users, roles);
    }

    private static HashKVResponse hash(EtcdClient client, long revision)
            throws IOException, InterruptedException {
        return client.maintenance(it ->
                it.withDeadlineAfter(HASH_MINUTES, TimeUnit.MINUTES)
                        .hashKV(HashKVRequest.newBuilder().setRevision(revision).build()));
    }

    private static <T> T auth(EtcdClient client, Function<AuthGrpc.AuthBlockingStub, T> request)
            throws EtcdException {
        return client.once(channel ->
                request.apply(
                        AuthGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)));
    }

    @Override
    public void close() {
        opened.forEach(EtcdClient::close);
    }
}
