package io.lattice.cli.backup.commands;

import io.lattice.cli.backup.restore.Archive;
import io.lattice.cli.backup.undo.Undo;
import io.lattice.server.backup.keyring.EncryptedStore;
import io.lattice.server.backup.keyring.KeyringSource;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.S3Options;
import io.lattice.server.config.BackupConfig;
import io.lattice.server.config.ConfigException;
import io.lattice.server.config.ConfigLoader;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The options that say where a backup is and how to read it. They default to a node's
/// configuration file, if one is named.
public final class BackupSource {

    private volatile Duration retryTime = Duration.ofMinutes(5);

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--from",
            paramLabel = "URL",
            description = "The backup location, as in backup.to: s3://bucket/prefix or a folder.")
    private @Nullable String from;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description =
                    "A node's configuration file. Its [backup] and [encryption] sections supply the defaults for these options.")
    private @Nullable Path config;

    @Mixin private S3Access access = new S3Access();

    @Option(
            names = "--s3-path-style",
            arity = "0..1",
            paramLabel = "true|false",
            description =
                    "Put the bucket's name in the URL's path instead of the host name, as in backup.s3_path_style.")
    private @Nullable Boolean s3PathStyle;

    @Option(
            names = "--s3-ca",
            paramLabel = "FILE",
            description =
                    "The CA certificates for verifying the S3 server, as in backup.s3_ca_path.")
    private @Nullable Path s3Ca;

    @Option(
            names = "--keyring",
            paramLabel = "FILE",
            description = "The keyring of an encrypted backup.")
    private @Nullable Path keyringFile;

    @Option(
            names = "--keyring-command",
            paramLabel = "COMMAND",
            description = "A shell command that prints the keyring.")
    private @Nullable String keyringCommand;

    @Option(
            names = "--allow-plain",
            description =
                    "Also read unencrypted objects when a keyring is given. Anybody who can write to the backup location can forge such objects.")
    private boolean allowsPlain;

    @Option(
            names = "--work-dir",
            paramLabel = "DIR",
            description =
                    "Where temporary copies of the data go (default: TMPDIR, or "
                            + Undo.WORK_DIRECTORY
                            + ").")
    private @Nullable Path workDirectory;

    /// Returns whether the options name a backup.
    boolean isGiven() {
        return from != null || config != null;
    }

    /// Returns the file that `--from` names, or null if it names something else.
    @Nullable Path file() {
        return from != null
                        && Location.parse(from) instanceof Location.Folder(var path)
                        && Files.isRegularFile(path)
                ? path
                : null;
    }

    Path workDirectory(Map<String, String> environment) {
        return workDirectory != null ? workDirectory : Undo.workDirectory(environment);
    }

    /// Returns the settings of the configuration file, or null if none is named.
    private @Nullable BackupConfig configured(Map<String, String> environment) throws IOException {
        LatticeConfig node = node(environment);
        return node == null ? null : node.backup();
    }

    /// Returns the retention in the configuration file, or zero unless a file with a backup is named.
    Duration configuredRetention(Map<String, String> environment) throws IOException {
        BackupConfig configured = configured(environment);
        return configured == null || configured.to() == null
                ? Duration.ZERO
                : configured.retention();
    }

    /// Returns the whole configuration, or null if no file is named.
    @Nullable LatticeConfig node(Map<String, String> environment) throws IOException {
        try {
            return config == null ? null : ConfigLoader.load(config, environment, Map.of());
        } catch (ConfigException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /// Returns where the keyring comes from, or null if there is none.
    @Nullable KeyringSource keyring(Map<String, String> environment) throws IOException {
        if (keyringFile != null && keyringCommand != null) {
            throw misused("--keyring and --keyring-command cannot be used together");
        }
        if (keyringFile != null) {
            return new KeyringSource.File(keyringFile);
        }
        if (keyringCommand != null) {
            return new KeyringSource.Program(List.of("/bin/sh", "-c", keyringCommand));
        }
        BackupConfig defaults = configured(environment);
        return defaults == null ? null : defaults.keyring();
    }

    /// Opens the backup. Its requests outlast an outage of five minutes.
    Archive open(Map<String, String> environment) throws IOException {
        KeyringSource keyring = keyring(environment);
        Archive stored = openStored(environment);
        return new Archive(
                stored.location(),
                EncryptedStore.over(stored.store(), keyring, allowsPlain),
                stored.workDirectory());
    }

    /// Opens the backup so that its objects are read as they are stored, without decryption.
    Archive openStored(Map<String, String> environment) throws IOException {
        BackupConfig defaults = configured(environment);
        Location location = location(defaults);
        ObjectStore plain =
                location.open(
                        s3(defaults == null ? S3Options.NONE : defaults.s3()),
                        environment,
                        () -> retryTime,
                        text -> spec.commandLine().getErr().println("lattice: warning: " + text));
        return new Archive(location, plain, workDirectory(environment));
    }

    /// Makes further requests fail without waiting for the end of an outage.
    void stopRetrying() {
        retryTime = Duration.ZERO;
    }

    private Location location(@Nullable BackupConfig defaults) {
        Location location =
                from != null ? Location.parse(from) : defaults == null ? null : defaults.to();
        if (location == null) {
            throw misused(
                    from == null
                            ? "no backup location was given. Pass --from with %s, or --config with a node's configuration file that sets backup.to."
                                    .formatted(Location.ALLOWED)
                            : "invalid value \"%s\" for --from: expected %s"
                                    .formatted(from, Location.ALLOWED));
        }
        return location;
    }

    private S3Options s3(S3Options defaults) {
        S3Options given = access.over(defaults, spec);
        return new S3Options(
                given.endpoint(),
                given.region(),
                s3PathStyle != null ? s3PathStyle : defaults.pathStyle(),
                s3Ca != null ? s3Ca : defaults.ca(),
                given.credentials(),
                given.instanceCredentials(),
                defaults.sse(),
                defaults.sseKmsKeyId());
    }

    private ParameterException misused(String text) {
        return new ParameterException(spec.commandLine(), text);
    }

    /// Returns the options that name a node's backup, for a shell.
    public static String optionsOf(BackupConfig backup, UnaryOperator<String> quoting) {
        StringJoiner line = new StringJoiner(" ");
        // The options are named like the variables.
        new TreeMap<>(backup.locationVariables())
                .forEach((variable, value) -> {
                    String name =
                            variable.toLowerCase(Locale.ROOT)
                                    .replaceAll("^lattice_[a-z]+_|_path$", "");
                    line.add(
                            "--"
                                    + (name.equals("to") ? "from" : name.replace('_', '-'))
                                    + "="
                                    + quoting.apply(value));
                });
        // The program's arguments may be secret.
        return line
                + (backup.keyring() instanceof KeyringSource.Program
                        ? " --keyring-command YOUR_COMMAND"
                        : "");
    }
}
