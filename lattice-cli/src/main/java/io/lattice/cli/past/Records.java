package io.lattice.cli.past;

import io.lattice.cli.client.EtcdException;
import io.lattice.cli.inspect.NodeCalls;
import io.lattice.proto.inspect.Interval;
import io.lattice.proto.inspect.RecordRequest;
import io.lattice.proto.inspect.RecordResponse;
import io.lattice.server.record.IntervalSum;
import io.lattice.server.record.RecordFolder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// The records of some nodes. A node whose record cannot be read counts as missing from then on. Not thread-safe.
public final class Records {
    private final SortedSet<String> nodes;
    private final List<String> missing;
    private final Pages pages;

    /// Reads a page of a node's record.
    @FunctionalInterface
    public interface Pages {
        RecordResponse read(String node, RecordRequest request) throws IOException;
    }

    /// Receives the intervals of one node after another, each node's in the order of their hours.
    @FunctionalInterface
    public interface Sink {
        void accept(String node, Interval interval) throws IOException;
    }

    /// Thrown when the record of no node can be read.
    public static final class UnreadableException extends IOException {
        private static final long serialVersionUID = 1L;

        UnreadableException(List<String> missing) {
            super("no node's record can be read: " + String.join("; ", missing));
        }
    }

    /// Creates the reader.
    ///
    /// @param missing describes the other nodes of the cluster
    public Records(Collection<String> nodes, List<String> missing, Pages pages) {
        this.nodes = new TreeSet<>(nodes);
        this.missing = new ArrayList<>(missing);
        this.pages = pages;
    }

    /// Returns the records of the running nodes.
    public static Records of(NodeCalls cluster) {
        return new Records(
                cluster.reports().keySet(),
                cluster.missing(),
                (node, request) -> cluster.call(node, stub -> stub.readRecord(request)));
    }

    /// Returns the second at which the interval with a second begins.
    public static long intervalOf(long second) {
        return second - Math.floorMod(second, RecordFolder.INTERVAL_SECONDS);
    }

    /// Returns the request for all intervals of a period, without names.
    public static RecordRequest.Builder during(long firstSecond, long endSecond) {
        return RecordRequest.newBuilder().setFirstSecond(firstSecond).setEndSecond(endSecond);
    }

    public List<String> nodes() {
        return List.copyOf(nodes);
    }

    /// Describes the nodes that are left out, each with the reason.
    public List<String> missing() {
        return List.copyOf(missing);
    }

    /// Reads all pages from all nodes.
    ///
    /// @throws IOException if no node's record can be read, or if the sink fails
    public void read(RecordRequest.Builder request, Sink sink) throws IOException {
        for (String node : nodes()) {
            try {
                RecordResponse page = RecordResponse.getDefaultInstance();
                do {
                    page = pages.read(node, request.setFrom(page.getNext()).build());
                    for (Interval interval : page.getIntervalsList()) {
                        sink.accept(node, interval);
                    }
                } while (page.getNext() != 0);
            } catch (EtcdException e) {
                nodes.remove(node);
                missing.add(node + ": " + e.brief());
            }
        }
        if (nodes.isEmpty()) {
            throw new UnreadableException(missing);
        }
    }

    /// Returns one interval for each node that has a record of a period, with the heaviest clients and prefixes.
    SortedMap<String, Interval> sum(long firstSecond, long endSecond) throws IOException {
        Map<String, IntervalSum> sums = new TreeMap<>();
        read(
                during(firstSecond, endSecond)
                        .setStepSeconds(RecordFolder.HOUR_SECONDS)
                        .setNames(true),
                (node, interval) ->
                        sums.computeIfAbsent(node, _ -> new IntervalSum()).add(interval));
        SortedMap<String, Interval> built = new TreeMap<>();
        sums.forEach((node, sum) -> built.put(node, sum.build()));
        return built;
    }
}
