package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.common.collect.ObjectArrays;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.lattice.it.Clusters;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.TenantChannels;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.admin.BackupStatusRequest;
import io.lattice.proto.admin.DescribeAdoptionRequest;
import io.lattice.proto.admin.StartAdoptionRequest;
import io.lattice.proto.admin.TenantBackup;
import io.lattice.proto.admin.TenantName;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthStatusRequest;
import io.lattice.proto.etcdserverpb.AuthenticateRequest;
import io.lattice.proto.etcdserverpb.DowngradeRequest;
import io.lattice.proto.etcdserverpb.HashKVRequest;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.store.BackupMark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// An etcd, and a tenant of a Lattice cluster that follows it.
record Trial(TestCluster etcd, TestCluster lattice, String tenant) {
    static final Duration LIMIT = Duration.ofMinutes(2);

    /// The tenant of a [#closedCluster], which is also the identity and the name of its client's certificate.
    static final String LISTED = "listed";

    /// Starts the closed cluster with TLS that a source with credentials needs. It has the tenant [#LISTED].
    static TestCluster closedCluster(Clusters clusters, String name, String sections, int nodes) {
        String tenant = tenant(LISTED) + "identities = [\"%s\"]\n".formatted(LISTED);
        TestCluster lattice =
                clusters.secure(
                        name, new LatticeKind(sections + LatticeKind.CLOSED + tenant), nodes);
        Objects.requireNonNull(lattice.tls()).issueWithoutUser(LISTED, LISTED);
        return lattice;
    }

    /// Returns a section with a source to which writes are relayed.
    static String source(String name, String endpoints) {
        return "[sources.%s]\nendpoints = [\"%s\"]\ncompare_interval = \"1s\"\nrelay_writes = true\n"
                .formatted(name, endpoints.replace(",", "\", \""));
    }

    /// Returns a section with a source that Lattice calls with the certificate `client`.
    static String secureSource(String name, TestCluster etcd) {
        TestCertificates tls = Objects.requireNonNull(etcd.tls());
        return source(name, etcd.endpoints())
                + "tls_ca_path = \"%s\"\ntls_chain_path = \"%s\"\ntls_key_path = \"%s\"\n"
                        .formatted(tls.ca(), tls.clientCertificate(), tls.clientKey());
    }

    /// Starts one node with an etcd as its source `prod`. More keys of that section, and other sections, may follow.
    static Trial prepare(
            Clusters clusters, String name, TestCluster etcd, String endpoints, String more) {
        return new Trial(
                etcd,
                clusters.plain(name, new LatticeKind(source("prod", endpoints) + more), 1),
                "default");
    }

    /// Waits until the members of a new etcd have agreed on their version.
    static void awaitClusterVersion(TestCluster etcd, String program) {
        if (program.equals("etcd-3.5")) {
            DowngradeRequest check = DowngradeRequest.newBuilder().setVersion("3.4").build();
            Await.until(
                    "the cluster has its version",
                    LIMIT,
                    () -> !etcd.client(0).maintenance(30).downgrade(check).getVersion().isEmpty());
        }
    }

    static String tenant(String name) {
        return "[tenants.tenant.%s]\n".formatted(name);
    }

    static String backup(Path folder) {
        return "[backup]\nto = \"%s\"\ninterval = \"1s\"\n".formatted(folder);
    }

