package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.gateway.audit.Sentences;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.admin.SwitchAdoptionRequest;
import io.lattice.proto.store.SwitchAttempt;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Implements `lattice adopt switch`.
@Command(
        name = "switch",
        sortOptions = false,
        description = {
            "Switch clients over from etcd to the tenant's copy, and fence etcd so that it refuses writes.",
            "All clients must already use Lattice's endpoints. Their writes pause briefly.",
            "If the switch fails, etcd keeps serving as before."
        })
final class AdoptSwitchCommand extends AdminCommand {
    @Mixin private AdoptingTenant tenant = new AdoptingTenant();

    @Option(
            names = "--force",
            description =
                    "Switch even if some clients still connect to etcd directly, or if that cannot be checked.")
    private boolean force;

    AdoptSwitchCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        SwitchAdoptionRequest request =
                SwitchAdoptionRequest.newBuilder()
                        .setTenant(tenant.name())
                        .setFence(new SecureRandom().nextLong(1, Long.MAX_VALUE))
                        .setForce(force)
                        .build();
        AdoptionStatus status = cluster.admin(admin -> admin.switchAdoption(request));
        while (status.getState() == AdoptionStatus.State.SWITCHING) {
            Thread.sleep(POLL_PAUSE);
            status = describe(cluster, status);
        }

        SwitchAttempt attempt = status.getAdoption().getAttempt();
        if (status.getState() != AdoptionStatus.State.SWITCHED) {
            throw new IOException(
                    "the switch was aborted, and etcd still has the data. Switch again when `lattice adopt status --tenant NAME` says that a switch is safe. Cause: "
                            + (attempt.getFailure().isEmpty()
                                    ? status.getProblem()
                                    : attempt.getFailure()));
        }
        say(
                status,
                "tenant %1$s is serving clients from revision %2$d on, and etcd is fenced against writes. Run `lattice adopt finish --tenant %1$s` before you stop etcd."
                        .formatted(status.getTenant(), attempt.getRevision()));
    }

    private AdoptionStatus describe(EtcdClient cluster, AdoptionStatus last)
            throws IOException, InterruptedException {
        try {
            return tenant.describe(cluster);
        } catch (IOException e) {
            throw new IOException(
                    "the result of the switch is unknown: %s. Once the cluster responds, run `lattice adopt status --tenant %s` to see it."
                            .formatted(
                                    Sentences.clause(String.valueOf(e.getMessage())),
                                    last.getTenant()),
                    e);
        }
    }
}
