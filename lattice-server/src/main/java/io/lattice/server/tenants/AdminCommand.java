package io.lattice.server.tenants;

import com.google.protobuf.Message;
import io.grpc.Status;
import io.lattice.gateway.wire.JsonText;
import io.lattice.proto.admin.ClusterStatus;
import io.lattice.proto.admin.DescribeClusterRequest;
import io.lattice.proto.admin.TenantName;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.admin.UpdateTenantRequest;
import io.lattice.server.client.EtcdClient;
import io.lattice.server.client.EtcdException;
import io.lattice.server.terminal.ClusterConnection;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// A command that calls the `Admin` service, and prints the result as text or as JSON.
abstract class AdminCommand implements Callable<Integer> {
    /// The pause between two calls that wait for something.
    static final Duration POLL_PAUSE = Duration.ofMillis(100);

    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(names = "--json", description = "Print the result as JSON.")
    private boolean json;

    @Mixin private ClusterConnection connection = new ClusterConnection();

    AdminCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    /// Does the command's work.
    abstract void run(EtcdClient cluster) throws IOException, InterruptedException;

    @Override
    public final Integer call() throws IOException, InterruptedException {
        try (EtcdClient cluster = new EtcdClient(connection.address(environment, null))) {
            run(cluster);
        } catch (EtcdException e) {
            if (e.hasCode(Status.Code.UNIMPLEMENTED)) {
                throw new IOException(
                        "found an etcd or an older Lattice at the endpoints; allowed a Lattice that has this command",
                        e);
            }
            throw e.isTransient() ? e : new IOException(e.reason(), e);
        }
        return ExitCode.OK;
    }

    /// Prints the result, as JSON or through `text`.
    final void print(Message result, Consumer<PrintWriter> text) {
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            out.println(JsonText.of(result));
        } else {
            text.accept(out);
        }
    }

    /// Prints the result, as JSON or as one sentence.
    final void say(Message result, String sentence) {
        print(result, out -> out.println("lattice: " + sentence));
    }

    final boolean printsJson() {
        return json;
    }

    final PrintWriter err() {
        return spec.commandLine().getErr();
    }

    final ParameterException misused(String text) {
        return new ParameterException(spec.commandLine(), text);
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
