package io.lattice.server.placement;

import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import io.grpc.Status;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.peer.GroupState;
import io.lattice.statemachine.keyspace.FeatureLevel;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/// Makes a revocation hold on the members of a group that have not confirmed it.
///
/// It raises the routing epoch of their tenants, first in the documents and then in the group's log. A
/// node with earlier documents still routes by the old epoch. The group therefore refuses its commands,
/// and the node stops its reads and streams before it applies a later write. Nodes outside the group
/// need nothing, because the members check each relayed call.
///
/// The methods block, and throw [StatusRuntimeException]. Thread-safe.
record RevocationFence(ClusterCatalog catalog) {
    /// The number of tenants in one edit. A control plane limits the size of a transaction.
    private static final int BATCH_TENANTS = 50;

    /// Tells all nodes of the documents, and fences the affected tenants off the others.
    ///
    /// @return the nodes that have not confirmed the documents
    Set<String> enforce(Predicate<String> affected) throws InterruptedException {
        Set<String> unconfirmed = catalog.announce();
        if (unconfirmed.isEmpty()) {
            return unconfirmed;
        }
        CatalogStore.Version seen = catalog.read();
        Set<String> groups = new TreeSet<>();
        unconfirmed.forEach(node -> groups.addAll(NodeChanges.groupsOf(seen.manifest(), node)));
        SortedMap<String, TenantDocument> exposed = seen.draft().tenants();
        exposed.keySet().removeIf(affected.negate());
        exposed.values()
                .removeIf(tenant ->
                        !groups.contains(tenant.getGroup())
                                && !groups.contains(tenant.getMoveTo()));
        if (exposed.isEmpty()) {
            return unconfirmed;
        }

        List<String> names = List.copyOf(exposed.keySet());
        List<Integer> keyspaces = names.stream().map(StandaloneManifest::keyspace).toList();
        Map<String, GroupState> states =
                new HashMap<>(catalog.survey(seen.manifest().groups().keySet(), _ -> keyspaces));
        // The silent node may have been the leader, so these groups get the time for an election.
        states.putAll(catalog.survey(Sets.difference(groups, states.keySet()), _ -> keyspaces));
        Map<String, Long> epochs = new TreeMap<>();
        for (int i = 0; i < names.size(); i++) {
            NameSurvey found = NameSurvey.of(names.get(i), states, i);
            TenantDocument tenant = Objects.requireNonNull(exposed.get(found.name()));
            GroupState group = states.get(tenant.getGroup());
            if (group != null && group.getFeatureLevel() < FeatureLevel.IDENTITIES) {
                // An older version confirms nothing, and commands must work during an upgrade.
                exposed.remove(found.name());
            } else if (group != null
                    && !group.getUncompared()
                    && tenant.getMoveTo().isEmpty()
                    && catalog.locate(tenant, found).isInPlace()) {
                epochs.put(found.name(), TenantLifecycle.nextEpoch(tenant, found.highestEpoch()));
            }
        }
        exposed.keySet().removeAll(raise(exposed, epochs));
        if (!exposed.isEmpty()) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "the change is stored, but the nodes %s have not confirmed it, and may still admit revoked certificates to %d tenant(s). Group %s could not enforce it for tenant %s. Run the command again when that group has a majority, and the tenant is served there and is not moving."
                            .formatted(
                                    unconfirmed,
                                    exposed.size(),
                                    exposed.firstEntry().getValue().getGroup(),
                                    exposed.firstKey()));
        }
        return unconfirmed;
    }

    /// Gives tenants their next epochs, and returns those whose groups have recorded them.
    private Set<String> raise(Map<String, TenantDocument> seen, Map<String, Long> epochs)
            throws InterruptedException {
        Map<String, TenantDocument> raised = new TreeMap<>();
        epochs.forEach((name, epoch) ->
                raised.put(
                        name,
                        Objects.requireNonNull(seen.get(name)).toBuilder()
                                .setRoutingEpoch(epoch)
                                .build()));
        for (List<String> batch : Iterables.partition(epochs.keySet(), BATCH_TENANTS)) {
            ManifestDocuments stored =
                    catalog.store((draft, _) ->
                            batch.forEach(name ->
                                    draft.tenants()
                                            .replace(name, seen.get(name), raised.get(name))));
            batch.stream()
                    .filter(name -> !Objects.equals(stored.tenants().get(name), raised.get(name)))
                    .forEach(raised::remove);
        }
        if (!raised.isEmpty()) {
            catalog.announce();
        }
        return Blocking.askAll(
                        raised.keySet(),
                        name -> {
                            TenantDocument tenant = Objects.requireNonNull(raised.get(name));
                            ResidenceStep.Builder step =
                                    ResidenceStep.newBuilder()
                                            .setEpoch(tenant.getRoutingEpoch())
                                            .setTenantId(tenant.getId());
                            step.getCreateBuilder().setKeepData(true);
                            return catalog.step(name, tenant.getGroup(), step.build());
                        })
                .keySet();
    }
}