    static PutRequest.Builder put(String key, int bytes) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFrom(randomBytes(bytes)));
    }

    private static byte[] randomBytes(int count) {
        byte[] bytes = new byte[count];
        ThreadLocalRandom.current().nextBytes(bytes);
        return bytes;
    }

    /// Waits until the next second has begun, and returns it.
    static Instant nextSecond() {
        Instant next = Instant.ofEpochSecond(Instant.now().getEpochSecond() + 1);
        Await.until("the next second", LIMIT, () -> Instant.now().isAfter(next));
        return next;
    }

    String etcdctl(String... arguments) {
        return new Etcdctl(etcd.endpoints(), etcd.tls()).run(arguments).orThrow().out();
    }

    /// Runs a command for the tenant.
    Command.Result run(String... arguments) {
        return runOnCluster(ObjectArrays.concat(arguments, "--tenant=" + tenant));
    }

    Command.Result runOnCluster(String... arguments) {
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(List.of(arguments));
        command.add("--endpoints=" + lattice.endpoints());
        if (lattice.tls() != null) {
            command.addAll(lattice.tls().clientOptions());
        }
        return Command.run(LIMIT, command);
    }

    AdminGrpc.AdminBlockingStub admin() {
        return AdminGrpc.newBlockingStub(lattice.client(lattice.awaitLeader()).channel())
                .withDeadlineAfter(30, TimeUnit.SECONDS);
    }

    /// Returns a channel to the tenant on one node.
    Channel copy(int node) {
        return tenant.equals(LISTED)
                ? lattice.client(node, LISTED).channel()
                : TenantChannels.of(lattice, node, tenant);
    }

    /// Returns what `adopt start` prints before it starts.
    String findings() {
        return String.join(
                "\n",
                admin().startAdoption(
                                StartAdoptionRequest.newBuilder()
                                        .setTenant(tenant)
                                        .setSource("prod")
                                        .setCheckOnly(true)
                                        .build())
                        .getFindingsList());
    }

    void start(String source) {
        var _ =
                admin().startAdoption(
                                StartAdoptionRequest.newBuilder()
                                        .setTenant(tenant)
                                        .setSource(source)
                                        .build());
    }

    AdoptionStatus status() {
        return admin().describeAdoption(
                        DescribeAdoptionRequest.newBuilder().setTenant(tenant).build());
    }

    AdoptionStatus await(String what, Predicate<AdoptionStatus> condition) {
        AdoptionStatus[] last = {AdoptionStatus.getDefaultInstance()};
        Await.until(
                what,
                LIMIT,
                () -> {
                    last[0] = status();
                    return condition.test(last[0]);
                },
                () -> last[0] + lattice.logTails());
        return last[0];
    }

    void awaitProblem(String words) {
        assertThat(await(words, status -> status.getProblem().contains(words)).getVerified())
                .isFalse();
    }

    /// Waits until the copy is verified at etcd's newest revision, and every node has etcd's hash.
    void awaitEqual() {
        NodeClient source = etcd.client(etcd.awaitLeader());
        long revision = source.linearizableProbe().getHeader().getRevision();
        await(
                "revision " + revision + " is verified",
                status ->
                        status.getVerified()
                                && status.getAdoption().getReport().getComparison().getRevision()
                                        >= revision);
        for (int node = 0; node < lattice.size(); node++) {
            // In these tests, an etcd with TLS also has users.
            var own =
                    MaintenanceGrpc.newBlockingStub(
                            etcd.tls() == null ? copy(node) : as("root", "secret", node));
            Await.until(
                    "node " + node + " has etcd's hash",
                    LIMIT,
                    () ->
                            own.hashKV(HashKVRequest.getDefaultInstance()).getHash()
                                    == source.hashKv(0).getHash(),
                    lattice::logTails);
        }
    }

    /// Returns a channel to the tenant on one node, with a new login.
    Channel as(String user, String password, int node) {
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token(user, password));
        return ClientInterceptors.intercept(
                copy(node), MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    String token(String user, String password) {
        return AuthGrpc.newBlockingStub(copy(lattice.awaitLeader()))
                .authenticate(
                        AuthenticateRequest.newBuilder()
                                .setName(user)
                                .setPassword(password)
                                .build())
                .getToken();
    }

    long leases() {
        return admin().getTenant(TenantName.newBuilder().setName(tenant).build()).getLeases();
    }

    /// Waits until the backup has the copy's newest revision and all that was requested.
    void awaitSaved(Predicate<BackupMark> condition) {
        Await.until(
                "the copy is backed up",
                LIMIT,
                () ->
                        admin()
                                .backupStatus(BackupStatusRequest.getDefaultInstance())
                                .getTenantsList()
                                .stream()
                                .anyMatch(found ->
                                        found.getTenant().equals(tenant)
                                                && found.getState() == TenantBackup.State.OK
                                                && found.getMark().getRevision()
                                                        == found.getRevision()
                                                && found.getMark().getServedRequests()
                                                        == found.getMark().getRequests()
                                                && condition.test(found.getMark())),
                lattice::logTails);
    }

    static List<String> commandLine(TestCluster cluster, int member) throws IOException {
        return Splitter.on('\0')
                .omitEmptyStrings()
                .splitToList(
                        Files.readString(
                                Path.of("/proc/" + cluster.process(member).pid() + "/cmdline")));
    }

    /// Puts a file in the place of the first node's folder for snapshots, and returns that file.
    Path blockSnapshots() throws IOException {
        Path scratch = lattice.node(0).directory().resolve("data/adoption.tmp");
        TestCluster.deleteTree(scratch);
        return Files.createFile(scratch);
    }

    /// Raises an etcd's Raft index above a given one, without changing its revision.
    static void passRaftIndex(NodeClient etcd, long index) {
        while (etcd.status().getRaftIndex() <= index) {
            var _ =
                    AuthGrpc.newBlockingStub(etcd.channel())
                            .authStatus(AuthStatusRequest.getDefaultInstance());
        }
    }

    void awaitLog(int node, String words) {
        Await.until(
                words,
                LIMIT,
                () -> lattice.process(node).sharedLogText().contains(words),
                lattice::logTails);
    }

    void awaitRelayedWrite(int node) {
        Await.until(
                "a write is relayed",
                LIMIT,
                () -> lattice.client(node).kv(30).put(put("k", 1).build()).hasHeader(),
                lattice::logTails);
    }

    /// Replaces the data of all of etcd's members by a snapshot. The cluster keeps its ID.
    void restoreEtcd(Path snapshot) throws IOException {
        restoreEtcd(snapshot, etcd);
    }

    /// Replaces the data of a cluster by a snapshot, and gives it the IDs of the followed etcd.
    void restoreEtcd(Path snapshot, TestCluster target, String... options) throws IOException {
        for (int member = 0; member < etcd.size(); member++) {
            List<String> running = commandLine(etcd, member);
            String etcdutl = running.getFirst().replaceFirst(".*/etcd", "etcdutl");
            List<String> restore =
                    new ArrayList<>(
                            List.of(
                                    Tools.pinned(etcdutl).toString(),
                                    "snapshot",
                                    "restore",
                                    snapshot.toString()));
            running.stream()
                    .filter(option ->
                            option.matches(
                                    "--(name|initial-cluster|initial-cluster-token|initial-advertise-peer-urls)=.*"))
                    .forEach(restore::add);
            Path data = target.node(member).directory().resolve("data");
            restore.add("--data-dir=" + data);
            restore.addAll(List.of(options));
            target.kill(member);
            TestCluster.deleteTree(data);
            var _ = Command.run(LIMIT, restore).orThrow();
        }
        target.startAll();
    }
}
