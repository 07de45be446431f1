package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.proto.admin.AccessStatus;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.DescribeAccessRequest;
import java.io.PrintWriter;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Prints the warnings about access that follow a change. The change is made by then, so a failure to
/// get them does not fail the command.
final class AccessWarnings {
    private static final long TIMEOUT_SECONDS = 10;

    private AccessWarnings() {}

    /// Warns if certificates that nobody lists have rights.
    static void ofOpenCluster(EtcdClient cluster, PrintWriter err) {
        describe(cluster, false, err)
                .filter(access -> access.getState() == AccessStatus.State.OPEN)
                .ifPresent(_ ->
                        err.println(
                                "lattice: warning: the cluster is open, so certificates that were never listed can still use the default tenant. To refuse them, run `lattice cluster close --admin IDENTITY`."));
    }

    /// Warns of the nodes that may not know of the change.
    static void ofUnconfirmed(EtcdClient cluster, PrintWriter err) {
        describe(cluster, true, err).ifPresent(access -> ofUnconfirmed(access, err));
    }

    static void ofUnconfirmed(AccessStatus access, PrintWriter err) {
        for (String node : access.getUnconfirmedNodesList()) {
            err.printf(
                    "lattice: warning: node %s has not confirmed the latest change. If it is unreachable or runs an older version, it may accept clients that the other nodes refuse. Run `lattice cluster access` to check it again.%n",
                    node);
        }
    }

    private static Optional<AccessStatus> describe(
            EtcdClient cluster, boolean confirm, PrintWriter err) {
        DescribeAccessRequest request =
                DescribeAccessRequest.newBuilder().setConfirm(confirm).build();
        try {
            return Optional.of(
                    cluster.once(channel ->
                            AdminGrpc.newBlockingStub(channel)
                                    .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                                    .describeAccess(request)));
        } catch (EtcdException e) {
            err.println(
                    "lattice: warning: the change was made, but the cluster's access rules could not be checked afterwards. Run `lattice cluster access` to check them. Cause: "
                            + e.getMessage());
            return Optional.empty();
        }
    }
}
