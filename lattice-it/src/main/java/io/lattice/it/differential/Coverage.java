package io.lattice.it.differential;

import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Counts the requests of a differential test by RPC and by the oracle's (etcd's) outcome, so that
/// a run can show what it exercised.
public final class Coverage {
    private final Map<String, Long> counts = new TreeMap<>();
    private long requests;

    void count(Call call, StoreReply reply) {
        requests++;
        String outcome = reply.isOk() ? "OK" : reply.text().replaceAll("\\d+", "N");
        counts.merge(call.title() + ": " + outcome, 1L, Long::sum);
    }

    /// Returns the number of requests that both stores responded to.
    public long requests() {
        return requests;
    }

    /// Returns how often an RPC had an outcome, which is "OK" or the error's text.
    public long of(String title, String outcome) {
        return counts.getOrDefault(title + ": " + outcome, 0L);
    }

    /// Returns one line for each RPC and outcome.
    @Override
    public String toString() {
        return counts.entrySet().stream()
                .map(entry -> "%8d  %s".formatted(entry.getValue(), entry.getKey()))
                .collect(Collectors.joining(System.lineSeparator()));
    }
}
