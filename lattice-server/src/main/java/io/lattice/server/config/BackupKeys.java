package io.lattice.server.config;

import io.lattice.server.backup.keyring.KeyringException;
import io.lattice.server.backup.keyring.KeyringFile;
import io.lattice.server.backup.keyring.KeyringSource;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.S3Options;
import io.lattice.server.time.Durations;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Defines the keys of the sections `backup` and `encryption`, and reads their values.
final class BackupKeys {

    static final ConfigKey<Location> TO =
            ConfigKey.optional(
                    "backup.to",
                    ValueType.string(Location.ALLOWED, Location::parse, Objects::nonNull));

    static final ConfigKey<Duration> INTERVAL =
            ConfigKey.withDefault(
                    "backup.interval", duration(Duration.ofDays(1)), Duration.ofSeconds(10));

    static final ConfigKey<Duration> RETENTION =
            ConfigKey.withDefault(
                    "backup.retention",
                    duration(Duration.ofDays(3_650)),
                    BackupConfig.DEFAULT_RETENTION);

    static final ConfigKey<Duration> HOLD_MAX =
            ConfigKey.withDefault(
                    "backup.hold_max", duration(Duration.ofDays(30)), Duration.ofHours(1));

    static final ConfigKey<URI> S3_ENDPOINT =
            ConfigKey.optional(
                    "backup.s3_endpoint",
                    ValueType.string(
                            S3Options.ENDPOINT_ALLOWED,
                            S3Options::parseEndpoint,
                            Objects::nonNull));

    private static final ConfigKey<String> S3_REGION =
            ConfigKey.optional(
                    "backup.s3_region",
                    ValueType.text(
                            Pattern.compile("[A-Za-z0-9][A-Za-z0-9_-]{0,62}"),
                            "a region such as \"eu-west-1\""));

    private static final ConfigKey<Boolean> S3_PATH_STYLE =
            ConfigKey.optional("backup.s3_path_style", ValueType.bool());

    static final ConfigKey<Path> S3_CA = ConfigKey.optional("backup.s3_ca_path", ValueType.path());

    static final ConfigKey<Path> S3_CREDENTIALS =
            ConfigKey.optional("backup.s3_credentials_path", ValueType.path());

    static final ConfigKey<Boolean> S3_INSTANCE_CREDENTIALS =
            ConfigKey.withDefault("backup.s3_instance_credentials", ValueType.bool(), false);

    private static final ConfigKey<String> S3_SSE =
            ConfigKey.optional(
                    "backup.s3_sse",
                    ValueType.text(
                            Pattern.compile("AES256|aws:kms|aws:kms:dsse"),
                            "\"AES256\", \"aws:kms\" or \"aws:kms:dsse\""));
    private static final ConfigKey<String> S3_SSE_KMS_KEY_ID =
            ConfigKey.optional(
                    "backup.s3_sse_kms_key_id",
                    ValueType.text(
                            Pattern.compile("\\p{Graph}{1,2048}"),
                            "the id, alias or ARN of a key"));
    static final ConfigKey<Path> KEYRING =
            ConfigKey.optional("encryption.keyring_path", ValueType.path());

    static final ConfigKey<List<String>> KEYRING_COMMAND =
            ConfigKey.optional(
                    "encryption.keyring_command",
                    ValueType.someOf(
                            ValueType.text(
                                    Pattern.compile("\\P{Cc}+"), "a string that is not empty")));

    private BackupKeys() {}

    /// Returns all keys in the order of the reference file.
    static List<ConfigKey<?>> all() {
        return List.of(
                TO,
                INTERVAL,
                RETENTION,
                HOLD_MAX,
                S3_ENDPOINT,
                S3_REGION,
                S3_PATH_STYLE,
                S3_CA,
                S3_CREDENTIALS,
                S3_INSTANCE_CREDENTIALS,
                S3_SSE,
                S3_SSE_KMS_KEY_ID,
                KEYRING,
                KEYRING_COMMAND);
    }

    static ValueType<Duration> duration(Duration max) {
        Predicate<Duration> inRange = value -> value.isPositive() && value.compareTo(max) <= 0;
        return ValueType.string(
                "a duration such as \"90s\" or \"1h30m\", from 1s to " + Durations.format(max),
                text -> {
                    Duration value = Durations.parse(text);
                    return value != null && inRange.test(value) ? value : null;
                },
                inRange);
    }

