package io.lattice.server.placement;

import com.google.common.base.Ascii;
import io.grpc.CallOptions;
import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.admission.Client;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.proto.admin.CloseClusterRequest;
import io.lattice.proto.admin.ConnectedClients;
import io.lattice.proto.peer.GroupsGrpc;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds the connected clients that `lattice cluster close` would cut off.
public final class ClosingPreview {

    private static final int NAMES_MAX = 100;
    private static final int NAME_CHARS_MAX = 200;

    private ClosingPreview() {}

    /// Names the clients of this node.
    ///
    /// @param admission null while the node serves no clients yet
    public static ConnectedClients ofNode(
            @Nullable TenantAdmission admission, CloseClusterRequest closing) {
        return admission == null
                ? ConnectedClients.getDefaultInstance()
                : bounded(
                                admission
                                        .cutOffBy(Set.copyOf(closing.getAdministratorsList()))
                                        .map(ClosingPreview::name))
                        .build();
    }

    /// Asks all nodes.
    static ConnectedClients ofCluster(
            GroupCalls groups, Collection<Manifest.Replica> nodes, List<String> administrators)
            throws InterruptedException {
        Map<Manifest.Replica, ConnectedClients> replies =
                groups.callAll(
                        nodes,
                        GroupsGrpc.getPreviewClosingMethod(),
                        CloseClusterRequest.newBuilder()
                                .addAllAdministrators(administrators)
                                .build(),
                        CallOptions.DEFAULT.withDeadline(
                                Blocking.deadline(ClusterCatalog.CALL_TIMEOUT)));
        return bounded(replies.values().stream().flatMap(reply -> reply.getNamesList().stream()))
                .addAllSilentNodes(
                        nodes.stream()
                                .filter(node -> !replies.containsKey(node))
                                .map(Manifest.Replica::nodeId)
                                .toList())
                .build();
    }

    private static String name(Client client) {
        return client.identities().isEmpty()
                ? "clients without a certificate"
                : VisibleText.line(
                        Ascii.truncate(
                                String.join(" or ", new TreeSet<>(client.identities())),
                                NAME_CHARS_MAX,
                                "..."));
    }

    private static ConnectedClients.Builder bounded(Stream<String> names) {
        return ConnectedClients.newBuilder()
                .addAllNames(names.distinct().sorted().limit(NAMES_MAX).toList());
    }
}
