package io.lattice.cli.inspect;

import io.lattice.cli.client.EtcdException;
import io.lattice.proto.inspect.LoadRequest;
import io.lattice.proto.inspect.LoadResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Polls the load of all nodes. A node that is slow to respond does not hold up the others, and its
/// figures join a later sample. Thread-safe.
public final class LoadSampler {
    private static final Logger LOG = LoggerFactory.getLogger(LoadSampler.class);

    /// A refresh makes every node probe its links, and a node may be down for long.
    private static final long REFRESH_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Nodes nodes;
    private final Lock sampling = new ReentrantLock();

    // Guarded by the lock.
    private final Map<Nodes.Route, CompletableFuture<Nodes.Answer<LoadResponse>>> inFlight =
            new LinkedHashMap<>();
    private final Map<Nodes.Route, LoadResponse> previous = new HashMap<>();
    private boolean discovered;
    private long nextRefreshNanos = System.nanoTime();
    private CompletableFuture<Void> refresh = CompletableFuture.completedFuture(null);

    /// What the nodes have counted since the previous sample.
    ///
    /// @param missing the endpoints that have not responded, each with the reason
    public record Sample(List<LoadResponse> responses, List<String> missing) {}

    public LoadSampler(Nodes nodes) {
        this.nodes = nodes;
    }

    /// Takes a sample. The first one is empty, and makes the nodes count.
    ///
    /// @param wait how long to wait for slow nodes
    /// @throws IOException if the cluster refuses the call
    public Sample sample(Duration wait) throws IOException, InterruptedException {
        sampling.lockInterruptibly();
        try {
            if (!discovered) {
                discovered = nodes.reports().stream().anyMatch(answer -> answer.value() != null);
            }
            List<Nodes.Route> routes = nodes.routes();
            inFlight.keySet().retainAll(routes);
            routes.forEach(route -> inFlight.computeIfAbsent(route, this::ask));
            awaitResponses(wait);
            return collect(routes);
        } finally {
            sampling.unlock();
        }
    }

    private CompletableFuture<Nodes.Answer<LoadResponse>> ask(Nodes.Route route) {
        LoadResponse last = previous.get(route);
        LoadRequest request =
                last == null
                        ? LoadRequest.getDefaultInstance()
                        : LoadRequest.newBuilder().setFrom(last.getNext()).build();
        return nodes.ask(route, stub -> stub.load(request));
    }

    private void awaitResponses(Duration wait) throws InterruptedException {
        try {
            CompletableFuture.allOf(inFlight.values().toArray(CompletableFuture<?>[]::new))
                    .get(wait.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            LOG.debug("a node is slow to report its load", e);
        } catch (ExecutionException e) {
            throw new IllegalStateException("internal error: asking a node has failed", e);
        }
    }

    private Sample collect(List<Nodes.Route> routes) throws EtcdException {
        List<Nodes.Answer<LoadResponse>> answers = new ArrayList<>();
        for (Nodes.Route route : routes) {
            CompletableFuture<Nodes.Answer<LoadResponse>> call = inFlight.get(route);
            if (call != null && call.isDone()) {
                inFlight.remove(route);
                answers.add(call.join());
            } else {
                answers.add(nodes.pending(route));
            }
        }
        Nodes.requireAccepted(answers);
        if (refresh.isDone()
                && System.nanoTime() - nextRefreshNanos >= 0
                && answers.stream().anyMatch(answer -> answer.failure() != null)) {
            refresh = nodes.refresh();
            nextRefreshNanos = System.nanoTime() + REFRESH_PAUSE_NANOS;
        }
        // Two endpoints may lead to the same node.
        Map<String, LoadResponse> byNode = new TreeMap<>();
        for (Nodes.Answer<LoadResponse> answer : answers) {
            if (answer.value() != null) {
                previous.put(answer.route(), answer.value());
                byNode.putIfAbsent(answer.value().getNode(), answer.value());
            }
        }
        return new Sample(List.copyOf(byNode.values()), nodes.missing(answers, byNode.keySet()));
    }
}
