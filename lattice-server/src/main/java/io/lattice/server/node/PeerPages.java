package io.lattice.server.node;

import com.google.gson.JsonObject;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.maintenance.MembersPage;
import io.lattice.raft.RaftHost;
import io.lattice.raft.connections.JsonPage;
import io.lattice.server.config.LatticeConfig;
import io.lattice.statemachine.apply.StoreUnavailableException;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Offers the pages of etcd's peer port, for the tools that know only peer URLs. They are rendered
/// on the event loops of the Raft port.
final class PeerPages {
    private static final Logger LOG = LoggerFactory.getLogger(PeerPages.class);

    private PeerPages() {}

    static void offer(RaftHost raft, HostedGroups groups, LatticeConfig config) {
        raft.serve("/version", () -> Optional.of(version()));
        raft.serve("/members", () -> members(groups, config));
    }

    private static JsonPage version() {
        JsonObject versions = new JsonObject();
        NodeStatus.etcdVersions().forEach(versions::addProperty);
        return new JsonPage(versions.toString(), Map.of());
    }

    /// Lists the cluster's first group, or this node's first by name if it is not in that group.
    private static Optional<JsonPage> members(HostedGroups groups, LatticeConfig config) {
        try {
            return groups.all().stream()
                    .min(
                            Comparator.comparing(
                                    group -> !group.name().equals(StandaloneManifest.GROUP)))
                    .map(group ->
                            MembersPage.of(
                                    group.raft(),
                                    RaftMapping.clusterId(
                                            config, group.placement(), group.member())));
        } catch (StoreUnavailableException e) {
            LOG.debug("a snapshot is being installed", e);
            return Optional.empty();
        }
    }
}
