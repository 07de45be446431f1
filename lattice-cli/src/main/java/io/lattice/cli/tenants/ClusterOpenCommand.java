package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.Confirmation;
import io.lattice.proto.admin.AccessStatus;
import io.lattice.proto.admin.OpenClusterRequest;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// Implements `lattice cluster open`.
@Command(
        name = "open",
        sortOptions = false,
        description = {
            "Undo `lattice cluster close`, and accept unlisted client certificates again.",
            "It is refused while a tenant other than the default tenant has identities or server names.",
            "Revoked identities stay revoked. The former administrators become identities of the default tenant."
        })
final class ClusterOpenCommand extends AdminCommand {

    @Mixin private Confirmation confirmation = new Confirmation();

    ClusterOpenCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        confirmation.require(
                "Any trusted client certificate that was never assigned to a tenant will be able to use the default tenant and administer the cluster. Open the cluster?");
        AccessStatus access =
                cluster.admin(admin -> admin.openCluster(OpenClusterRequest.getDefaultInstance()));
        if (access.getState() == AccessStatus.State.CLOSED) {
            throw new IOException(
                    "`lattice cluster close` was undone, but the node that answered still refuses unlisted certificates. Check that tenants.default_tenant_open is true in its configuration.");
        }
        say(
                access,
                "the cluster is open. The former administrators are now identities of the default tenant. Include them whenever you run `lattice tenant set default --identity`, which revokes the identities that you leave out.");
    }
}
