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
            "Take back `lattice cluster close`.",
            "Revoked identities stay revoked. The default tenant lists the former administrators."
        })
final class ClusterOpenCommand extends AdminCommand {

    @Mixin private Confirmation confirmation = new Confirmation();

    ClusterOpenCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        confirmation.require(
                "Every certificate that was never listed can then administer the cluster and reach its tenants. Open it?");
        AccessStatus access =
                cluster.admin(admin -> admin.openCluster(OpenClusterRequest.getDefaultInstance()));
        if (access.getState() == AccessStatus.State.CLOSED) {
            throw new IOException(
                    "the closing is taken back, but this node still refuses unlisted certificates: check that its tenants.default_tenant_open is true");
        }
        say(
                access,
                "the cluster is open. The default tenant lists its former administrators, so keep them in `lattice tenant set default --identity`");
    }
}
