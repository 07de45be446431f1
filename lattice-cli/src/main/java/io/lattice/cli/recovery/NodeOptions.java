package io.lattice.cli.recovery;

import com.google.common.collect.Lists;
import io.lattice.server.backup.keyring.KeyringSource;
import io.lattice.server.backup.objects.S3Options;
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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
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

    @Parameters(
            paramLabel = "ETCD_OPTION",
            description =
                    "Instead, after --: the options with which bin/etcd runs. Variables such as ETCD_NAME count too.")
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
            throw new ParameterException(
                    spec.commandLine(),
                    "found %s; allowed either --config FILE, or etcd's options after --"
                            .formatted(etcd ? "both" : "no node"));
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
        throw new ParameterException(
                spec.commandLine(),
                "found options that start no member, or a --data-dir with etcd's own files; allowed a member that has run as Lattice");
    }

    NodeCommands commands(LatticeConfig config) throws IOException {
        String node =
                file != null
                        ? "--config " + NodeCommands.quote(file.toAbsolutePath().normalize())
                        : "-- "
                                + String.join(
                                        " ", Lists.transform(etcdOptions, NodeCommands::quote));
        return new NodeCommands(
                node,
                file != null ? node : backupOptions(config.backup()),
                JoinSettings.of(config, file == null),
                config.controlPlane().mode() == LatticeConfig.ControlPlaneMode.CLUSTOR,
                otherUser(config),
                ".old-" + STAMP.format(Instant.now()));
    }

    private static String backupOptions(BackupConfig backup) {
        S3Options s3 = backup.s3();
        Map<String, @Nullable Object> options = new LinkedHashMap<>();
        options.put("--from", backup.to());
        options.put("--s3-endpoint", s3.endpoint());
        options.put("--s3-region", s3.region());
        options.put("--s3-path-style", s3.pathStyle());
        options.put("--s3-ca", s3.ca());
        options.put("--s3-credentials", s3.credentials());
        options.put(
                "--keyring",
                backup.keyring() instanceof KeyringSource.File(Path path) ? path : null);
        // The program's arguments may be secret.
        options.put(
                "--keyring-command",
                backup.keyring() instanceof KeyringSource.Program ? "YOUR_COMMAND" : null);
        StringJoiner line = new StringJoiner(" ");
        options.forEach((name, value) -> {
            if (value != null) {
                line.add(name).add(NodeCommands.quote(value));
            }
        });
        return line + (s3.instanceCredentials() ? " --s3-instance-credentials" : "");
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
