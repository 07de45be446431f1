package io.lattice.cli.client;

import io.grpc.Status;
import java.net.URI;
import java.util.HashSet;
import java.util.Set;

/// Remembers which cluster a command has reached first, by the id of its life. All clients of one
/// [ClusterAddress] share it. Thread-safe.
public final class ClusterPin {
    // Guarded by this.
    private final Set<URI> identified = new HashSet<>();
    private String life = "";
    private String place = "";

    /// Returns whether an endpoint may be called.
    ///
    /// An etcd and an older Lattice name no life. They pass, so that commands work during an upgrade,
    /// unless the same endpoint has named one before.
    ///
    /// @param found the life that the endpoint names, or empty
    synchronized Status admit(URI endpoint, String found) {
        if (found.isEmpty()) {
            return identified.contains(endpoint)
                    ? Status.UNAVAILABLE.withDescription(
                            "%s identified its cluster earlier in this command but no longer does, so it may now be a different server. Check where that address leads, and run the command again."
                                    .formatted(endpoint.getAuthority()))
                    : Status.OK;
        }
        if (life.isEmpty()) {
            life = found;
            place = endpoint.getAuthority();
        }
        identified.add(endpoint);
        return found.equals(life)
                ? Status.OK
                : Status.PERMISSION_DENIED.withDescription(
                        "%s belongs to a different cluster (incarnation %s) than the one that this command first reached at %s (incarnation %s). Check --endpoints and any forwarded port, and run the command again."
                                .formatted(endpoint.getAuthority(), found, place, life));
    }
}
