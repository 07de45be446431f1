package io.lattice.cli.inspect;

import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.gateway.wire.HostPort;
import io.lattice.proto.inspect.InspectGrpc;
import io.lattice.proto.inspect.MemberReport;
import io.lattice.proto.inspect.NodeReport;
import io.lattice.proto.inspect.NodeReportRequest;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reaches each node of a cluster by itself. It begins with the given endpoints, and adds the client
/// URLs of the nodes that they name. Thread-safe.
public final class Nodes implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Nodes.class);

    /// A node's report waits for up to two seconds for other nodes.
    private static final long CALL_SECONDS = 8;

    private final ClusterAddress address;
    private final Map<URI, EtcdClient> clients = new ConcurrentHashMap<>();
    private final Map<URI, String> names = new ConcurrentHashMap<>();

    /// The nodes that the latest reports have named, and the number of all nodes by those reports.
    private volatile Set<String> named = Set.of();

    private volatile int clusterNodes;

    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

    /// What one endpoint has responded.
    ///
    /// @param given whether the user has named the endpoint
    /// @param node the node that is known to be there, or empty
    /// @param value null after a failure
    record Answer<T>(
            URI endpoint,
            boolean given,
            String node,
            @Nullable T value,
            @Nullable EtcdException failure) {
        /// Describes the failure.
        String describe() {
            String place =
                    node.isEmpty()
                            ? endpoint.getAuthority()
                            : "%s at %s".formatted(node, endpoint.getAuthority());
            return place + ": " + (failure == null ? "no response yet" : failure.brief());
        }
    }

    /// Connects on first use.
    ///
    /// @throws IOException if the certificates cannot be used
    public Nodes(ClusterAddress address) throws IOException {
        this.address = address;
        for (URI endpoint : address.endpoints()) {
            add(endpoint);
        }
    }

    private synchronized void add(URI endpoint) throws IOException {
        if (!clients.containsKey(endpoint)) {
            clients.put(endpoint, new EtcdClient(address.only(endpoint)));
        }
    }

    /// Returns the known endpoints, beginning with the given ones.
    List<URI> endpoints() {
        return Stream.concat(address.endpoints().stream(), clients.keySet().stream().sorted())
                .distinct()
                .toList();
    }

    /// Starts a call at one endpoint. The future does not fail.
    <T> CompletableFuture<Answer<T>> ask(
            URI endpoint, Function<InspectGrpc.InspectBlockingStub, T> call) {
        EtcdClient client = Objects.requireNonNull(clients.get(endpoint));
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        T value =
                                client.once(channel ->
                                        call.apply(
                                                InspectGrpc.newBlockingStub(channel)
                                                        .withDeadlineAfter(
                                                                CALL_SECONDS, TimeUnit.SECONDS)));
                        return answer(endpoint, value, null);
                    } catch (EtcdException e) {
                        return answer(endpoint, null, e);
                    }
                },
                threads);
    }

    <T> Answer<T> answer(URI endpoint, @Nullable T value, @Nullable EtcdException failure) {
        return new Answer<>(
                endpoint,
                address.endpoints().contains(endpoint),
                names.getOrDefault(endpoint, ""),
                value,
                failure);
    }

    /// Makes a call at several endpoints at once.
    <T> List<Answer<T>> askAll(
            List<URI> endpoints, BiFunction<URI, InspectGrpc.InspectBlockingStub, T> call) {
        return endpoints.stream()
                .map(endpoint -> ask(endpoint, stub -> call.apply(endpoint, stub)))
                .toList()
                .stream()
                .map(CompletableFuture::join)
                .toList();
    }

    /// Asks all nodes for their reports, and learns of further nodes from them.
    ///
    /// @throws EtcdException if no node reports, and one of them has refused the call
    List<Answer<NodeReport>> reports() throws IOException {
        Map<URI, Answer<NodeReport>> answers = new LinkedHashMap<>();
        for (List<URI> next = endpoints(); !next.isEmpty(); ) {
            askAll(
                            next,
                            (endpoint, stub) ->
                                    stub.status(
                                            NodeReportRequest.newBuilder()
                                                    .setAllNodes(
                                                            address.endpoints().contains(endpoint))
                                                    .build()))
                    .forEach(answer -> answers.put(answer.endpoint(), answer));
            learn(answers.values());
            next = endpoints().stream().filter(endpoint -> !answers.containsKey(endpoint)).toList();
        }
        requireAccepted(answers.values());
        return answers.values().stream()
                .map(it -> answer(it.endpoint(), it.value(), it.failure()))
                .toList();
    }

    /// Returns the responses of the endpoints that have responded.
    static <T> List<T> values(Collection<Answer<T>> answers) {
        return answers.stream().map(Answer::value).filter(Objects::nonNull).toList();
    }

    /// Throws the refusal of a call that no endpoint has served, unless they only seem to be down.
    static void requireAccepted(Collection<? extends Answer<?>> answers) throws EtcdException {
        if (answers.stream().allMatch(answer -> answer.value() == null)) {
            for (Answer<?> answer : answers) {
                if (answer.failure() != null && !answer.failure().isTransient()) {
                    throw answer.failure();
                }
            }
        }
    }

    /// Describes the nodes that have not responded at any endpoint, or that could not be asked.
    List<String> missing(Collection<? extends Answer<?>> answers, Set<String> responded) {
        List<String> missing = new ArrayList<>();
        Set<String> covered = new HashSet<>(responded);
        for (Answer<?> answer : answers) {
            if (answer.value() == null && !responded.contains(answer.node())) {
                missing.add(answer.describe());
                covered.add(answer.node());
            }
        }
        for (String node : named) {
            if (covered.add(node)) {
                missing.add(node + ": its client URL is not known");
            }
        }
        if (clusterNodes > covered.size()) {
            missing.add("nodes outside the tenant's group, unless they are among the endpoints");
        }
        return missing;
    }

    private void learn(Collection<Answer<NodeReport>> answers) throws IOException {
        Set<String> reported = new HashSet<>();
        List<MemberReport> members = new ArrayList<>();
        for (Answer<NodeReport> answer : answers) {
            if (answer.value() != null) {
                names.put(answer.endpoint(), answer.value().getNode());
                reported.add(answer.value().getNode());
                members.addAll(membersOf(answer.value()));
                clusterNodes = answer.value().getClusterNodes();
            }
        }
        if (!reported.isEmpty()) {
            named =
                    members.stream()
                            .map(MemberReport::getNode)
                            .collect(Collectors.toCollection(TreeSet::new));
        }
        for (MemberReport member : members) {
            URI url = reported.contains(member.getNode()) ? null : urlOf(member);
            if (url != null) {
                names.put(url, member.getNode());
                add(url);
            }
        }
    }

    /// Returns all nodes that a report names. A node may occur several times.
    static List<MemberReport> membersOf(NodeReport report) {
        return Stream.concat(
                        report.getGroupsList().stream()
                                .flatMap(group -> group.getMembersList().stream()),
                        report.getNodesList().stream())
                .toList();
    }

    /// Returns a member's first URL with the scheme that the user has chosen, so that no password
    /// leaves TLS.
    private @Nullable URI urlOf(MemberReport member) {
        for (String text : member.getClientUrlsList()) {
            try {
                URI url = new URI(text);
                if (address.endpoints().getFirst().getScheme().equals(url.getScheme())
                        && HostPort.of(url) != null) {
                    return url;
                }
            } catch (URISyntaxException e) {
                LOG.debug("node {} advertises something that is not a URL", member.getNode(), e);
            }
        }
        return null;
    }

    @Override
    public void close() {
        threads.shutdownNow();
        clients.values().forEach(EtcdClient::close);
    }
}
