package io.lattice.cli.inspect;

import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.gateway.inspect.NodeViews;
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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reaches each node of a cluster. It begins with the given endpoints, and asks the nodes that they name
/// through one of them. If that fails, it calls such a node at its client URL. Thread-safe.
public final class Nodes implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Nodes.class);

    /// A node's report waits for up to two seconds for other nodes.
    private static final long CALL_SECONDS = 8;

    private final ClusterAddress address;
    private final Map<URI, EtcdClient> clients = new ConcurrentHashMap<>();
    private final Map<Route, String> names = new ConcurrentHashMap<>();
    private final boolean severalClusters;
    private final List<Route> given;

    /// The routes of the latest reports, beginning with the given endpoints.
    private volatile List<Route> routes;

    /// The nodes that the latest reports have named, and the number of all nodes by those reports.
    private volatile List<MemberReport> named = List.of();

    private volatile int clusterNodes;

    /// The tenant of [#stayWith], or empty. Guarded by this.
    private String tenant = "";

    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

    /// The way to one node.
    ///
    /// @param behind the node that the endpoint is asked about, or empty for the endpoint's own
    record Route(URI endpoint, String behind) {
        String describe() {
            return (behind.isEmpty() ? "" : "via ") + endpoint.getAuthority();
        }
    }

    /// What one node has responded.
    ///
    /// @param given whether the user has named the node's endpoint
    /// @param node the node that is known to be there, or empty
    /// @param value null after a failure
    /// @param sentMs when the call began, by this machine's clock
    record Answer<T>(
            Route route,
            boolean given,
            String node,
            @Nullable T value,
            @Nullable EtcdException failure,
            long sentMs,
            long receivedMs) {
        /// Describes the failure.
        String describe() {
            String place =
                    node.isEmpty()
                            ? route.describe()
                            : node + (route.behind().isEmpty() ? " at " : " ") + route.describe();
            return place + ": " + (failure == null ? "no response yet" : failure.brief());
        }
    }

    /// Connects on first use, and stays with the cluster that responds first.
    ///
    /// @throws IOException if the certificates cannot be used
    public Nodes(ClusterAddress address) throws IOException {
        this(address, false);
    }

    private Nodes(ClusterAddress address, boolean severalClusters) throws IOException {
        this.address = address;
        this.severalClusters = severalClusters;
        this.given = address.endpoints().stream().map(endpoint -> new Route(endpoint, "")).toList();
        this.routes = given;
        for (URI endpoint : address.endpoints()) {
            add(endpoint);
        }
    }

    /// Returns nodes that may belong to different clusters, for a caller that compares their reports.
    public static Nodes ofAnyCluster(ClusterAddress address) throws IOException {
        return new Nodes(address, true);
    }

    private synchronized void add(URI endpoint) throws IOException {
        if (!clients.containsKey(endpoint)) {
            EtcdClient client =
                    new EtcdClient((severalClusters ? address.unpinned() : address).only(endpoint));
            client.stayWith(tenant);
            clients.put(endpoint, client);
        }
    }

    /// Names a tenant in all further calls to any node; see [EtcdClient#stayWith].
    public synchronized void stayWith(String name) {
        tenant = name;
        clients.values().forEach(client -> client.stayWith(name));
    }

    List<Route> routes() {
        return routes;
    }

    /// Starts a call to one node. The future does not fail.
    <T> CompletableFuture<Answer<T>> ask(
            Route route, Function<InspectGrpc.InspectBlockingStub, T> call) {
        EtcdClient client = Objects.requireNonNull(clients.get(route.endpoint()));
        Metadata headers = new Metadata();
        if (!route.behind().isEmpty()) {
            headers.put(NodeViews.NODE, route.behind());
        }
        long sentMs = System.currentTimeMillis();
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        T value =
                                client.once(channel ->
                                        call.apply(
                                                InspectGrpc.newBlockingStub(channel)
                                                        .withInterceptors(
                                                                MetadataUtils
                                                                        .newAttachHeadersInterceptor(
                                                                                headers))
                                                        .withDeadlineAfter(
                                                                CALL_SECONDS, TimeUnit.SECONDS)));
                        return answer(route, value, null, sentMs, System.currentTimeMillis());
                    } catch (EtcdException e) {
                        return answer(route, null, e, 0, 0);
                    }
                },
                threads);
    }

    /// Returns the answer of a node whose call is still in flight.
    <T> Answer<T> pending(Route route) {
        return answer(route, null, null, 0, 0);
    }

    private <T> Answer<T> answer(
            Route route,
            @Nullable T value,
            @Nullable EtcdException failure,
            long sentMs,
            long receivedMs) {
        return new Answer<>(
                route,
                given.contains(route),
                names.getOrDefault(route, route.behind()),
                value,
                failure,
                sentMs,
                receivedMs);
    }

    /// Makes a call to several nodes at once.
    <T> List<Answer<T>> askAll(
            Collection<Route> asked, BiFunction<Route, InspectGrpc.InspectBlockingStub, T> call) {
        return asked.stream()
                .map(route -> ask(route, stub -> call.apply(route, stub)))
                .toList()
                .stream()
                .map(CompletableFuture::join)
                .toList();
    }

    /// Asks all nodes for their reports, and finds the routes to them again.
    ///
    /// @throws EtcdException if no node reports, and one of them has refused the call
    List<Answer<NodeReport>> reports() throws IOException {
        List<Answer<NodeReport>> answers = new ArrayList<>();
        Set<Route> tried = new HashSet<>();
        for (Collection<Route> next = given; !next.isEmpty(); next = further(answers, tried)) {
            tried.addAll(next);
            askAll(
                            next,
                            (route, stub) ->
                                    stub.status(
                                            NodeReportRequest.newBuilder()
                                                    .setAllNodes(given.contains(route))
                                                    .build()))
                    .stream()
                    .filter(Nodes::isUsable)
                    .forEach(answers::add);
            learn(answers);
        }
        requireAccepted(answers);
        routes = answers.stream().map(Answer::route).toList();
        return answers.stream()
                .map(it ->
                        answer(it.route(), it.value(), it.failure(), it.sentMs(), it.receivedMs()))
                .toList();
    }

    boolean logsInWithPassword() {
        return address.login() instanceof ClusterAddress.Login.Password;
    }

    /// An older node ignores the name of the node behind it, and describes itself.
    private static boolean isUsable(Answer<NodeReport> answer) {
        String behind = answer.route().behind();
        return behind.isEmpty()
                || (answer.value() != null && answer.value().getNode().equals(behind));
    }

    /// Finds the routes again in the background. The future does not fail.
    CompletableFuture<Void> refresh() {
        return CompletableFuture.runAsync(
                () -> {
                    try {
                        var _ = reports();
                    } catch (IOException e) {
                        LOG.debug("the nodes refuse to report", e);
                    }
                },
                threads);
    }

    /// Returns the responses of the endpoints that have responded.
    static <T> List<T> values(Collection<Answer<T>> answers) {
        return answers.stream().map(Answer::value).filter(Objects::nonNull).toList();
    }

    /// Groups the names of the nodes whose reports are `wanted` by a reported value. Values and names are sorted.
    static <V extends Comparable<V>> Map<V, Set<String>> namesBy(
            List<NodeReport> reports, Predicate<NodeReport> wanted, Function<NodeReport, V> value) {
        Map<V, Set<String>> names = new TreeMap<>();
        for (NodeReport report : reports) {
            if (wanted.test(report)) {
                names.computeIfAbsent(value.apply(report), _ -> new TreeSet<>())
                        .add(report.getNode());
            }
        }
        return names;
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
        for (String node : named.stream().map(MemberReport::getNode).sorted().toList()) {
            if (covered.add(node)) {
                missing.add(node + ": its client URL is not known, so add it to --endpoints");
            }
        }
        if (clusterNodes > covered.size()) {
            missing.add(
                    "nodes outside the tenant's Raft group, unless you add them to --endpoints");
        }
        return missing;
    }

    private void learn(List<Answer<NodeReport>> answers) {
        List<MemberReport> members = new ArrayList<>();
        for (Answer<NodeReport> answer : answers) {
            if (answer.value() != null) {
                names.put(answer.route(), answer.value().getNode());
                members.addAll(membersOf(answer.value()));
                clusterNodes = answer.value().getClusterNodes();
            }
        }
        if (!members.isEmpty()) {
            named = List.copyOf(members);
        }
    }

    /// Returns the next route to try for each node that has not reported.
    private Collection<Route> further(List<Answer<NodeReport>> answers, Set<Route> tried)
            throws IOException {
        Map<String, Route> next = new TreeMap<>();
        Set<String> relayed = tried.stream().map(Route::behind).collect(Collectors.toSet());
        for (Answer<NodeReport> answer : answers) {
            if (answer.value() != null && answer.route().behind().isEmpty()) {
                membersOf(answer.value()).stream()
                        .filter(member ->
                                member.getResponds() && !relayed.contains(member.getNode()))
                        .forEach(member ->
                                next.putIfAbsent(
                                        member.getNode(),
                                        new Route(answer.route().endpoint(), member.getNode())));
            }
        }
        Set<String> reported =
                values(answers).stream().map(NodeReport::getNode).collect(Collectors.toSet());
        next.keySet().removeAll(reported);
        for (MemberReport member : named) {
            URI url = reported.contains(member.getNode()) ? null : urlOf(member);
            if (url != null) {
                Route direct = new Route(url, "");
                names.putIfAbsent(direct, member.getNode());
                if (!tried.contains(direct) && next.putIfAbsent(member.getNode(), direct) == null) {
                    add(url);
                }
            }
        }
        return new LinkedHashSet<>(next.values());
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
