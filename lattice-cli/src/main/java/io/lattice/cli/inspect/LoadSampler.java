package io.lattice.cli.inspect;

import io.lattice.cli.client.EtcdException;
import io.lattice.proto.inspect.LoadRequest;
import io.lattice.proto.inspect.LoadResponse;
import java.io.IOException;
import java.net.URI;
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

    private final Nodes nodes;
    private final Lock sampling = new ReentrantLock();

    // Guarded by the lock.
    private final Map<URI, CompletableFuture<Nodes.Answer<LoadResponse>>> inFlight =
            new LinkedHashMap<>();
    private final Map<URI, LoadResponse> previous = new HashMap<>();
    private boolean discovered;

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
            nodes.endpoints().forEach(endpoint -> inFlight.computeIfAbsent(endpoint, this::ask));
            awaitResponses(wait);
            return collect();
        } finally {
            sampling.unlock();
        }
    }

    private CompletableFuture<Nodes.Answer<LoadResponse>> ask(URI endpoint) {
        LoadResponse last = previous.get(endpoint);
        LoadRequest request =
                last == null
                        ? LoadRequest.getDefaultInstance()
                        : LoadRequest.newBuilder().setFrom(last.getNext()).build();
        return nodes.ask(endpoint, stub -> stub.load(request));
    }

    private void awaitResponses(Duration wait) throws InterruptedException {
        try {
            CompletableFuture.allOf(inFlight.values().toArray(CompletableFuture<?>[]::new))
                    .get(wait.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            LOG.debug("a node is slow to report its load", e);
        } catch (ExecutionException e) {
            throw new IllegalStateException("asking a node has failed", e);
        }
    }

    private Sample collect() throws EtcdException {
        List<Nodes.Answer<LoadResponse>> answers = new ArrayList<>();
        for (URI endpoint : nodes.endpoints()) {
            CompletableFuture<Nodes.Answer<LoadResponse>> call = inFlight.get(endpoint);
            if (call != null && call.isDone()) {
                inFlight.remove(endpoint);
                answers.add(call.join());
            } else {
                answers.add(nodes.answer(endpoint, null, null));
            }
        }
        Nodes.requireAccepted(answers);
        // Two endpoints may lead to the same node.
        Map<String, LoadResponse> byNode = new TreeMap<>();
        for (Nodes.Answer<LoadResponse> answer : answers) {
            if (answer.value() != null) {
                previous.put(answer.endpoint(), answer.value());
                byNode.putIfAbsent(answer.value().getNode(), answer.value());
            }
        }
        return new Sample(List.copyOf(byNode.values()), nodes.missing(answers, byNode.keySet()));
    }
}
