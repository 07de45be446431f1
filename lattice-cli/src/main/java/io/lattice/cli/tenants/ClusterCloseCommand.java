package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.Confirmation;
import io.lattice.proto.admin.AccessStatus;
import io.lattice.proto.admin.CloseClusterRequest;
import io.lattice.proto.admin.ConnectedClients;
import io.lattice.proto.admin.DescribeAccessRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Implements `lattice cluster close`.
@Command(
        name = "close",
        sortOptions = false,
        description = {
            "Set the administrators, and refuse client certificates that belong to no tenant or administrator.",
            "Clients of the default tenant must then be listed with `lattice tenant set default --identity`.",
            "Run it again to replace the administrators."
        })
final class ClusterCloseCommand extends AdminCommand {
    @Option(
            names = "--admin",
            paramLabel = "IDENTITY",
            split = ",",
            required = true,
            description =
                    "The common name or subject alternative name of an administrator's certificate. Your own certificate must be among them.")
    private List<String> administrators = new ArrayList<>();

    @Mixin private Confirmation confirmation = new Confirmation();

    ClusterCloseCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        CloseClusterRequest request =
                CloseClusterRequest.newBuilder().addAllAdministrators(administrators).build();
        DescribeAccessRequest plan =
                DescribeAccessRequest.newBuilder()
                        .addAllPlannedAdministrators(administrators)
                        .build();
        AccessStatus before = cluster.admin(admin -> admin.describeAccess(plan));
        if (before.getState() == AccessStatus.State.OPEN) {
            confirm(before.getCutOff());
        }
        AccessStatus access = cluster.admin(admin -> admin.closeCluster(request));
        for (String former : before.getAdministratorsList()) {
            if (!access.getAdministratorsList().contains(former)) {
                err().printf(
                                "lattice: warning: the former administrator %s %s%n",
                                former,
                                access.getConfiguredAdministratorsList().contains(former)
                                        ? "is still an administrator, because admin.identities in the configuration lists it"
                                        : access.getRevokedList().contains(former)
                                                ? "is revoked, so its certificate is now refused"
                                                : "can still connect as a client of a tenant");
            }
        }
        AccessWarnings.ofUnconfirmed(access, err());
        say(
                access,
                "the cluster is closed, and its administrators are "
                        + String.join(", ", access.getAdministratorsList()));
    }

    private void confirm(ConnectedClients cutOff) throws IOException {
        for (String name : cutOff.getNamesList()) {
            err().println(
                            "lattice: warning: closing the cluster will cut off the connected client "
                                    + name);
        }
        for (String node : cutOff.getSilentNodesList()) {
            err().printf(
                            "lattice: warning: node %s did not report its connected clients, so closing the cluster may cut off more clients than are listed here. The cluster is not closed yet.%n",
                            node);
        }
        err().println(
                        "lattice: warning: closing the cluster locks out the default tenant's clients, unless you list their certificates with `lattice tenant set default --identity`. To undo it, run `lattice cluster open`.");
        err().flush();
        if (Confirmation.isAtTerminal()) {
            confirmation.require("Close the cluster?");
        }
    }
}
