package io.lattice.server.config;

import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A section `sources.NAME`, which says how to reach an etcd that a tenant may follow. The files are read for each
/// connection, so they can be replaced while the node runs.
///
/// @param ca the trusted CA certificates, or null for those of the system
/// @param certificate the client certificate; it and `key` are both null if there is none
/// @param password the file with the user's password, or null to send no login
/// @param compareInterval the shortest pause between two comparisons of the hashes
public record SourceConfig(
        String name,
        List<URI> endpoints,
        @Nullable Path ca,
        @Nullable Path certificate,
        @Nullable Path key,
        String user,
        @Nullable Path password,
        Duration compareInterval) {
    public SourceConfig {
        endpoints = List.copyOf(endpoints);
    }
}
