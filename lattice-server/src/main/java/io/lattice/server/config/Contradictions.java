package io.lattice.server.config;

import io.lattice.server.backup.objects.Location;
import io.lattice.server.time.Durations;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/// Finds the valid settings that cannot mean what they say. `lattice config check` refuses them. A
/// node starts nevertheless, because released versions did, and reports them in its log and its status.
final class Contradictions {
    /// Matches what a shell would have expanded.
    private static final Pattern UNEXPANDED = Pattern.compile("^~|\\$[A-Za-z_{(]");

    private final Settings settings;
    private final List<ConfigException.Problem> found = new ArrayList<>();

    private Contradictions(Settings settings) {
        this.settings = settings;
    }

    /// Examines settings that have no other problem.
    static List<ConfigException.Problem> of(Settings settings) {
        Contradictions search = new Contradictions(settings);
        search.checkPaths();
        search.checkBackup();
        search.requireUnset(
                settings.getOrDefault(ConfigKeys.AUTH_TOKEN) != LatticeConfig.TokenKind.JWT,
                List.of(ConfigKeys.AUTH_JWT_PRIVATE_KEY, ConfigKeys.AUTH_JWT_PUBLIC_KEY),
                "has no effect unless auth.token is \"jwt\". Set auth.token to \"jwt\", or remove this key.");
        search.requireUnset(
                !settings.has(ConfigKeys.TELEMETRY_AUDIT_LOG),
                List.of(ConfigKeys.TELEMETRY_AUDIT_READS),
                "has no effect, because there is no audit log. Set telemetry.audit_log_path, or remove this key.");
        return search.found;
    }

    private void checkPaths() {
        for (ConfigKey<?> key : ConfigKeys.ALL) {
            Object value = settings.has(key) ? settings.get(key) : null;
            if ((value instanceof Path || value instanceof Location)
                    && UNEXPANDED.matcher(value.toString()).find()) {
                found.add(
                        settings.problem(
                                key,
                                "%s is used literally, because ~ and variables are not expanded. Write the full path."
                                        .formatted(settings.written(key))));
            }
        }
    }

    private void checkBackup() {
        Location to = settings.get(BackupKeys.TO);
        if (to != null
                && settings.getOrDefault(BackupKeys.RETENTION)
                                .compareTo(settings.getOrDefault(BackupKeys.INTERVAL))
                        < 0) {
            found.add(
                    settings.problem(
                            BackupKeys.RETENTION,
                            "%s is too short: it must be at least backup.interval, which is %s"
                                    .formatted(
                                            Durations.format(
                                                    settings.getOrDefault(BackupKeys.RETENTION)),
                                            Durations.format(
                                                    settings.getOrDefault(BackupKeys.INTERVAL)))));
        }
        if (to instanceof Location.Bucket) {
            URI endpoint = settings.get(BackupKeys.S3_ENDPOINT);
            requireUnset(
                    endpoint != null && "http".equals(endpoint.getScheme()),
                    List.of(BackupKeys.S3_CA),
                    "has no effect, because backup.s3_endpoint uses http://. Use an https:// endpoint, or remove this key.");
            requireUnset(
                    settings.has(BackupKeys.S3_CREDENTIALS),
                    List.of(BackupKeys.S3_INSTANCE_CREDENTIALS),
                    "has no effect, because backup.s3_credentials_path is set. Remove one of the two keys.");
            return;
        }
        BackupKeys.all().stream()
                .filter(key -> key.name().startsWith("backup.s3_") && isSet(key))
                .findFirst()
                .ifPresent(key ->
                        found.add(
                                to == null
                                        ? settings.problem(
                                                key,
                                                "has no effect: backup.to is not set, so there is no backup. Set backup.to to \"s3://bucket/prefix\", or remove this key.")
                                        : settings.problem(
                                                BackupKeys.TO,
                                                "%s is a folder on the node's own disk, although %s is set. To back up to S3, write \"s3://bucket/prefix\"."
                                                        .formatted(
                                                                settings.written(BackupKeys.TO),
                                                                key.name()))));
    }

    private void requireUnset(boolean ignored, List<ConfigKey<?>> keys, String message) {
        keys.stream()
                .filter(key -> ignored && isSet(key))
                .forEach(key -> found.add(settings.problem(key, message)));
    }

    private boolean isSet(ConfigKey<?> key) {
        return settings.has(key) && !Objects.equals(settings.get(key), key.defaultValue());
    }
}
