package io.lattice.cli.tenants;

import com.google.protobuf.Message;
import io.grpc.Status;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.cli.terminal.ClusterCommand;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.ClusterStatus;
import io.lattice.proto.admin.DescribeClusterRequest;
import io.lattice.proto.admin.TenantName;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.admin.UpdateTenantRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.function.Function;
import picocli.CommandLine.ExitCode;

/// A command that calls the `Admin` service.
abstract class AdminCommand extends ClusterCommand {
    /// The pause between two calls that wait for something.
    static final Duration POLL_PAUSE = Duration.ofMillis(100);

    private String awaited = "";

    AdminCommand(Map<String, String> environment) {
        super(environment);
    }

    /// Does the command's work.
    abstract void run(EtcdClient cluster) throws IOException, InterruptedException;

    @Override
    protected final int run() throws IOException, InterruptedException {
        try (EtcdClient cluster = new EtcdClient(address(null))) {
            run(cluster);
        }
        return ExitCode.OK;
    }

    /// Prints the result, as JSON or as one sentence.
    final void say(Message result, String sentence) {
        print(result, out -> out.println("lattice: " + sentence));
    }

    /// Says what the cluster is waiting for, and pauses. Returns false if it waits for nothing.
    final boolean waitsFor(String what) throws InterruptedException {
        if (what.isEmpty()) {
            return false;
        }
        if (!what.equals(awaited)) {
            awaited = what;
            err().println("lattice: waiting for " + what);
            err().flush();
        }
        Thread.sleep(POLL_PAUSE.multipliedBy(5));
        return true;
    }

    /// Makes a call, and returns `done` if its subject is not found. An earlier attempt, whose response was
    /// lost, may have removed it.
    static <T> T unlessGone(
            EtcdClient cluster, Function<AdminGrpc.AdminBlockingStub, T> call, T done)
            throws IOException, InterruptedException {
        try {
            return cluster.admin(call);
        } catch (EtcdException e) {
            if (e.hasCode(Status.Code.NOT_FOUND)) {
                return done;
            }
            throw e;
        }
    }

    static ClusterStatus describe(EtcdClient cluster) throws IOException, InterruptedException {
        return cluster.admin(
                admin -> admin.describeCluster(DescribeClusterRequest.getDefaultInstance()));
    }

    /// Suspends or resumes a tenant.
    static TenantStatus setActive(EtcdClient cluster, String tenant, boolean active)
            throws IOException, InterruptedException {
        UpdateTenantRequest.Builder request = UpdateTenantRequest.newBuilder().setName(tenant);
        request.getSettingsBuilder().setActive(active);
        return cluster.admin(admin -> admin.updateTenant(request.build()));
    }

    static TenantName named(String tenant) {
        return TenantName.newBuilder().setName(tenant).build();
    }
}
