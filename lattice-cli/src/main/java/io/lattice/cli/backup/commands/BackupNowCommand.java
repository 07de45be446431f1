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
        description =
                "Back up all acknowledged writes at once, and wait until they can be restored.")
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
                            "--take-over: found a node of an older version for tenant %s; allowed upgraded nodes"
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
                        "the tenants %s are not backed up, because their data is missing or their groups do not respond. `lattice status` says what to do"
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
                            ? "it is empty here, whatever its backup holds"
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
                "lattice: a take-over stops the backup of any other cluster to %s, and restores then take this cluster's data%n",
                status.getTarget());
        err.flush();
        if (Confirmation.isAtTerminal()) {
            confirmation.require("Take the location over?");
        }
    }

    private List<String> tenants(BackupStatusResponse status) throws IOException {
        if (tenant != null) {
            return List.of(tenant);
        }
        if (status.getTarget().isEmpty()) {
            throw new IOException("continuous backup is off: the node has no backup.to");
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
            if (!mark.getConflict().isEmpty()) {
                spec.commandLine()
                        .getErr()
                        .printf(
                                "lattice: warning: tenant %s: %s%n",
                                found.getTenant(), mark.getConflict());
            }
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
