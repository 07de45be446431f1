package io.lattice.server.backup.format;

import io.lattice.proto.history.BaseHeader;
import io.lattice.proto.history.SegmentHeader;
import io.lattice.server.backup.objects.ObjectStore;
import java.io.IOException;

/// What the header of an object says about where its data comes from.
///
/// @param group the Raft group that held the tenant
/// @param life the life of the cluster, or empty if the writer knew none
/// @param tenantId the tenant's id, which is empty for the original owner of its name
/// @param followedSource the name of the etcd that the tenant was following, or empty
public record Provenance(String group, String life, String tenantId, String followedSource) {
    /// Reads the header of an object.
    public static Provenance of(ObjectStore store, TimelineId timeline, ObjectName name)
            throws IOException {
        return switch (name) {
            case ObjectName.Base base -> {
                BaseHeader header = Bases.header(store, timeline, base);
                yield new Provenance(
                        header.getGroup(),
                        header.getClusterLife(),
                        header.getTenantId(),
                        header.getFollowedSource());
            }
            case ObjectName.Segment segment -> {
                SegmentHeader header = Segments.header(store, timeline, segment);
                yield new Provenance(
                        header.getGroup(),
                        header.getClusterLife(),
                        header.getTenantId(),
                        header.getFollowedSource());
            }
        };
    }
}
