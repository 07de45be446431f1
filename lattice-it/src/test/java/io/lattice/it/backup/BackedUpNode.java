package io.lattice.it.backup;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TenantChannels;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.BackupStatusRequest;
import io.lattice.proto.admin.TenantBackup;
import io.lattice.proto.etcdserverpb.CompactionRequest;
import io.lattice.proto.etcdserverpb.HashKVRequest;
import io.lattice.proto.etcdserverpb.HashKVResponse;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// A cluster under test, with the calls and commands that the backup tests share.
record BackedUpNode(TestCluster cluster) {

    static final Duration LIMIT = Duration.ofSeconds(90);

    /// Returns the sections that back up to a folder and define the tenants `acme` and `copy`.
    static String sections(Path folder, String moreBackupKeys) {
        return """
        [backup]
        to = "%s"
        interval = "1s"
        %s

        [tenants.tenant.acme]
        [tenants.tenant.copy]
        """
                .formatted(folder, moreBackupKeys);
    }

    /// Starts a cluster of one node with some sections of a configuration.
    static BackedUpNode start(Clusters clusters, String name, String sections) {
        return new BackedUpNode(clusters.plain(name, new LatticeKind(sections), 1));
    }

    /// Restores a backup into a data directory.
    static Command.Result restoreTo(Path data, Path folder, String... options) {
        List<String> command =
                commandLine("backup", "restore", "--from", folder, "--data-dir", data);
        command.addAll(List.of(options));
        return Command.run(LIMIT, command);
    }

    static List<String> commandLine(Object... arguments) {
        List<String> command = new ArrayList<>(Tools.lattice());
        Arrays.stream(arguments).map(Object::toString).forEach(command::add);
        return command;
    }

    static Command.Result lattice(Object... arguments) {
        return Command.run(LIMIT, commandLine(arguments));
    }

    List<String> connected(Object... arguments) {
        List<String> command = commandLine(arguments);
        command.add("--endpoints=" + cluster.endpoints());
        if (cluster.tls() != null) {
            command.addAll(cluster.tls().clientOptions());
        }
        return command;
    }

    Command.Result run(Object... arguments) {
        return Command.run(LIMIT, connected(arguments));
    }

    KVGrpc.KVBlockingStub kv(String tenant) {
        return KVGrpc.newBlockingStub(TenantChannels.of(cluster, 0, tenant))
                .withDeadlineAfter(30, TimeUnit.SECONDS);
    }

    long put(String tenant, String key, String value) {
        PutRequest.Builder put =
                PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setValue(ByteString.copyFromUtf8(value));
        return kv(tenant).put(put.build()).getHeader().getRevision();
    }

    void compact(String tenant, long revision) {
        var _ =
                kv(tenant)
                        .compact(
                                CompactionRequest.newBuilder()
                                        .setRevision(revision)
                                        .setPhysical(true)
                                        .build());
    }

    /// Returns the value of a key, or an empty string.
    String get(String tenant, String key) {
        RangeResponse found =
                kv(tenant)
                        .range(
                                RangeRequest.newBuilder()
                                        .setKey(ByteString.copyFromUtf8(key))
                                        .build());
        return found.getKvsCount() == 0 ? "" : found.getKvs(0).getValue().toStringUtf8();
    }

    /// Returns the revision, the compact revision and the hash of a tenant's history.
    List<Long> hash(String tenant) {
        HashKVResponse hash =
                MaintenanceGrpc.newBlockingStub(TenantChannels.of(cluster, 0, tenant))
                        .withDeadlineAfter(30, TimeUnit.SECONDS)
                        .hashKV(HashKVRequest.getDefaultInstance());
        return List.of(
                hash.getHeader().getRevision(), hash.getCompactRevision(), (long) hash.getHash());
    }

    TenantBackup status(String tenant) {
        return AdminGrpc.newBlockingStub(cluster.client(0).channel())
                .withDeadlineAfter(30, TimeUnit.SECONDS)
                .backupStatus(BackupStatusRequest.getDefaultInstance())
                .getTenantsList()
                .stream()
                .filter(found -> found.getTenant().equals(tenant))
                .findAny()
                .orElseThrow();
    }

    TenantBackup await(String tenant, String what, Predicate<TenantBackup> condition) {
        Await.until(what, LIMIT, () -> condition.test(status(tenant)), cluster::logTails);
        return status(tenant);
    }

    /// Waits until the tenant's newest revision can be restored.
    TenantBackup awaitSaved(String tenant) {
        return await(
                tenant,
                tenant + " is backed up",
                found ->
                        found.getState() == TenantBackup.State.OK
                                && found.getMark().getRevision() == found.getRevision());
    }

    /// Compacts a tenant, and waits until the backup has that too.
    void compactAndSave(String tenant, long revision) {
        compact(tenant, revision);
        await(
                tenant,
                "the compaction is saved",
                found -> found.getMark().getCompactRevision() == revision);
    }
}
