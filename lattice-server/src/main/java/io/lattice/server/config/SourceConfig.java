package io.lattice.server.config;

import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A section `sources.NAME`, which says how to reach an etcd that a tenant may follow. The files are read for each
/// connection, so they can be replaced while the node runs.
///
/// @param metricsUrls where the members serve `/metrics`
/// @param ca the trusted CA certificates, or null for those of the system
/// @param certificate the client certificate; it and `key` are both null if there is none
/// @param password the file with the user's password, or null to send no login
/// @param compareInterval the shortest pause between two comparisons of the hashes, or null to choose it by etcd's size
/// @param relayWrites whether the writes of a copy's clients are passed on to this etcd, or refused
public record SourceConfig(
        String name,
        List<URI> endpoints,
        List<URI> metricsUrls,
        @Nullable Path ca,
        @Nullable Path certificate,
        @Nullable Path key,
        String user,
        @Nullable Path password,
        @Nullable Duration compareInterval,
        boolean relayWrites) {
    private static final long SMALL_BYTES_MAX = 32 << 20;

    public SourceConfig {
        endpoints = List.copyOf(endpoints);
        metricsUrls = List.copyOf(metricsUrls);
    }

    /// Returns the pause between two comparisons with an etcd whose file has this size. Each one costs it a snapshot.
    public Duration compareIntervalAt(long fileBytes) {
        return Objects.requireNonNullElse(
                compareInterval,
                fileBytes <= SMALL_BYTES_MAX ? Duration.ofMinutes(15) : Duration.ofDays(1));
    }
}
