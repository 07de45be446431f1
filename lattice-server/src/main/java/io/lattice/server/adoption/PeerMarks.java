package io.lattice.server.adoption;

import io.grpc.CallOptions;
import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.peer.MarkSourceRequest;
import io.lattice.proto.peer.SourceMark;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Asks the other voters of a group to use their proven connections. It stays with a node until that fails. Thread-safe.
final class PeerMarks implements ProvenConnections.OtherNodes {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final AdoptionResources resources;
    private final String group;
    private final long adoption;
    private volatile String preferred = "";

    PeerMarks(AdoptionResources resources, String group, long adoption) {
        this.resources = resources;
        this.group = group;
        this.adoption = adoption;
    }

    @Override
    public Optional<SourceMark> mark(long lineage) throws InterruptedException {
        MarkSourceRequest request =
                MarkSourceRequest.newBuilder().setAdoption(adoption).setLineage(lineage).build();
        for (Manifest.Replica node : others(preferred)) {
            SourceMark mark =
                    resources
                            .groups()
                            .callAll(
                                    List.of(node),
                                    GroupsGrpc.getMarkSourceMethod(),
                                    request,
                                    CallOptions.DEFAULT.withDeadline(Blocking.deadline(TIMEOUT)))
                            .get(node);
            if (mark != null) {
                preferred = node.nodeId();
                return Optional.of(mark);
            }
        }
        return Optional.empty();
    }

    private List<Manifest.Replica> others(String first) {
        return resources.voters(group).stream()
                .filter(node -> !node.nodeId().equals(resources.nodeId()))
                .sorted(Comparator.comparing(node -> !node.nodeId().equals(first)))
                .toList();
    }
}
