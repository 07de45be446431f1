package io.lattice.cli.inspect.commands;

import io.lattice.cli.client.EtcdException;
import io.lattice.cli.inspect.NodeCalls;
import io.lattice.cli.inspect.Nodes;
import io.lattice.cli.support.SupportBundle;
import io.lattice.cli.terminal.Table;
import io.lattice.gateway.audit.Sentences;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.console.BundleResult;
import io.lattice.server.config.ConfigException;
import io.lattice.server.config.ConfigLoader;
import io.lattice.server.etcdflags.DataFolder;
import io.lattice.server.record.RecordFolder;
import io.lattice.server.time.Moments;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/// Implements `lattice support-bundle`.
@Command(
        name = "support-bundle",
        sortOptions = false,
        description = {
            "Write an archive for a bug report, from all nodes that respond.",
            "It has their versions, configurations, status, records, metrics, recent warnings and threads, but no values and no secrets. It needs no leader, except to log in with a password."
        })
final class SupportBundleCommand extends InspectCommand {
    @Option(
            names = {"-o", "--output"},
            paramLabel = "FILE",
            description = "The ZIP file to create (default: lattice-support-TIME.zip).")
    private @Nullable Path output;

    @Option(
            names = "--hide-keys",
            description = "Leave out the names of keys, and all text that the log quotes.")
    private boolean hidesKeys;

    @Option(
            names = "--since",
            paramLabel = "TIME",
            description =
                    "Include the records only since a duration such as 24h, or since a time (default: all of them).")
    private @Nullable String since;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description =
                    "Read the files of the node with this configuration file, which may be stopped, and call no endpoint.")
    private @Nullable Path config;

    @Option(
            names = "--data-dir",
            paramLabel = "DIR",
            description =
                    "The same, for a node's paths.data_dir or for the --data-dir of bin/etcd.")
    private @Nullable Path dataDirectory;

    SupportBundleCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    protected int run() throws IOException {
        Path file =
                output != null
                        ? output
                        : Path.of(
                                "lattice-support-%s.zip"
                                        .formatted(
                                                Moments.format(Instant.now().getEpochSecond())
                                                        .replaceAll("[-:]", "")));
        if (FileTrees.exists(file)) {
            throw misused("%s exists already. Name a new file with --output".formatted(file));
        }
        SupportBundle bundle =
                new SupportBundle(
                        file, since == null ? 0 : secondSince("--since", since), hidesKeys);
        Path directory = directory();
        BundleResult result = directory == null ? ofCluster(bundle) : bundle.ofDirectory(directory);
        String size = Table.bytes(Files.size(file));
        print(
                result,
                out -> {
                    out.printf(
                            "Wrote %s (%s), from %s.%n",
                            file, size, String.join(", ", result.getNodesList()));
                    result.getMissingList()
                            .forEach(missing ->
                                    out.println("Not included: " + VisibleText.line(missing)));
                    out.printf(
                            "It holds no values and no secrets, but names hosts, tenants, clients and users%s.%n",
                            hidesKeys ? "" : ", and keys unless you pass --hide-keys");
                });
        return ExitCode.OK;
    }

    private BundleResult ofCluster(SupportBundle bundle) throws IOException {
        try (Nodes nodes = Nodes.ofAnyCluster(address())) {
            return bundle.ofCluster(nodes, reach(nodes));
        }
    }

    private static NodeCalls reach(Nodes nodes) throws IOException {
        try {
            return new NodeCalls(nodes);
        } catch (EtcdException refused) {
            throw refused;
        } catch (IOException silent) {
            throw new IOException(
                    Sentences.join(
                            silent.getMessage(),
                            "Check --endpoints. For a node that does not serve, run this command on its machine with --config or --data-dir."),
                    silent);
        }
    }

    /// Returns the data directory to read, or null to call the cluster.
    private @Nullable Path directory() throws IOException {
        if (config != null && dataDirectory != null) {
            throw misused("--config and --data-dir cannot be used together");
        }
        if (config != null) {
            try {
                return ConfigLoader.load(config, environment(), Map.of()).paths().dataDir();
            } catch (ConfigException e) {
                throw new ParameterException(
                        spec().commandLine(),
                        Sentences.join(e.getMessage(), "You can pass --data-dir instead."),
                        e);
            }
        }
        if (dataDirectory == null || FileTrees.exists(new RecordFolder(dataDirectory).path())) {
            return dataDirectory;
        }
        Path ofEtcd = DataFolder.store(dataDirectory);
        return FileTrees.exists(ofEtcd) ? ofEtcd : dataDirectory;
    }
}
