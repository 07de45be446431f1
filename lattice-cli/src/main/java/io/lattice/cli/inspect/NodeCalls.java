package io.lattice.cli.inspect;

import io.lattice.cli.client.EtcdException;
import io.lattice.gateway.audit.Sentences;
import io.lattice.proto.inspect.InspectGrpc;
import io.lattice.proto.inspect.NodeReport;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/// Calls the nodes that have just reported, by their names. Not thread-safe.
public final class NodeCalls {
    private final Nodes nodes;
    private final SortedMap<String, Nodes.Route> routes = new TreeMap<>();
    private final Map<String, NodeReport> reports = new TreeMap<>();
    private final List<String> missing;

    /// Asks all nodes for their reports.
    ///
    /// @throws IOException if the cluster refuses the call, or if no node responds
    public NodeCalls(Nodes nodes) throws IOException {
        this.nodes = nodes;
        List<Nodes.Answer<NodeReport>> answers = nodes.reports();
        for (Nodes.Answer<NodeReport> answer : answers) {
            NodeReport report = answer.value();
            if (report != null && routes.putIfAbsent(report.getNode(), answer.route()) == null) {
                reports.put(report.getNode(), report);
            }
        }
        this.missing = nodes.missing(answers, routes.keySet());
        if (routes.isEmpty()) {
            String silence = "no endpoint responds: " + String.join("; ", missing);
            throw new IOException(
                    nodes.logsInWithPassword()
                            ? Sentences.join(
                                    silence,
                                    "A login with a password needs a majority of the nodes, but a client certificate does not.")
                            : silence);
        }
    }

    /// Returns the reports by node, sorted by name.
    public Map<String, NodeReport> reports() {
        return reports;
    }

    /// Describes the nodes that have not reported.
    public List<String> missing() {
        return missing;
    }

    /// Calls one of the nodes that have reported.
    public <T> T call(String node, Function<InspectGrpc.InspectBlockingStub, T> call)
            throws EtcdException {
        Nodes.Answer<T> answer = nodes.ask(Objects.requireNonNull(routes.get(node)), call).join();
        if (answer.value() == null) {
            throw Objects.requireNonNull(answer.failure());
        }
        return answer.value();
    }
}
