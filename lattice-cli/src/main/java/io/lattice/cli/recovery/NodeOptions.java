package io.lattice.cli.recovery;

import com.google.common.collect.Lists;
import io.lattice.cli.backup.commands.BackupSource;
import io.lattice.cli.terminal.ShellText;
import io.lattice.gateway.wire.HostPort;
import io.lattice.server.config.BackupConfig;
import io.lattice.server.config.ConfigException;
import io.lattice.server.config.ConfigLoader;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.etcdflags.EtcdCommandLine;
import io.lattice.server.etcdflags.OptionException;
import io.lattice.server.node.JoinSettings;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// The options that name a node: its configuration file, or else the options with which it runs as `bin/etcd`.
final class NodeOptions {
    private static final DateTimeFormatter STAMP =
            DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--config", paramLabel = "FILE", description = "The node's configuration file.")
    private @Nullable Path file;

    @Option(
            names = "--members",
            paramLabel = "ID=HOST:PORT",
            split = ",",
            description =
                    "All members of the first group after the recovery, with their Raft addresses (default: those that the nodes' data names).")
    private List<String> members = new ArrayList<>();

    @Parameters(
            paramLabel = "ETCD_OPTION",
            description =
                    "Instead of --config, and after --: the options with which bin/etcd runs. Variables such as ETCD_NAME count too.")
    private List<String> etcdOptions = new ArrayList<>();

    /// Reads the configuration.
    ///
    /// @param scratch the directory for the files that `bin/etcd` would create, or null to create them
    LatticeConfig load(Map<String, String> environment, @Nullable Path scratch) {
        boolean etcd =
                !etcdOptions.isEmpty()
                        || (file == null
                                && Stream.of("ETCD_DATA_DIR", "ETCD_CONFIG_FILE")
                                        .anyMatch(environment::containsKey));
        if (etcd == (file != null)) {
            throw misused(
                    "%s. Pass either --config FILE, or etcd's options after --."
                            .formatted(etcd ? "the node is specified twice" : "no node was given"));
        }
        try {
            if (file != null) {
                return ConfigLoader.load(file, environment, Map.of());
            }
            if (EtcdCommandLine.read(
                                    etcdOptions, environment, Path.of("").toAbsolutePath(), scratch)
                            instanceof EtcdCommandLine.Start start
                    && start.etcd().isEmpty()) {
                return start.config();
            }
        } catch (ConfigException | OptionException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage(), e);
        }
        throw misused(
                "these options do not start a member, or their --data-dir still holds etcd's own files. Pass the options of a member that has already run as Lattice.");
    }

    /// Returns the Raft addresses of `--members`, by node id. They may be URLs, as in `--initial-cluster`.
    SortedMap<String, String> members(LatticeConfig config) {
        SortedMap<String, String> addresses = new TreeMap<>();
        for (String member : members) {
            String[] parts = member.strip().split("=(https?://)?", 2);
            HostPort address = parts.length < 2 ? null : HostPort.parse(parts[1]);
            boolean valid = address != null && ConfigLoader.allows("cluster.node_id", parts[0]);
            String text = String.valueOf(address);
            if (!valid || addresses.containsValue(text) || addresses.put(parts[0], text) != null) {
                throw misused(
                        "invalid value \""
                                + member
                                + "\" for --members: expected ID=HOST:PORT, with each id and each address once");
            }
        }
        LatticeConfig.Cluster cluster = config.cluster();
        String own = cluster.raftAddress().toString();
        if (!members.isEmpty() && (cluster.peers().isEmpty() || !cluster.join().isEmpty())) {
            throw misused("--members cannot be used with cluster.join or a control plane");
        }
        if (!members.isEmpty() && !own.equals(addresses.get(cluster.nodeId()))) {
            throw misused("--members must list this node as " + cluster.nodeId() + "=" + own);
        }
        return addresses;
    }

    ParameterException misused(String text) {
        return new ParameterException(spec.commandLine(), text);
    }

    /// Returns the writer of the nodes' commands.
    ///
    /// @param backup the backup that a running node has named, or else that of `config`
    NodeCommands commands(LatticeConfig config, BackupConfig backup) throws IOException {
        String node =
                file != null
                        ? "--config " + ShellText.quote(file.toAbsolutePath().normalize())
                        : "-- " + String.join(" ", Lists.transform(etcdOptions, ShellText::quote));
        return new NodeCommands(
                node,
                members(config),
                file != null && backup.equals(config.backup())
                        ? node
                        : BackupSource.optionsOf(backup, ShellText::quote),
                JoinSettings.of(config, file == null),
                config.controlPlane().mode() == LatticeConfig.ControlPlaneMode.CLUSTOR,
                otherUser(config),
                ".old-" + STAMP.format(Instant.now()));
    }

    /// Returns the user to whom the node's data belongs if root runs this command for another, or else an empty string.
    String otherUser(LatticeConfig config) throws IOException {
        Path existing = config.paths().dataDir().toAbsolutePath().resolve("IDENTITY");
        while (!FileTrees.exists(existing)) {
            existing = Objects.requireNonNull(existing.getParent());
        }
        String owner = Files.getOwner(existing).getName();
        if (!"root".equals(System.getProperty("user.name"))) {
            return "";
        }
        if (!owner.equals("root")) {
            return owner;
        }
        try {
            // A new disk belongs to root, whoever runs the service.
            return existing.endsWith("IDENTITY")
                    ? ""
                    : existing.getFileSystem()
                            .getUserPrincipalLookupService()
                            .lookupPrincipalByName(file == null ? "etcd" : "lattice")
                            .getName();
        } catch (UserPrincipalNotFoundException noServiceUser) {
            return "";
        }
    }
}
