package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.Confirmation;
import io.lattice.gateway.audit.Sentences;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.admin.CancelAdoptionRequest;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Implements `lattice adopt cancel`.
@Command(
        name = "cancel",
        sortOptions = false,
        description = {
            "Stop replicating from etcd, and delete the tenant's copy of its data.",
            "etcd is not changed. If the copy is backed up, the backup receives the last changes and is kept."
        })
final class AdoptCancelCommand extends AdminCommand {
    static final String CLOSED =
            "The tenant refuses clients until you run `lattice adopt start` again, restore a backup into it, or open it empty with `lattice adopt finish`.";

    @Mixin private AdoptingTenant tenant = new AdoptingTenant();

    @Option(
            names = "--force",
            description =
                    "Delete the copy even if clients use it, its backup lacks changes, or etcd may be fenced.")
    private boolean force;

    @Mixin private Confirmation confirmation = new Confirmation();

    AdoptCancelCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        AdoptionStatus status = tenant.describe(cluster);
        if (!status.hasAdoption()) {
            say(
                    status,
                    "tenant %s is not replicating from an etcd cluster, so nothing was changed"
                            .formatted(status.getTenant()));
            return;
        }
        // The cluster refuses to delete a tenant that has switched, and says so.
        if (status.getState() != AdoptionStatus.State.CANCELLING
                && status.getState() != AdoptionStatus.State.SWITCHED) {
            confirmation.require(question(status));
        }
        CancelAdoptionRequest request =
                CancelAdoptionRequest.newBuilder()
                        .setTenant(status.getTenant())
                        .setId(status.getAdoption().getId())
                        .setForce(force)
                        .build();
        do {
            status = cluster.admin(admin -> admin.cancelAdoption(request));
        } while (waitsFor(
                status.getState() == AdoptionStatus.State.CANCELLING
                        ? "the copy to be deleted"
                        : ""));
        say(
                status,
                "the copy in tenant %s is deleted".formatted(status.getTenant())
                        + (status.getClosed() ? ". " + CLOSED : ""));
    }

    private static String question(AdoptionStatus status) {
        String warning =
                status.getProblem().isEmpty()
                        ? ""
                        : "The copy may have data that etcd has lost (%s). "
                                .formatted(Sentences.clause(status.getProblem()));
        return "%sDelete the copy of %s in tenant %s, at revision %d?"
                .formatted(
                        warning,
                        status.getAdoption().getSource(),
                        status.getTenant(),
                        status.getRevision());
    }
}