    /// Returns the configured values, and reports those that contradict other keys.
    static BackupConfig read(Settings settings, LatticeConfig.Paths paths) {
        Location given = settings.get(TO);
        Location to = given == null ? null : given.from(settings.base(TO));
        if (to instanceof Location.Folder(var folder)) {
            requireOutside(settings, TO, folder, paths);
        }
        Duration interval = settings.getOrDefault(INTERVAL);
        Duration holdMax = settings.getOrDefault(HOLD_MAX);
        if (holdMax.compareTo(interval) <= 0
                && !settings.isBroken(INTERVAL)
                && !settings.isBroken(HOLD_MAX)) {
            settings.report(
                    HOLD_MAX,
                    "%s is too short: it must be longer than backup.interval, which is %s"
                            .formatted(Durations.format(holdMax), Durations.format(interval)));
        }
        S3Options s3 =
                new S3Options(
                        settings.get(S3_ENDPOINT),
                        settings.get(S3_REGION),
                        settings.get(S3_PATH_STYLE),
                        readable(settings, S3_CA),
                        readable(settings, S3_CREDENTIALS),
                        settings.getOrDefault(S3_INSTANCE_CREDENTIALS),
                        settings.get(S3_SSE),
                        settings.get(S3_SSE_KMS_KEY_ID));
        if (s3.sseKmsKeyId() != null
                && !settings.isBroken(S3_SSE)
                && (s3.sse() == null || !s3.sse().startsWith("aws:kms"))) {
            settings.report(
                    S3_SSE_KMS_KEY_ID,
                    "the KMS key %s can be used only if backup.s3_sse is \"aws:kms\" or \"aws:kms:dsse\""
                            .formatted(ValueType.quote(s3.sseKmsKeyId())));
        }
        return new BackupConfig(
                to,
                s3,
                interval,
                settings.getOrDefault(RETENTION),
                holdMax,
                keyring(settings, paths, to));
    }

    private static @Nullable KeyringSource keyring(
            Settings settings, LatticeConfig.Paths paths, @Nullable Location to) {
        Path file = readable(settings, KEYRING);
        List<String> command = settings.get(KEYRING_COMMAND);
        if (file == null) {
            return command == null ? null : new KeyringSource.Program(command);
        }
        if (command != null) {
            settings.report(
                    KEYRING_COMMAND,
                    "cannot be used together with encryption.keyring_path. Set only one of them.");
        }
        requireOutside(settings, KEYRING, file, paths);
        if (to instanceof Location.Folder(var folder) && file.startsWith(folder)) {
            settings.report(
                    KEYRING,
                    "the keyring %s is inside backup.to, with the backups that it protects. Move it to a path outside backup.to."
                            .formatted(ValueType.quote(file.toString())));
        }
        if (!settings.isBroken(KEYRING)) {
            requireKeyring(settings, file);
        }
        return new KeyringSource.File(file);
    }

    private static void requireKeyring(Settings settings, Path file) {
        try {
            var _ = KeyringFile.read(file);
        } catch (KeyringException e) {
            settings.reportSurroundings(
                    KEYRING,
                    "%s is not a valid keyring: %s"
                            .formatted(ValueType.quote(file.toString()), e.problem()));
        } catch (IOException e) {
            settings.reportSurroundings(KEYRING, String.valueOf(e.getMessage()));
        }
    }

    private static @Nullable Path readable(Settings settings, ConfigKey<Path> key) {
        Path file = settings.getPath(key);
        if (file != null && (!Files.isRegularFile(file) || !Files.isReadable(file))) {
            settings.reportSurroundings(
                    key,
                    "cannot read %s. Check that it exists, is a regular file, and is readable by this user."
                            .formatted(ValueType.quote(file.toString())));
        }
        return file;
    }

    /// Reports a path that would be lost together with the node's data.
    private static void requireOutside(
            Settings settings, ConfigKey<?> key, Path path, LatticeConfig.Paths paths) {
        if (path.startsWith(paths.dataDir()) || path.startsWith(paths.walDir())) {
            settings.report(
                    key,
                    "%s is inside the node's data or log directory. Choose a path outside paths.data_dir and paths.wal_dir."
                            .formatted(ValueType.quote(path.toString())));
        }
    }
}
