package io.lattice.cli.tenants;

import io.lattice.cp.policy.QuotaPolicy.SpaceRecovery;
import io.lattice.proto.manifest.Quotas;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.server.time.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/// The options that set a tenant's identities and policies.
final class TenantOptions {
    /// The path of each option's setting in a tenant's document.
    static final SortedMap<String, String> PATHS =
            Collections.unmodifiableSortedMap(
                    new TreeMap<>(
                            Map.ofEntries(
                                    Map.entry("identity", "identities.certificates"),
                                    Map.entry("server-name", "identities.server_names"),
                                    Map.entry("stored-bytes", "quotas.stored_bytes"),
                                    Map.entry("space-recovery", "quotas.space_recovery"),
                                    Map.entry("requests-per-second", "quotas.requests_per_second"),
                                    Map.entry("bytes-per-second", "quotas.bytes_per_second"),
                                    Map.entry("lease-ttl-min", "lease_ttl.min_seconds"),
                                    Map.entry("lease-ttl-default", "lease_ttl.default_seconds"),
                                    Map.entry("lease-ttl-max", "lease_ttl.max_seconds"),
                                    Map.entry("watch-idle-timeout", "watch_idle_timeout_ms"),
                                    Map.entry("keep-history", "auto_compaction.retention_seconds"),
                                    Map.entry(
                                            "keep-revisions",
                                            "auto_compaction.retention_revisions"))));

    @Option(
            names = "--identity",
            paramLabel = "NAME",
            description =
                    "The common name or subject alternative name of a client certificate that may use the tenant. Needs TLS and a closed cluster. Can be repeated.")
    private List<String> identities = new ArrayList<>();

    @Option(
            names = "--server-name",
            paramLabel = "HOST",
            description =
                    "A TLS server name (SNI) under which clients reach the tenant. Needs TLS and a closed cluster. Can be repeated.")
    private List<String> serverNames = new ArrayList<>();

    @Option(
            names = "--stored-bytes",
            paramLabel = "SIZE",
            converter = Quota.class,
            description = "The storage quota, such as 1GiB. 0 means no limit.")
    private @Nullable Long storedBytes;

    @Option(
            names = "--space-recovery",
            paramLabel = "MODE",
            description =
                    "How the NOSPACE alarm is cleared: manual, or automatic once enough space is free.")
    private @Nullable SpaceRecovery spaceRecovery;

    @Option(
            names = "--requests-per-second",
            paramLabel = "N",
            description = "The request rate limit, on each node. 0 means no limit.")
    private @Nullable Long requestsPerSecond;

    @Option(
            names = "--bytes-per-second",
            paramLabel = "SIZE",
            converter = Sizes.class,
            description = "The bandwidth limit, on each node. 0 means no limit.")
    private @Nullable Long bytesPerSecond;

    @Option(
            names = "--lease-ttl-min",
            paramLabel = "TIME",
            converter = Times.class,
            description = "The minimum TTL of a lease, such as 5s.")
    private @Nullable Duration leaseTtlMin;

    @Option(
            names = "--lease-ttl-default",
            paramLabel = "TIME",
            converter = Times.class,
            description = "The TTL of a lease that is requested without one.")
    private @Nullable Duration leaseTtlDefault;

    @Option(
            names = "--lease-ttl-max",
            paramLabel = "TIME",
            converter = Times.class,
            description = "The maximum TTL of a lease.")
    private @Nullable Duration leaseTtlMax;

    @Option(
            names = "--watch-idle-timeout",
            paramLabel = "TIME",
            converter = Times.class,
            description = "How long a watch stream without a watcher stays open.")
    private @Nullable Duration watchIdleTimeout;

    @Option(
            names = "--keep-history",
            paramLabel = "TIME",
            converter = Times.class,
            description = "Compact the history that is older than this. 0s turns this off.")
    private @Nullable Duration keepHistory;

    @Option(
            names = "--keep-revisions",
            paramLabel = "N",
            description = "Keep this many revisions, and compact older ones. 0 turns this off.")
    private @Nullable Long keepRevisions;

    /// Reads a storage quota. A number that lacks its unit would stop the tenant's writes at once.
    static final class Quota implements CommandLine.ITypeConverter<Long> {
        private static final long BYTES_MIN = 1024;

        @Override
        public Long convert(String text) {
            long bytes = new Sizes().convert(text);
            if (bytes > 0 && bytes < BYTES_MIN) {
                throw new CommandLine.TypeConversionException(
                        "expected 0, or a size of at least 1KiB such as 8GiB, but got \"%s\""
                                .formatted(text));
            }
            return bytes;
        }
    }

    /// Reads a duration.
    static final class Times implements CommandLine.ITypeConverter<Duration> {
        @Override
        public Duration convert(String text) {
            Duration time = Durations.parse(text);
            if (time == null) {
                throw new CommandLine.TypeConversionException(
                        "expected a duration such as 30s, 5m or 12h, but got \"%s\""
                                .formatted(text));
            }
            return time;
        }
    }

    /// Returns the settings that were given.
    TenantDocument settings() {
        TenantDocument.Builder settings = TenantDocument.newBuilder();
        identities.forEach(identity -> settings.getIdentitiesBuilder().addCertificates(identity));
        serverNames.forEach(name ->
                settings.getIdentitiesBuilder().addServerNames(name.toLowerCase(Locale.ROOT)));
        ifGiven(storedBytes, it -> settings.getQuotasBuilder().setStoredBytes(it));
        ifGiven(
                spaceRecovery,
                it ->
                        settings.getQuotasBuilder()
                                .setSpaceRecovery(Quotas.SpaceRecovery.valueOf(it.name())));
        ifGiven(requestsPerSecond, it -> settings.getQuotasBuilder().setRequestsPerSecond(it));
        ifGiven(bytesPerSecond, it -> settings.getQuotasBuilder().setBytesPerSecond(it));
        ifGiven(leaseTtlMin, it -> settings.getLeaseTtlBuilder().setMinSeconds(it.toSeconds()));
        ifGiven(
                leaseTtlDefault,
                it -> settings.getLeaseTtlBuilder().setDefaultSeconds(it.toSeconds()));
        ifGiven(leaseTtlMax, it -> settings.getLeaseTtlBuilder().setMaxSeconds(it.toSeconds()));
        ifGiven(watchIdleTimeout, it -> settings.setWatchIdleTimeoutMs(it.toMillis()));
        ifGiven(
                keepHistory,
                it -> settings.getAutoCompactionBuilder().setRetentionSeconds(it.toSeconds()));
        ifGiven(keepRevisions, it -> settings.getAutoCompactionBuilder().setRetentionRevisions(it));
        return settings.build();
    }

    private static <T> void ifGiven(@Nullable T value, Consumer<T> setting) {
        if (value != null) {
            setting.accept(value);
        }
    }
}
