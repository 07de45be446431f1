package io.lattice.server.placement;

import io.grpc.CallOptions;
import io.grpc.Status;
import io.lattice.cp.document.NameDistance;
import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.ClientRestrictions;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.proto.admin.ConnectedClients;
import io.lattice.proto.admin.NamedClient;
import io.lattice.proto.peer.GroupsGrpc;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Looks for a client on all nodes, so that a mistyped name does not restrict nobody in silence.
public final class ClientSearch {
    private static final int SIMILAR_MAX = 3;

    private ClientSearch() {}

    /// Names those of this node's clients that have the wanted name or a similar one.
    ///
    /// @param admission null while the node serves no clients yet
    public static ConnectedClients ofNode(@Nullable TenantAdmission admission, NamedClient wanted) {
        String typed = wanted.getClient();
        Stream<ClientId> known = admission == null ? Stream.empty() : admission.knownClients();
        return ConnectedClients.newBuilder()
                .addAllNames(
                        nearest(
                                typed,
                                known.distinct()
                                        .filter(client -> resembles(client, typed))
                                        .map(ClientRestrictions::nameOf)))
                .build();
    }

    private static boolean resembles(ClientId client, String typed) {
        String printed = ClientRestrictions.nameOf(client);
        return printed.equals(typed)
                || client.host().equals(typed)
                || client.name().equals(typed)
                || typed.startsWith(client.name() + " at ")
                || !NameDistance.suggestion(typed, List.of(printed)).isEmpty();
    }

    private static List<String> nearest(String typed, Stream<String> names) {
        return names.distinct()
                .map(name -> Map.entry(name, NameDistance.between(name, typed)))
                .sorted(
                        Map.Entry.<String, Integer>comparingByValue()
                                .thenComparing(Map.Entry.comparingByKey()))
                .limit(SIMILAR_MAX)
                .map(Map.Entry::getKey)
                .toList();
    }

    /// Checks that some node has seen a client. The others are not waited for long.
    static void requireSeen(GroupCalls groups, Collection<Manifest.Replica> nodes, String client)
            throws InterruptedException {
        Map<Manifest.Replica, ConnectedClients> replies =
                groups.callAll(
                        nodes,
                        GroupsGrpc.getFindClientMethod(),
                        NamedClient.newBuilder().setClient(client).build(),
                        CallOptions.DEFAULT.withDeadline(
                                Blocking.deadline(ClusterCatalog.SURVEY_TIMEOUT)));
        List<String> found =
                nearest(
                        client,
                        replies.values().stream().flatMap(reply -> reply.getNamesList().stream()));
        if (!found.contains(client)) {
            throw ClusterCatalog.refusal(
                    Status.NOT_FOUND,
                    "no node %shas seen a client %s lately.%s Use a name that `lattice top --by client` prints, which is that of the certificate if a user logs in over one. Add --force only for a client that has not connected yet."
                            .formatted(
                                    replies.size() < nodes.size() ? "that responded " : "",
                                    ClusterCatalog.quote(client),
                                    found.isEmpty()
                                            ? ""
                                            : found.stream()
                                                    .collect(
                                                            Collectors.joining(
                                                                    "\" or \"",
                                                                    " Did you mean \"",
                                                                    "\"?"))));
        }
    }
}
