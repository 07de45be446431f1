package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.ProgressBar;
import io.lattice.proto.admin.MoveTenantRequest;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.manifest.TenantDocument;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Implements `lattice tenant move`.
@Command(
        name = "move",
        sortOptions = false,
        description = {
            "Move a tenant to another Raft group while it is in use.",
            "The move continues if you stop this command. Run it again to see the progress."
        })
final class TenantMoveCommand extends AdminCommand {
    @Parameters(paramLabel = "TENANT", description = "The tenant's name.")
    private String tenant = "";

    @Option(names = "--to", paramLabel = "GROUP", description = "The target group.")
    private @Nullable String target;

    @Option(names = "--cancel", description = "Cancel the tenant's move instead.")
    private boolean cancel;

    TenantMoveCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        if (cancel == (target != null)) {
            throw misused(
                    cancel
                            ? "--to and --cancel cannot be used together"
                            : "pass --to GROUP to move the tenant, or --cancel to cancel its move");
        }
        TenantStatus status =
                target == null
                        ? cluster.admin(admin -> admin.cancelMove(named(tenant)))
                        : move(cluster, tenant, target, err());
        say(
                status,
                "tenant %s %s in group %s"
                        .formatted(
                                tenant, cancel ? "stays" : "is", status.getDocument().getGroup()));
    }

    /// Moves a tenant, and shows the progress until it has arrived.
    ///
    /// @throws IOException if the move is refused, fails or is cancelled
    static TenantStatus move(EtcdClient cluster, String tenant, String target, PrintWriter err)
            throws IOException, InterruptedException {
        MoveTenantRequest request =
                MoveTenantRequest.newBuilder().setName(tenant).setTo(target).build();
        TenantStatus status = cluster.admin(admin -> admin.moveTenant(request));
        try (ProgressBar progress = new ProgressBar(err)) {
            while (status.getDocument().getMoveTo().equals(target)) {
                progress.begin("moving " + tenant + " to " + target, status.getStoredBytes());
                progress.advance(status.getCopiedBytes());
                Thread.sleep(POLL_PAUSE);
                status = cluster.admin(admin -> admin.getTenant(named(tenant)));
            }
        }
        TenantDocument document = status.getDocument();
        if (!document.getGroup().equals(target)) {
            throw new IOException(
                    "tenant %s was not moved to group %s, and is in group %s: %s"
                            .formatted(
                                    tenant,
                                    target,
                                    document.getGroup(),
                                    document.getMoveFailure().isEmpty()
                                            ? "someone else has moved it"
                                            : document.getMoveFailure()));
        }
        return status;
    }
}
