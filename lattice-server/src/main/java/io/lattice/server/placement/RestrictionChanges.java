package io.lattice.server.placement;

import io.grpc.Status;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.gateway.admission.ClientRestrictions;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.proto.admin.RestrictClientRequest;
import io.lattice.proto.admin.RestrictionList;
import io.lattice.proto.manifest.AccessDocument;
import io.lattice.proto.manifest.RestrictedClient;
import io.lattice.proto.manifest.RestrictedClients;
import io.lattice.server.time.Durations;
import io.lattice.statemachine.keyspace.FeatureLevel;
import java.time.Duration;

/// Sets, lists and lifts the limits and blocks of single clients, which the access document holds. Each
/// change also drops those that have ended.
///
/// The methods block, and throw [StatusRuntimeException]. Thread-safe.
public final class RestrictionChanges {
    private static final Duration TIME_MAX = Duration.ofDays(30);

    /// No client has a longer name, and the search for similar ones takes longer with each character.
    private static final int CLIENT_CHARS_MAX = 512;

    private final ClusterCatalog catalog;
    private final GroupCalls groups;

    public RestrictionChanges(ClusterCatalog catalog, GroupCalls groups) {
        this.catalog = catalog;
        this.groups = groups;
    }

    /// Limits or blocks a client, in place of its earlier limit or block.
    public RestrictionList restrict(RestrictClientRequest request) throws InterruptedException {
        check(request);
        String client = request.getClient();
        CatalogStore.Version seen = catalog.read();
        AccessDocument access = seen.draft().access();
        if (!access.hasRestrictions()) {
            catalog.requireLevel(FeatureLevel.RESTRICTED_CLIENTS, seen);
        }
        if (!request.getForce() && !lists(access, client)) {
            ClientSearch.requireSeen(groups, seen.manifest().nodes().values(), client);
        }
        RestrictedClient rule =
                RestrictedClient.newBuilder()
                        .setClient(client)
                        .setBlocked(request.getBlocked())
                        .setRequestsPerSecond(request.getRequestsPerSecond())
                        .setBytesPerSecond(request.getBytesPerSecond())
                        .setUntilSecond(ClientRestrictions.second() + request.getSeconds())
                        .build();
        return change((draft, _) -> replace(draft, others(draft, client).addClients(rule)));
    }

    private static void check(RestrictClientRequest request) {
        if (request.getSeconds() < 1 || request.getSeconds() > TIME_MAX.toSeconds()) {
            throw ClusterCatalog.refusal(
                    Status.INVALID_ARGUMENT,
                    "invalid time of %s for a limit or a block: expected 1s to %s"
                            .formatted(
                                    Durations.format(Duration.ofSeconds(request.getSeconds())),
                                    Durations.format(TIME_MAX)));
        }
        if (request.getClient().isEmpty() || request.getClient().length() > CLIENT_CHARS_MAX) {
            throw ClusterCatalog.refusal(
                    Status.INVALID_ARGUMENT,
                    "invalid client %s: expected a name that `lattice top --by client` prints"
                            .formatted(ClusterCatalog.quote(request.getClient())));
        }
    }

    /// Ends a client's limit or block. It succeeds if there is none, so that it can be repeated.
    public RestrictionList lift(String client) throws InterruptedException {
        return change((draft, _) -> {
            if (lists(draft.access(), client)) {
                replace(draft, others(draft, client));
            }
        });
    }

    /// Lists the limits and blocks that have not ended.
    public RestrictionList list() throws InterruptedException {
        return listOf(catalog.read().draft().access()).build();
    }

    private RestrictionList change(ClusterCatalog.Edit edit) throws InterruptedException {
        ManifestDocuments stored = catalog.storeAccess(edit);
        return listOf(stored.access()).addAllUnconfirmedNodes(catalog.announce()).build();
    }

    private static boolean lists(AccessDocument access, String client) {
        return access.getRestrictions().getClientsList().stream()
                .anyMatch(rule -> rule.getClient().equals(client));
    }

    /// Returns the rules of all other clients that have not ended.
    private static RestrictedClients.Builder others(DocumentDraft draft, String client) {
        RestrictedClients.Builder kept = RestrictedClients.newBuilder();
        draft.access().getRestrictions().getClientsList().stream()
                .filter(rule ->
                        !rule.getClient().equals(client) && !ClientRestrictions.hasEnded(rule))
                .forEach(kept::addClients);
        return kept;
    }

    private static void replace(DocumentDraft draft, RestrictedClients.Builder rules) {
        draft.setAccess(draft.access().toBuilder().setRestrictions(rules).build());
    }

    private static RestrictionList.Builder listOf(AccessDocument access) {
        return RestrictionList.newBuilder()
                .addAllClients(
                        ClientRestrictions.describe(access.getRestrictions().getClientsList()));
    }
}
