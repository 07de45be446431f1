package io.lattice.server.cli;

import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.cli.terminal.ClusterConnection;
import io.lattice.proto.etcdserverpb.AuthEnableRequest;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthStatusRequest;
import io.lattice.proto.etcdserverpb.AuthUserAddRequest;
import io.lattice.proto.etcdserverpb.AuthUserDeleteRequest;
import io.lattice.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.lattice.statemachine.txn.Refusal;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// Implements `lattice enable-auth`, the startup probe of the Helm chart's members. Several members
/// may run it at once, and it may be ended and run again at any time.
@Command(
        name = "enable-auth",
        sortOptions = false,
        description = {
            "Enable authentication, and create the user root with the password in ETCDCTL_PASSWORD.",
            "An existing user root is replaced. If authentication is already enabled, nothing is changed."
        })
final class EnableAuthCommand implements Callable<Integer> {
    private static final String ROOT = "root";
    private static final long CALL_SECONDS = 10;
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long PAUSE_MS = 250;

    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Mixin private ClusterConnection connection = new ClusterConnection();

    EnableAuthCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        // The command does not log in, so that a changed password keeps no member from starting.
        Map<String, String> anonymous = new HashMap<>(environment);
        anonymous.remove("ETCDCTL_USER");
        String password = anonymous.remove("ETCDCTL_PASSWORD");
        if (password == null || password.isEmpty()) {
            throw new ParameterException(
                    spec.commandLine(),
                    "the environment variable ETCDCTL_PASSWORD is empty or not set. Set it to the password that the user root should get.");
        }

        ClusterAddress address = connection.address(anonymous, null);
        try (EtcdClient cluster = new EtcdClient(address)) {
            cluster.requireOneCluster();
            ensureEnabled(cluster, address.endpoints().size(), password);
        }
        spec.commandLine().getOut().println("lattice: authentication is on");
        return Main.DONE;
    }

    private static void ensureEnabled(EtcdClient cluster, int endpoints, String password)
            throws EtcdException, InterruptedException {
        long began = System.nanoTime();
        for (int attempts = 1; ; attempts++) {
            try {
                if (!isEnabled(cluster)) {
                    enable(cluster, password);
                }
                return;
            } catch (EtcdException e) {
                // Another member may take the same steps, so any of them may be refused once.
                boolean hopeless =
                        attempts >= endpoints && e.isLastingMistake() && !e.is(Refusal.USER_EMPTY);
                if (hopeless || System.nanoTime() - began >= PATIENCE_NANOS) {
                    throw e;
                }
            }
            cluster.leave();
            TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
        }
    }

    private static boolean isEnabled(EtcdClient cluster) throws EtcdException {
        try {
            return send(cluster, auth -> auth.authStatus(AuthStatusRequest.getDefaultInstance()))
                    .getEnabled();
        } catch (EtcdException e) {
            // Only a cluster with authentication refuses a caller in these ways.
            if (e.is(Refusal.USER_EMPTY)
                    || e.is(Refusal.USER_NOT_FOUND)
                    || e.is(Refusal.PERMISSION_DENIED)) {
                return true;
            }
            throw e;
        }
    }

    private static void enable(EtcdClient cluster, String password) throws EtcdException {
        AuthUserAddRequest user =
                AuthUserAddRequest.newBuilder().setName(ROOT).setPassword(password).build();
        try {
            var _ = send(cluster, auth -> auth.userAdd(user));
        } catch (EtcdException e) {
            if (!e.is(Refusal.USER_EXISTS)) {
                throw e;
            }
            // A user that was added without a password can never be given one.
            var _ =
                    send(
                            cluster,
                            auth ->
                                    auth.userDelete(
                                            AuthUserDeleteRequest.newBuilder()
                                                    .setName(ROOT)
                                                    .build()));
            var _ = send(cluster, auth -> auth.userAdd(user));
        }
        AuthUserGrantRoleRequest grant =
                AuthUserGrantRoleRequest.newBuilder().setUser(ROOT).setRole(ROOT).build();
        var _ = send(cluster, auth -> auth.userGrantRole(grant));
        var _ = send(cluster, auth -> auth.authEnable(AuthEnableRequest.getDefaultInstance()));
    }

    private static <T> T send(EtcdClient cluster, Function<AuthGrpc.AuthBlockingStub, T> request)
            throws EtcdException {
        return cluster.once(channel ->
                request.apply(
                        AuthGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)));
    }
}
