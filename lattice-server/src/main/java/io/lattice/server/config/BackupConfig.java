package io.lattice.server.config;

import io.lattice.server.backup.keyring.KeyringSource;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.S3Options;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// The configuration sections `backup` and `encryption`.
///
/// @param to where backups are written; null if continuous backup is off
/// @param interval the shortest time between two segments of a tenant
/// @param retention how far back every revision stays restorable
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
}
