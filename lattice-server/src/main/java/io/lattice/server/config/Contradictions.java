package io.lattice.server.config;

import io.lattice.server.backup.objects.Location;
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
                "nothing unless auth.token is \"jwt\"");
        search.requireUnset(
                !settings.has(ConfigKeys.TELEMETRY_AUDIT_LOG),
                List.of(ConfigKeys.TELEMETRY_AUDIT_READS),
                "false unless telemetry.audit_log_path is set");
        return search.found;
    }

    private void checkPaths() {
        for (ConfigKey<?> key : ConfigKeys.ALL) {
            Object value = settings.has(key) ? settings.get(key) : null;
            if ((value instanceof Path || value instanceof Location)
                    && UNEXPANDED.matcher(value.toString()).find()) {
                found.add(
                        settings.problem(
                                key, "a path without ~ and variables, which are not expanded"));
            }
        }
    }

    private void checkBackup() {
        Location to = settings.get(BackupKeys.TO);
        if (to != null
                && settings.getOrDefault(BackupKeys.RETENTION)
                                .compareTo(settings.getOrDefault(BackupKeys.INTERVAL))
                        < 0) {
            found.add(settings.problem(BackupKeys.RETENTION, "at least backup.interval"));
        }
        if (to instanceof Location.Bucket) {
            URI endpoint = settings.get(BackupKeys.S3_ENDPOINT);
            requireUnset(
                    endpoint != null && "http".equals(endpoint.getScheme()),
                    List.of(BackupKeys.S3_CA),
                    "nothing unless backup.s3_endpoint begins with https://");
            requireUnset(
                    settings.has(BackupKeys.S3_CREDENTIALS),
                    List.of(BackupKeys.S3_INSTANCE_CREDENTIALS),
                    "false if backup.s3_credentials_path is set");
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
                                                "nothing unless backup.to names a bucket; there is no backup")
                                        : settings.problem(
                                                BackupKeys.TO,
                                                "\"s3://bucket/prefix\" together with %s; this is a folder on the node's own disk"
                                                        .formatted(key.name()))));
    }

    private void requireUnset(boolean ignored, List<ConfigKey<?>> keys, String allowed) {
        keys.stream()
                .filter(key -> ignored && isSet(key))
                .forEach(key -> found.add(settings.problem(key, allowed)));
    }

    private boolean isSet(ConfigKey<?> key) {
        return settings.has(key) && !Objects.equals(settings.get(key), key.defaultValue());
    }
}
