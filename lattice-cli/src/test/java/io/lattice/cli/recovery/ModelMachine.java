package io.lattice.cli.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.common.collect.Iterables;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.lattice.cli.backup.commands.BackupCommands;
import io.lattice.cli.backup.restore.Archive;
import io.lattice.cli.backup.restore.SavedCluster;
import io.lattice.cli.tenants.TenantCommands;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.DescribeImportRequest;
import io.lattice.proto.admin.ImportRequest;
import io.lattice.proto.admin.ImportState;
import io.lattice.proto.admin.TenantName;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.server.backup.objects.S3Options;
import io.lattice.server.config.ConfigLoader;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.simulation.ManualClock;
import io.lattice.server.simulation.SimulatedNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/// The machine on which the model runs one [SimulatedNode] at a time, and the real commands against that node.
final class ModelMachine implements AutoCloseable {
    final Path data;
    final Path backup;

    private final Path root;
    private final LatticeConfig config;
    private final Server port;
    private final CommandLine commands = new CommandLine(CommandSpec.create());
    private volatile @Nullable SimulatedNode node;
    private @Nullable Image mounted = Image.EMPTY;

    record Result(boolean succeeded, String text) {}

    ModelMachine(Path root) throws Exception {
        this.root = root;
        this.data = root.resolve("data");
        this.backup = Files.createDirectories(root.resolve("backup"));
        this.config =
                ConfigLoader.load(
                        """
                        [cluster]
                        node_id = "n1"
                        [listeners.grpc]
                        bind = "127.0.0.1:2379"
                        insecure = true
                        [paths]
                        data_dir = "data"
                        wal_dir = "wal"
                        [backup]
                        to = "backup"
                        """,
                        "model",
                        root,
                        Map.of(),
                        Map.of());
        this.port =
                NettyServerBuilder.forAddress(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .addService(new Imports())
                        .build()
                        .start();
        Map<String, String> environment =
                Map.of(
                        "TMPDIR",
                        root.toString(),
                        "ETCDCTL_ENDPOINTS",
                        "127.0.0.1:" + port.getPort());
        Iterables.concat(BackupCommands.all(environment), TenantCommands.all(environment))
                .forEach(command -> commands.addSubcommand(command.parser(List.of())));
    }

    SimulatedNode start(String life, ManualClock clock) throws IOException {
        node = new SimulatedNode(config, life, clock);
        return node;
    }

    void mount(Image saved) throws IOException {
        if (!saved.equals(mounted)) {
            saved.putInto(backup);
            mounted = saved;
        }
    }

    /// Makes the next mount replace whatever a failed step has left in the backup.
    void forgetMount() {
        mounted = null;
    }

    /// Returns the backup after it may have changed.
    Image saved() throws IOException {
        mounted = Image.of(backup);
        return mounted;
    }

    List<SavedCluster> readBackup() throws IOException {
        try (Archive archive =
                new Archive(
                        config.backup().to(),
                        config.backup().to().open(S3Options.NONE, Map.of()),
                        root)) {
            return SavedCluster.allIn(archive);
        }
    }

    Result run(String line) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        int status =
                commands.setOut(out)
                        .setErr(out)
                        .setExecutionExceptionHandler((failure, _, _) -> {
                            assertThat(failure).isInstanceOf(IOException.class);
                            out.println(failure.getMessage());
                            return 1;
                        })
                        .execute(
                                Splitter.on(' ')
                                        .splitToStream(line)
                                        .skip(1)
                                        .toArray(String[]::new));
        return new Result(status == 0, text.toString());
    }

    @Override
    public void close() {
        port.shutdownNow();
    }

    /// Passes the calls of an import on as `AdminService` does.
    private final class Imports extends AdminGrpc.AdminImplBase {
        @Override
        public void describeImport(
                DescribeImportRequest request, StreamObserver<ImportState> observer) {
            Blocking.serve(
                    observer,
                    () ->
                            isMissing(request.getTenant())
                                    ? ImportState.newBuilder().setEmpty(true).build()
                                    : node.call(
                                            "g1",
                                            GroupsGrpc.getDescribeImportMethod(),
                                            request,
                                            SimulatedNode.TIMEOUT));
        }

        @Override
        public void importHistory(ImportRequest request, StreamObserver<ImportState> observer) {
            Blocking.serve(
                    observer,
                    () -> {
                        if (request.getStep().hasArrive() && isMissing(request.getTenant())) {
                            node.creation.beginImport(
                                    request.getTenant(), request.getStep().getArrive());
                        }
                        return node.call(
                                "g1",
                                GroupsGrpc.getImportHistoryMethod(),
                                request,
                                SimulatedNode.TIMEOUT);
                    });
        }

        @Override
        public void getTenant(TenantName request, StreamObserver<TenantStatus> observer) {
            Blocking.serve(observer, () -> node.listing.show(request.getName()));
        }

        private boolean isMissing(String name) throws InterruptedException {
            return node.creation.isMissing(node.tenants.get().named(name));
        }
    }
}
