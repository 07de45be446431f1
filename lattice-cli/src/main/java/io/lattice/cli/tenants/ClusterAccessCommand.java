package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.admin.AccessStatus;
import io.lattice.proto.admin.DescribeAccessRequest;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;

/// Implements `lattice cluster access`.
@Command(
        name = "access",
        sortOptions = false,
        description =
                "Show whether the cluster is open or closed to unlisted certificates, who its administrators are, and which identities are revoked.")
final class ClusterAccessCommand extends AdminCommand {
    ClusterAccessCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        DescribeAccessRequest request = DescribeAccessRequest.newBuilder().setConfirm(true).build();
        AccessStatus access = cluster.admin(admin -> admin.describeAccess(request));
        AccessWarnings.ofUnconfirmed(access, err());
        print(
                access,
                out -> {
                    out.println(
                            "state:             "
                                    + access.getState().name().toLowerCase(Locale.ROOT));
                    out.println("administrators:    " + list(access.getAdministratorsList()));
                    out.println(
                            "admin.identities:  " + list(access.getConfiguredAdministratorsList()));
                    out.println("revoked:           " + list(access.getRevokedList()));
                    if (access.getReservedCount() > 0) {
                        out.println("reserved:          " + list(access.getReservedList()));
                    }
                });
    }

    private static String list(List<String> identities) {
        return identities.isEmpty() ? "-" : VisibleText.line(String.join(", ", identities));
    }
}
