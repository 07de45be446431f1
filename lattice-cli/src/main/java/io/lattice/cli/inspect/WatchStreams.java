package io.lattice.cli.inspect;

import io.lattice.proto.console.WatchersView;
import io.lattice.proto.inspect.InspectGrpc;
import io.lattice.proto.inspect.WatchersRequest;
import io.lattice.proto.inspect.WatchersResponse;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Lists the watch streams of all nodes.
public final class WatchStreams {
    /// The bound on the streams that are fetched from one node.
    private static final int STREAMS_MAX = 1_000;

    private WatchStreams() {}

    /// Asks the nodes that are known so far.
    ///
    /// @throws IOException if the cluster refuses the call
    public static WatchersView of(Nodes nodes) throws IOException {
        return joined(nodes, nodes.askAll(nodes.routes(), (_, stub) -> pages(stub)));
    }

    /// Asks the same nodes which clients renew the leases of a request.
    public static WatchersView renewers(Nodes nodes, WatchersRequest request) throws IOException {
        WatchersRequest noStreams = request.toBuilder().setFrom(Long.MAX_VALUE).build();
        return joined(nodes, nodes.askAll(nodes.routes(), (_, stub) -> stub.watchers(noStreams)));
    }

    private static WatchersView joined(Nodes nodes, List<Nodes.Answer<WatchersResponse>> answers)
            throws IOException {
        Nodes.requireAccepted(answers);
        Map<String, WatchersResponse> byNode = new TreeMap<>();
        for (Nodes.Answer<WatchersResponse> answer : answers) {
            if (answer.value() != null) {
                byNode.put(answer.value().getNode(), answer.value());
            }
        }
        return WatchersView.newBuilder()
                .addAllNodes(byNode.values())
                .addAllMissing(nodes.missing(answers, byNode.keySet()))
                .build();
    }

    private static WatchersResponse pages(InspectGrpc.InspectBlockingStub node) {
        WatchersResponse.Builder all = WatchersResponse.newBuilder();
        do {
            WatchersResponse page =
                    node.watchers(WatchersRequest.newBuilder().setFrom(all.getNext()).build());
            all.mergeFrom(page).setNext(page.getNext());
        } while (all.getNext() != 0 && all.getStreamsCount() < STREAMS_MAX);
        return all.build();
    }
}
