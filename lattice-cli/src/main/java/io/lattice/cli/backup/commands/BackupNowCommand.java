package io.lattice.cli.backup.commands;

import com.google.common.base.Splitter;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.ClusterConnection;
import io.lattice.cli.terminal.Confirmation;
import io.lattice.proto.admin.BackupStatusResponse;
import io.lattice.proto.admin.RequestBackupRequest;
import io.lattice.proto.admin.TenantBackup;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.time.Durations;
import java.io.IOException;
import java.io.PrintWriter;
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
        description = "Back up all acknowledged writes now, and wait until they can be restored.")
final class BackupNowCommand implements Callable<Integer> {

    private static final Duration POLL_PAUSE = Duration.ofMillis(100);
    private static final Duration START_TIME_MAX = Duration.ofMinutes(3);
    private static final Duration ARRIVAL_TIME_MAX = Duration.ofSeconds(10);

    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--tenant",
            paramLabel = "NAME",
            description = "Only this tenant (default: all).")
    private @Nullable String tenant;

    @Option(
            names = "--base",
            description = "Also write a base, which is a full snapshot of the tenant.")
    private boolean base;

    @Option(
            names = "--accept-change",
            description =
                    "Continue the backup with a new full snapshot, although its folder is gone, or the keyring was removed or replaced by a different or older one.")
    private boolean acceptChange;

    @Option(
            names = "--take-over",
            description =
                    "Claim the backup location for this cluster. Restores then use this cluster's data, and the backups of the cluster that owned the location fail. Nothing is deleted.")
    private boolean takeOver;

    @Mixin private ClusterConnection connection = new ClusterConnection();

    @Mixin private Confirmation confirmation = new Confirmation();

    BackupNowCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        try (EtcdClient cluster = new EtcdClient(connection.address(environment, null))) {
            Map<String, BackupMark> waiting = new TreeMap<>();
            BackupStatusResponse status = awaitTenants(cluster);
            List<String> names = tenants(status);
            if (takeOver) {
                confirmTakeOver(status, names);
            }
            for (String name : names) {
                RequestBackupRequest.Builder request =
                        RequestBackupRequest.newBuilder()
                                .setTenant(name)
                                .setBase(base)
                                .setAcceptChange(acceptChange)
                                .setTakeOver(takeOver);
                BackupMark requested = cluster.admin(admin -> admin.requestBackup(request.build()));
                if (takeOver && requested.getTakeOverRequest() != requested.getRequests()) {
                    throw new IOException(
                            "--take-over is not possible for tenant %s, because a node runs an older version of Lattice. Upgrade all nodes, and run the command again."
                                    .formatted(name));
                }
                waiting.put(name, requested);
            }
            long began = System.nanoTime();
            while (!waiting.isEmpty()) {
                Thread.sleep(POLL_PAUSE);
                boolean late = System.nanoTime() - began > START_TIME_MAX.toNanos();
                for (TenantBackup found : cluster.backupStatus().getTenantsList()) {
                    BackupMark requested = waiting.get(found.getTenant());
                    if (requested != null && isDone(found, requested, late)) {
                        waiting.remove(found.getTenant());
                    }
                }
            }
            if (tenant == null && status.getElsewhereCount() > 0) {
                throw new IOException(
                        "the tenants %s were not backed up, because their data is missing or their Raft groups do not respond. Run `lattice status` to see what to do."
                                .formatted(String.join(", ", status.getElsewhereList())));
            }
        }
        return ExitCode.OK;
    }

    /// Returns the status. A restored group serves its tenants only a moment after its node is ready.
    private BackupStatusResponse awaitTenants(EtcdClient cluster)
            throws IOException, InterruptedException {
        long began = System.nanoTime();
        BackupStatusResponse status = cluster.backupStatus();
        while (tenant == null
                && status.getElsewhereCount() > 0
                && System.nanoTime() - began < ARRIVAL_TIME_MAX.toNanos()) {
            Thread.sleep(POLL_PAUSE);
            status = cluster.backupStatus();
        }
        return status;
    }

    /// Says whom a take-over displaces, which the leaders have recorded as the first sentence of their
    /// failures. It asks only at a terminal.
    private void confirmTakeOver(BackupStatusResponse status, List<String> names)
            throws IOException {
        Map<String, List<String>> obstacles = new TreeMap<>();
        for (TenantBackup found : status.getTenantsList()) {
            String problem =
                    found.getState() == TenantBackup.State.EMPTY
                            ? "it is empty in this cluster, so restores will give an empty tenant even if the backup has data for it"
                            : HostedTenant.problem(found.getMark());
            if (!problem.isEmpty() && names.contains(found.getTenant())) {
                obstacles
                        .computeIfAbsent(
                                Splitter.on(". ").splitToList(problem).getFirst(),
                                _ -> new ArrayList<>())
                        .add(found.getTenant());
            }
        }
        PrintWriter err = spec.commandLine().getErr();
        obstacles.forEach((text, tenants) ->
                err.printf("lattice: warning: tenant %s: %s%n", String.join(", ", tenants), text));
        err.printf(
                "lattice: --take-over claims %s for this cluster. Any other cluster can then no longer back up there, and restores use this cluster's data.%n",
                status.getTarget());
        err.flush();
        if (Confirmation.isAtTerminal()) {
            confirmation.require("Claim the backup location?");
        }
    }

    private List<String> tenants(BackupStatusResponse status) throws IOException {
        if (tenant != null) {
            return List.of(tenant);
        }
        if (status.getTarget().isEmpty()) {
            throw new IOException(
                    "continuous backup is off, because backup.to is not set on this node. To turn it on, set backup.to on every node and restart the nodes.");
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
                    .printf(
                            "lattice: tenant %s has never stored anything, so there is nothing to back up%n",
                            found.getTenant());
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
            String problem =
                    mark.getConflict().isEmpty() ? mark.getPruneFailure() : mark.getConflict();
            if (!problem.isEmpty()) {
                spec.commandLine()
                        .getErr()
                        .printf("lattice: warning: tenant %s: %s%n", found.getTenant(), problem);
            }
            return true;
        }
        if (mark.getFailedRequests() >= requested.getRequests() && !failure.isEmpty()) {
            throw new IOException("tenant " + found.getTenant() + ": " + failure);
        }
        // The leader changes the mark before each upload.
        if (late && mark.getVersion() <= requested.getVersion()) {
            throw new IOException(
                    "tenant %s: the leader has not started the backup within %s. Check that backup.to is set on every node."
                            .formatted(found.getTenant(), Durations.format(START_TIME_MAX)));
        }
        return false;
    }
}
