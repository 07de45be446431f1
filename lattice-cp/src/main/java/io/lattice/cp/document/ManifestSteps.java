package io.lattice.cp.document;

import io.lattice.proto.manifest.GroupDocument;
import io.lattice.proto.manifest.NodeDocument;
import io.lattice.proto.manifest.Replica;
import io.lattice.proto.manifest.TenantDocument;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Validates the transition from one manifest (the cluster's tenants and Raft groups) to the next.
/// A tenant may not lower its routing epoch (the counter that invalidates commands routed earlier),
/// and only a move changes its group. A Raft group must keep at least one of its voters, or the
/// nodes would bootstrap it a second time. Only tenants and groups that are in both manifests are
/// checked.
public final class ManifestSteps {
    private ManifestSteps() {}

    /// Returns all problems that forbid the transition, or an empty list if it is allowed.
    ///
    /// @param before the documents in force
    public static List<Problem> problems(ManifestDocuments before, ManifestDocuments after) {
        List<Problem> problems = new ArrayList<>();
        after.tenants()
                .forEach((name, tenant) -> {
                    TenantDocument former = before.tenants().get(name);
                    if (former != null) {
                        step(ManifestDocuments.TENANTS + name, former, tenant, problems);
                    }
                });
        after.groups()
                .forEach((name, group) -> {
                    GroupDocument former = before.groups().get(name);
                    // A new id is that of a successor, whose predecessor's removal this node has
                    // missed.
                    if (former != null
                            && (group.getId().isEmpty() || group.getId().equals(former.getId()))) {
                        step(ManifestDocuments.GROUPS + name, former, group, problems);
                    }
                });
        return problems;
    }

    /// Returns the problems of a transition that a person has made by editing the documents. Such
    /// an edit must also leave alone what creating, moving and erasing a tenant has recorded.
    public static List<Problem> problemsOfEdit(ManifestDocuments before, ManifestDocuments after) {
        List<Problem> problems = new ArrayList<>(problems(before, after));
        after.groups()
                .forEach((name, group) -> {
                    GroupDocument former = before.groups().get(name);
                    if (former != null && !group.getId().isEmpty()) {
                        sameId(ManifestDocuments.GROUPS + name, former, group, problems);
                    }
                });
        after.tenants()
                .forEach((name, tenant) -> {
                    TenantDocument former = before.tenants().get(name);
                    if (former != null && !stay(former).equals(stay(tenant))) {
                        problems.add(
                                new Problem(
                                        ManifestDocuments.TENANTS + name,
                                        "",
                                        "cannot change (%s) to (%s), because only `lattice tenant` sets these fields. Start your edit from the output of `lattice cp show`."
                                                .formatted(
                                                        stay(former),
                                                        Problem.shorten(stay(tenant)))));
                    }
                });
        return problems;
    }

    /// Returns the problems of a control plane that has gone back in time, and would admit clients again.
    ///
    /// @param isOld tests by its key whether a document was last changed before `before` was read
    public static List<Problem> problemsOfRollback(
            ManifestDocuments before, ManifestDocuments after, Predicate<String> isOld) {
        Set<String> revoked = new HashSet<>(before.access().getRevokedList());
        listings(before).values().forEach(listed -> listed.forEach(revoked::remove));
        List<Problem> problems = new ArrayList<>();
        listings(after)
                .forEach((key, listed) -> {
                    List<String> again = listed.stream().filter(revoked::contains).toList();
                    if (!again.isEmpty() && isOld.test(key)) {
                        problems.add(
                                new Problem(
                                        key,
                                        "",
                                        "the control plane was restored to an earlier state, and lists the revoked identities %s again. Store the document without them, with `lattice cp apply`."
                                                .formatted(Problem.shorten(again.toString()))));
                    }
                });
        List<String> administrators = before.access().getAdministratorsList();
        if (!administrators.isEmpty()
                && after.access().getAdministratorsCount() == 0
                && isOld.test(ManifestDocuments.ACCESS)) {
            problems.add(
                    new Problem(
                            ManifestDocuments.ACCESS,
                            "administrators",
                            "the control plane was restored to an earlier state, and has lost the administrators %s. Store at least one administrator with `lattice cp apply`."
                                    .formatted(administrators)));
        }
        return problems;
    }

    /// Returns the identities that each document lists, by its key.
    private static Map<String, List<String>> listings(ManifestDocuments documents) {
        Map<String, List<String>> listings = new TreeMap<>();
        listings.put(ManifestDocuments.ACCESS, documents.access().getAdministratorsList());
        documents
                .tenants()
                .forEach((name, tenant) ->
                        listings.put(
                                ManifestDocuments.TENANTS + name,
                                tenant.getIdentities().getCertificatesList()));
        return listings;
    }

    /// Returns a problem for each host of a node that a tenant lists for the first time. The node's certificate has that identity.
    ///
    /// @param before the tenants' documents before the edit, by name
    public static List<Problem> listedNodes(
            Map<String, TenantDocument> before, ManifestDocuments after) {
        Set<Object> hosts =
                Stream.concat(
                                after.nodes().values().stream().map(NodeDocument::getRaftAddress),
                                after.groups().values().stream()
                                        .flatMap(group -> group.getReplicasList().stream())
                                        .map(Replica::getRaftAddress))
                        .map(address -> Objects.requireNonNull(Address.parse(address)).host())
                        .collect(Collectors.toSet());
        List<Problem> problems = new ArrayList<>();
        after.tenants()
                .forEach((name, tenant) -> {
                    List<String> former =
                            before.getOrDefault(name, TenantDocument.getDefaultInstance())
                                    .getIdentities()
                                    .getCertificatesList();
                    for (String identity : tenant.getIdentities().getCertificatesList()) {
                        if (!former.contains(identity) && hosts.contains(Address.host(identity))) {
                            problems.add(
                                    new Problem(
                                            ManifestDocuments.TENANTS + name,
                                            "identities.certificates",
                                            Problem.quote(identity)
                                                    + " is the host of a node, so that node's certificate has this identity too. Use an identity that only the tenant's clients have."));
                        }
                    }
                });
        return problems;
    }

    private static String stay(TenantDocument tenant) {
        return "since %d, moveTo %s, moveEpoch %d, erasing %b%s"
                .formatted(
                        tenant.getSince(),
                        JsonDocument.quote(tenant.getMoveTo()),
                        tenant.getMoveEpoch(),
                        tenant.getErasing(),
                        tenant.getId().isEmpty()
                                ? ""
                                : ", id " + JsonDocument.quote(tenant.getId()));
    }

    /// Requires a common voter. Nodes that know none of the former voters would bootstrap the group
    /// a second time.
    private static void step(
            String key, GroupDocument before, GroupDocument after, List<Problem> problems) {
        sameId(key, before, after, problems);
        Set<String> former = voters(before);
        Set<String> voters = voters(after);
        if (voters.stream().noneMatch(former::contains)) {
            problems.add(
                    new Problem(
                            key,
                            "replicas",
                            "cannot replace all voters at once, from %s to %s. Keep at least one of the current voters in each change."
                                    .formatted(former, Problem.shorten(voters.toString()))));
        }
    }

    /// A group with another id has another log, and none of the data.
    private static void sameId(
            String key, GroupDocument before, GroupDocument after, List<Problem> problems) {
        if (!after.getId().equals(before.getId())) {
            problems.add(
                    new Problem(
                            key,
                            "id",
                            "cannot change the group's ID from %s to %s. Start your edit from the output of `lattice cp show`."
                                    .formatted(
                                            Problem.quote(before.getId()),
                                            Problem.quote(after.getId()))));
        }
    }

    private static Set<String> voters(GroupDocument group) {
        Set<String> voters = new TreeSet<>();
        for (Replica replica : group.getReplicasList()) {
            if (replica.getRole() != Replica.Role.LISTENER) {
                voters.add(replica.getNodeId());
            }
        }
        return voters;
    }

    private static void step(
            String key, TenantDocument before, TenantDocument after, List<Problem> problems) {
        if (after.getRoutingEpoch() < before.getRoutingEpoch()) {
            problems.add(
                    new Problem(
                            key,
                            "routingEpoch",
                            "cannot lower the routing epoch from %d to %d. Keep the current value, or raise it."
                                    .formatted(before.getRoutingEpoch(), after.getRoutingEpoch())));
        }
        // With a new `since`, a group serves the tenant only if its log shows the move.
        boolean moved = after.getSince() != before.getSince() && after.getSince() > 0;
        if (!after.getGroup().equals(before.getGroup()) && !moved) {
            problems.add(
                    new Problem(
                            key,
                            "group",
                            "cannot change the group from %s to %s, because the tenant's data would stay behind. Use `lattice tenant move`."
                                    .formatted(
                                            Problem.quote(before.getGroup()),
                                            Problem.quote(after.getGroup()))));
        }
    }
}
