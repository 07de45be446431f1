package io.lattice.server.config;

import io.lattice.server.backup.keyring.KeyringSource;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.S3Options;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// The configuration sections `backup` and `encryption`.
///
/// @param to where backups are written; null if continuous backup is off
/// @param interval the shortest time between two segments of a tenant
/// @param retention how far back every revision stays restorable, at least
/// @param holdMax how long compacted history is kept for a backup that makes no progress
/// @param keyring where the keys come from; null if backups are not encrypted
public record BackupConfig(
        @Nullable Location to,
        S3Options s3,
        Duration interval,
        Duration retention,
        Duration holdMax,
        @Nullable KeyringSource keyring) {

    /// The retention unless one is configured.
    public static final Duration DEFAULT_RETENTION = Duration.ofDays(7);

    /// Returns whether a variable is one that [#locationVariables] can have. No other may be taken from another node.
    public static boolean isLocationVariable(String name) {
        return name.startsWith("LATTICE_BACKUP_") || name.equals("LATTICE_ENCRYPTION_KEYRING_PATH");
    }

    /// Returns the variables with which another process finds the backup. They leave out the keyring's program, whose
    /// arguments may be secret.
    public Map<String, String> locationVariables() {
        if (to == null) {
            return Map.of();
        }
        Map<String, String> variables = new HashMap<>();
        BiConsumer<String, @Nullable Object> set =
                (name, value) -> {
                    if (value != null) {
                        variables.put("LATTICE_" + name, value.toString());
                    }
                };
        set.accept("BACKUP_TO", to);
        set.accept("BACKUP_S3_ENDPOINT", s3.endpoint());
        set.accept("BACKUP_S3_REGION", s3.region());
        set.accept("BACKUP_S3_PATH_STYLE", s3.pathStyle());
        set.accept("BACKUP_S3_CA_PATH", s3.ca());
        set.accept("BACKUP_S3_CREDENTIALS_PATH", s3.credentials());
        set.accept("BACKUP_S3_INSTANCE_CREDENTIALS", s3.instanceCredentials() ? "true" : null);
        set.accept(
                "ENCRYPTION_KEYRING_PATH",
                keyring instanceof KeyringSource.File(var path) ? path : null);
        return variables;
    }
}
