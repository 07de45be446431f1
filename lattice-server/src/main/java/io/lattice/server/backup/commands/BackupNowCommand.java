package io.lattice.server.backup.commands;

import io.lattice.proto.admin.BackupStatusResponse;
import io.lattice.proto.admin.RequestBackupRequest;
import io.lattice.proto.admin.TenantBackup;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.terminal.ClusterConnection;
import io.lattice.server.time.Durations;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// Implements `lattice backup now`.
@Command(
        name = "now",
        sortOptions = false,
        description =
                "Back up all acknowledged writes at once, and wait until they can be restored.")
final class BackupNowCommand implements Callable<Integer> {

    private static final Duration POLL_PAUSE = Duration.ofMillis(100);
    private static final Duration START_TIME_MAX = Duration.ofMinutes(3);

    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--tenant",
            paramLabel = "NAME",
            description = "Only this tenant (default: all).")
    private @Nullable String tenant;

    @Option(
            names = "--base",
            description = "Write a base too, which is a snapshot of the whole tenant.")
    private boolean base;

    @Option(
            names = "--accept-change",
            description =
                    "Continue with a new base, although the backup's folder is gone or the keyring was removed, replaced or set back.")
    private boolean acceptChange;

    @Option(
            names = "--take-over",
            description =
                    "Make this cluster the owner of the location. Restores then take its data, and the backup of the former owner stops. Nothing is deleted.")
    private boolean takeOver;

    @Mixin private ClusterConnection connection = new ClusterConnection();

    BackupNowCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        try (ClusterBackups cluster = new ClusterBackups(connection.address(environment, null))) {
            Map<String, BackupMark> waiting = new TreeMap<>();
            for (String name : tenants(cluster.status())) {
                RequestBackupRequest.Builder request =
                        RequestBackupRequest.newBuilder()
                                .setTenant(name)
                                .setBase(base)
                                .setAcceptChange(acceptChange)
                                .setTakeOver(takeOver);
                BackupMark requested = cluster.request(request.build());
                if (takeOver && requested.getTakeOverRequest() != requested.getRequests()) {
                    throw new IOException(
                            "--take-over: found a node of an older version for tenant %s; allowed upgraded nodes"
                                    .formatted(name));
                }
                waiting.put(name, requested);
            }
            long began = System.nanoTime();
            while (!waiting.isEmpty()) {
                Thread.sleep(POLL_PAUSE);
                boolean late = System.nanoTime() - began > START_TIME_MAX.toNanos();
                for (TenantBackup found : cluster.status().getTenantsList()) {
                    BackupMark requested = waiting.get(found.getTenant());
                    if (requested != null && isDone(found, requested, late)) {
                        waiting.remove(found.getTenant());
                    }
                }
            }
        }
        return ExitCode.OK;
    }

    private List<String> tenants(BackupStatusResponse status) throws IOException {
        if (tenant != null) {
            return List.of(tenant);
        }
        if (status.getTarget().isEmpty()) {
            throw new IOException("continuous backup is off: the node has no backup.to");
        }
        if (status.getElsewhereCount() > 0) {
            throw new IOException(
                    "none of the endpoints hosts the tenants "
                            + String.join(", ", status.getElsewhereList()));
        }
        List<String> names = new ArrayList<>();
        for (TenantBackup found : status.getTenantsList()) {
            // This node's state may be behind, so even an empty tenant is requested.
            if (found.getState() != TenantBackup.State.ARRIVING) {
                names.add(found.getTenant());
            }
        }
        return names;
    }

    private boolean isDone(TenantBackup found, BackupMark requested, boolean late)
            throws IOException {
        BackupMark mark = found.getMark();
        String failure = BackupStatusCommand.failure(mark);
        if (mark.getServedRequests() >= requested.getRequests()
                && mark.getTimeline().isEmpty()
                && found.getState() == TenantBackup.State.EMPTY) {
            spec.commandLine()
                    .getOut()
                    .printf("lattice: tenant %s has never stored anything%n", found.getTenant());
            return true;
        }
        if (mark.getServedRequests() >= requested.getRequests()
                && found.getRestorable()
                && (!(base || acceptChange)
                        || mark.getBase().getSequence() >= mark.getRequestedBase())) {
            spec.commandLine()
                    .getOut()
                    .printf(
                            "lattice: tenant %s is backed up to revision %d%n",
                            found.getTenant(), mark.getRevision());
            return true;
        }
        if (mark.getFailedRequests() >= requested.getRequests() && !failure.isEmpty()) {
            throw new IOException("tenant " + found.getTenant() + ": " + failure);
        }
        // The leader changes the mark before each upload.
        if (late && mark.getVersion() <= requested.getVersion()) {
            throw new IOException(
                    "tenant %s: the leader has not begun within %s; check that every node has backup.to"
                            .formatted(found.getTenant(), Durations.format(START_TIME_MAX)));
        }
        return false;
    }
}
