package io.lattice.server.placement;

import com.google.common.base.Ascii;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.document.NameDistance;
import io.lattice.cp.document.Problem;
import io.lattice.cp.manifest.AccessRules;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.admission.Route;
import io.lattice.gateway.audit.Sentences;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.gateway.groups.GroupHandlers;
import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.manifest.AccessDocument;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.peer.GroupState;
import io.lattice.proto.peer.NodeState;
import io.lattice.proto.store.Move;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.move.Mover;
import io.lattice.statemachine.txn.RefusalException;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Reads and edits the documents of the cluster's tenants, groups and nodes. An edit is validated as
/// a whole and stored atomically. If somebody else was quicker, it is made again on their result, so
/// that its own checks decide whether it still applies.
///
/// The methods block, and throw [StatusRuntimeException]. Thread-safe.
public final class ClusterCatalog {
    /// The timeout of a call to a group that an operation cannot do without.
    static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);

    /// How long an operation waits for groups or nodes that it can do without.
    static final Duration SURVEY_TIMEOUT = Duration.ofSeconds(2);

    private static final int ATTEMPTS_MAX = 20;
    private static final int NAME_CHARS_MAX = 80;
    private static final int PROBLEMS_MAX = 5;

    private final CatalogStore store;
    private final GroupCalls groups;
    private final AccessEdits access;
    private final FormerNames former;

    /// Keeps the edits of this node from conflicting with each other.
    private final Lock editing = new ReentrantLock(true);

    /// A change of the documents. It may be called several times, and must not block.
    @FunctionalInterface
    interface Edit {
        /// Changes the draft.
        ///
        /// @param seen the version that the draft is a copy of
        /// @throws StatusRuntimeException if the change does not apply
        void apply(DocumentDraft draft, CatalogStore.Version seen);
    }

    public ClusterCatalog(
            CatalogStore store, GroupCalls groups, AccessEdits access, FormerNames former) {
        this.former = former;
        this.access = access;
        this.store = store;
        this.groups = groups;
    }

    CatalogStore.Version read() throws InterruptedException {
        return store.read();
    }

    FormerNames former() {
        return former;
    }

    /// Compares a tenant's document with what the groups hold under its name.
    Whereabouts locate(TenantDocument document, NameSurvey found) {
        return locate(
                document.getGroup(),
                new Route(
                        StandaloneManifest.keyspace(found.name()),
                        document.getRoutingEpoch(),
                        document.getSince(),
                        document.getId()),
                found);
    }

    /// Does the same for a manifest's route.
    Whereabouts locate(String group, Route route, NameSurvey found) {
        boolean reused = route.tenantId().isEmpty() && former.hasNewOwner(found.name());
        return new Whereabouts(
                group,
                reused
                        ? new Route(
                                route.keyspace(),
                                route.epoch(),
                                route.since(),
                                FormerNames.NEW_OWNER)
                        : route,
                found);
    }

    /// Stores an edit, tells the nodes, and returns the resulting documents.
    ManifestDocuments change(Edit edit) throws InterruptedException {
        ManifestDocuments changed = store(edit);
        announce();
        return changed;
    }

    /// Stores an edit. The nodes learn of it by [#announce], or by themselves within seconds.
    ManifestDocuments store(Edit edit) throws InterruptedException {
        return store(edit, false);
    }

    /// Stores an edit of only the access document. If configuration files define the tenants, that stays so.
    ManifestDocuments storeAccess(Edit edit) throws InterruptedException {
        return store(edit, true);
    }

    private ManifestDocuments store(Edit edit, boolean onlyAccess) throws InterruptedException {
        editing.lockInterruptibly();
        try {
            for (int attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
                CatalogStore.Version seen = store.read();
                DocumentDraft draft = seen.draft();
                edit.apply(draft, seen);
                if (!draft.equals(seen.draft())) {
                    recordAccess(seen, draft);
                }
                ManifestDocuments edited = validated(draft);
                if (draft.equals(seen.draft())) {
                    return edited;
                }
                requireUpgraded(seen);
                if (onlyAccess && seen.hasConfiguredTenants()) {
                    draft.tenants().clear();
                    edited = validated(draft);
                }
                if (seen.replaceBy(edited)) {
                    return edited;
                }
                Thread.sleep(ThreadLocalRandom.current().nextInt(5 * attempt));
            }
        } finally {
            editing.unlock();
        }
        throw Status.ABORTED
                .withDescription(
                        "lattice: nothing was changed, because other commands kept changing the catalog of tenants, groups and nodes. Run this command again.")
                .asRuntimeException();
    }

    private void recordAccess(CatalogStore.Version seen, DocumentDraft draft)
            throws InterruptedException {
        boolean upgraded = draft.needsIdentities();
        access.apply(seen.draft(), draft);
        if (!upgraded && draft.needsIdentities() && !hasIdentities(seen)) {
            // An older node would refuse the document. The others remember, and a later edit stores
            // it.
            draft.setAccess(AccessDocument.getDefaultInstance());
        }
    }

    /// Returns the rules by which this node admits clients.
    AccessRules accessInForce() {
        return access.tenants().get().access();
    }

    static ManifestDocuments validated(DocumentDraft draft) {
        return switch (draft.check()) {
            case ManifestDocuments.Outcome.Good(ManifestDocuments documents) -> documents;
            case ManifestDocuments.Outcome.Refused(List<Problem> problems) ->
                    throw refusal(
                            Status.INVALID_ARGUMENT,
                            problems.stream()
                                    .limit(PROBLEMS_MAX)
                                    .map(problem ->
                                            problem.toString()
                                                    .replace(ManifestDocuments.PREFIX, ""))
                                    .collect(Collectors.joining("; "))
                                    .replace(".; ", "; "));
        };
    }

    /// Checks that all nodes can read what an edit writes. That was checked before if the documents
    /// have such fields already.
    private void requireUpgraded(CatalogStore.Version seen) throws InterruptedException {
        Manifest manifest = seen.manifest();
        if (manifest.registeredNodes().isEmpty()
                && manifest.tenants().values().stream()
                        .allMatch(tenant -> tenant.stay().equals(Manifest.Stay.ALWAYS))) {
            for (String group : new TreeSet<>(manifest.groups().keySet())) {
                GroupHandlers.requireUpgraded(
                        group, groups.describe(group, List.of(), CALL_TIMEOUT).getFeatureLevel());
            }
        }
    }

    /// Checks that all nodes have [FeatureLevel#IDENTITIES].
    void requireIdentities(CatalogStore.Version seen) throws InterruptedException {
        String obstacle = obstacleToIdentities(seen, Set.of());
        if (obstacle != null) {
            throw notUpgraded(obstacle);
        }
    }

    /// Checks that all nodes have a feature level, which is at least [FeatureLevel#IDENTITIES].
    void requireLevel(int level, CatalogStore.Version seen) throws InterruptedException {
        String obstacle = obstacleTo(level, seen.manifest(), Set.of());
        if (obstacle != null) {
            throw notUpgraded(level, obstacle);
        }
    }

    /// Returns whether all nodes are known to have [FeatureLevel#IDENTITIES].
    boolean hasIdentities(CatalogStore.Version seen) throws InterruptedException {
        return obstacleToIdentities(seen, Set.of()) == null;
    }

    static StatusRuntimeException notUpgraded(String obstacle) {
        return notUpgraded(FeatureLevel.IDENTITIES, obstacle);
    }

    private static StatusRuntimeException notUpgraded(int level, String obstacle) {
        return refusal(
                Status.FAILED_PRECONDITION,
                "this command needs feature level %d on all nodes, but %s. The cluster reaches that level soon after all its nodes are running this version without upgrade.held_level."
                        .formatted(level, obstacle));
    }

    /// Names a group or a node that is not known to have [FeatureLevel#IDENTITIES], or returns null.
    /// Nobody is asked if the documents need that level already.
    ///
    /// @param lost the groups that do not count, together with their nodes that do not respond
    @Nullable String obstacleToIdentities(CatalogStore.Version seen, Set<String> lost)
            throws InterruptedException {
        return seen.draft().needsIdentities()
                ? null
                : obstacleTo(FeatureLevel.IDENTITIES, seen.manifest(), lost);
    }

    private @Nullable String obstacleTo(int level, Manifest manifest, Set<String> lost)
            throws InterruptedException {
        Map<String, Manifest.Replica> unproven = manifest.nodes();
        Set<String> asked = new TreeSet<>(manifest.groups().keySet());
        asked.removeAll(lost);
        Map<String, GroupState> states = survey(asked, _ -> List.of());
        for (String group : asked) {
            GroupState state = states.get(group);
            if (state == null) {
                return "group " + group + " does not respond";
            }
            if (state.getFeatureLevel() < level) {
                return "group %s is at feature level %d".formatted(group, state.getFeatureLevel());
            }
            state.getVotersList().forEach(unproven::remove);
            state.getListenersList().forEach(unproven::remove);
        }
        Map<String, NodeState> nodes = groups.greet(unproven.values(), false, SURVEY_TIMEOUT);
        for (String id : unproven.keySet()) {
            NodeState node = nodes.get(id);
            if (node == null && Collections.disjoint(lost, NodeChanges.groupsOf(manifest, id))) {
                return "node " + id + " does not respond";
            }
            if (node != null && node.getFeatureLevel() < level) {
                return "node " + id + " runs an older version";
            }
            if (node != null
                    && (level == FeatureLevel.IDENTITIES
                            ? node.getHeldBelowIdentities()
                            : node.getAllowedLevel() < level)) {
                return "upgrade.held_level keeps node " + id + " below it";
            }
        }
        return null;
    }

    /// Makes the reachable nodes read the documents. A node that does not know a new tenant yet
    /// would take its clients for those of the default tenant.
    ///
    /// @return the ids of the nodes that have not confirmed it, or whose version knows no revocations
    Set<String> announce() throws InterruptedException {
        Map<String, Manifest.Replica> nodes = store.read().manifest().nodes();
        groups.greet(nodes.values(), true, SURVEY_TIMEOUT)
                .forEach((id, state) -> {
                    if (!state.getUnconfirmed()
                            && state.getFeatureLevel() >= FeatureLevel.IDENTITIES) {
                        nodes.remove(id);
                    }
                });
        return nodes.keySet();
    }

    /// Describes a group that an operation needs. Only a group with a majority responds.
    ///
    /// @param operation the subject of a sentence in the refusal, such as "Moving a tenant"
    GroupState require(String group, List<Integer> keyspaces, String operation)
            throws InterruptedException {
        try {
            return groups.describe(group, keyspaces, CALL_TIMEOUT);
        } catch (StatusRuntimeException e) {
            String cause = Sentences.clause(e.getStatus().getDescription());
            // With UNAVAILABLE, the client would go on trying for minutes.
            throw Status.FAILED_PRECONDITION
                    .withDescription(
                            "%s. %s needs a working majority in group %s. Check its members with `lattice status`, and try again. If the majority is lost for good, see docs/lost-majority.md."
                                    .formatted(cause, operation, group))
                    .withCause(e)
                    .asRuntimeException();
        }
    }

    /// Describes groups and some of their keyspaces. Groups that do not respond soon are left out.
    Map<String, GroupState> survey(
            Collection<String> names, Function<String, List<Integer>> keyspaces)
            throws InterruptedException {
        return Blocking.askAll(
                new TreeSet<>(names),
                group -> groups.describe(group, keyspaces.apply(group), SURVEY_TIMEOUT));
    }

    /// Asks all groups what they hold under a name.
    NameSurvey survey(CatalogStore.Version seen, String name) throws InterruptedException {
        return NameSurvey.of(
                name,
                survey(
                        seen.manifest().groups().keySet(),
                        _ -> List.of(StandaloneManifest.keyspace(name))),
                0);
    }

    /// Does the same for an operation that needs one of the groups; see [#require].
    NameSurvey survey(CatalogStore.Version seen, String name, String needed, String operation)
            throws InterruptedException {
        GroupState state = require(needed, List.of(StandaloneManifest.keyspace(name)), operation);
        GroupHandlers.requireUpgraded(needed, state.getFeatureLevel());
        NameSurvey found = survey(seen, name);
        found.groups().putIfAbsent(needed, state.getKeyspaces(0));
        return found;
    }

    /// Applies a step that follows from a survey to the keyspace of a name.
    Residence step(String name, String group, ResidenceStep step) throws InterruptedException {
        try {
            return groups.step(group, StandaloneManifest.keyspace(name), step, CALL_TIMEOUT);
        } catch (RefusalException e) {
            throw Status.ABORTED
                    .withDescription(
                            "lattice: group %s refused a change to tenant %s: %s. Check the tenant with `lattice tenant show`, and run the command again if it is still needed."
                                    .formatted(group, name, e.refusal().text()))
                    .withCause(e)
                    .asRuntimeException();
        }
    }

    /// Ends a move that no document asks for. A group that has gone back in time may have resumed one.
    void endMove(NameSurvey found, String group) throws InterruptedException {
        Move move = found.residence(group).getMove();
        if (move.getRunning()) {
            var _ =
                    step(
                            found.name(),
                            group,
                            Mover.cancellation(move.getEpoch(), "it is outdated"));
        }
    }

    /// Checks that a tenant has a name or could have it. The keyspace of any other name may be somebody else's.
    static void requireUsableName(CatalogStore.Version seen, String name) {
        DocumentDraft tried = seen.draft();
        tried.tenants()
                .putIfAbsent(
                        name,
                        TenantDocument.newBuilder()
                                .setGroup(tried.groupNames().getFirst())
                                .setRoutingEpoch(1)
                                .build());
        var _ = validated(tried);
    }

    static StatusRuntimeException changedMeanwhile(String name) {
        return refusal(
                Status.ABORTED,
                "nothing was changed, because someone else changed tenant %s while this command ran. Run it again."
                        .formatted(name));
    }

    /// Returns a tenant's document.
    static TenantDocument tenant(DocumentDraft draft, String name) {
        TenantDocument document = draft.tenants().get(name);
        if (document == null) {
            throw unknownTenant(name, draft.tenants().keySet());
        }
        return document;
    }

    static void requireGroup(DocumentDraft draft, String group) {
        if (!draft.groupNames().contains(group)) {
            throw unknown(
                    "group",
                    group,
                    draft.groupNames(),
                    "The groups are " + String.join(", ", draft.groupNames()));
        }
    }

    /// Returns the error for a name that no tenant has. It may reveal another tenant's name, so it is only for administrators.
    public static StatusRuntimeException unknownTenant(String name, Collection<String> tenants) {
        return unknown("tenant", name, tenants, "Run `lattice tenant list` to see the tenants");
    }

    /// Returns the error for an unknown name, which ends with a similar name or else with a hint.
    static StatusRuntimeException unknown(
            String kind, String name, Collection<String> names, String hint) {
        // The cost of the comparison grows with the length, which the client chooses.
        String suggestion =
                name.length() > NAME_CHARS_MAX ? "" : NameDistance.suggestion(name, names);
        return refusal(
                Status.NOT_FOUND,
                "there is no %s %s%s"
                        .formatted(
                                kind,
                                quote(name),
                                suggestion.isEmpty() ? ". " + hint + "." : suggestion));
    }

    /// Quotes a name that a client has sent, for an error message.
    static String quote(String name) {
        return '"' + Ascii.truncate(name, NAME_CHARS_MAX, "...") + '"';
    }

    static StatusRuntimeException refusal(Status status, String text) {
        return status.withDescription("lattice: " + text).asRuntimeException();
    }
}
