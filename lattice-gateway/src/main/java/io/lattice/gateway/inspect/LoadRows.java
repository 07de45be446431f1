package io.lattice.gateway.inspect;

import io.lattice.proto.inspect.LoadRow;
import io.lattice.proto.inspect.LoadRowOrBuilder;
import io.lattice.proto.inspect.TenantLoad;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/// Adds and subtracts the figures of `LoadRow`s, and knows which methods are ordinary requests.
public final class LoadRows {
    /// The methods that applications wait for. Others, such as Defragment, take long by their nature. A row without a method
    /// holds the rest of a tenant that calls many.
    private static final Set<String> ORDINARY =
            Set.of(
                    "",
                    "Range",
                    "RangeStream",
                    "Put",
                    "DeleteRange",
                    "Txn",
                    "LeaseGrant",
                    "LeaseRevoke",
                    "LeaseTimeToLive",
                    "Authenticate",
                    "Unlock",
                    "Proclaim",
                    "Resign");

    private static final Set<String> WRITES = Set.of("Put", "DeleteRange", "Txn");

    private LoadRows() {}

    /// Adds the figures of a row to a sum, whose names stay.
    public static void add(LoadRow.Builder sum, LoadRowOrBuilder row) {
        add(sum, row, 1);
        sum.setSlowestNanos(Math.max(sum.getSlowestNanos(), row.getSlowestNanos()));
    }

    private static void add(LoadRow.Builder sum, LoadRowOrBuilder row, int sign) {
        sum.setCalls(sum.getCalls() + sign * row.getCalls())
                .setErrors(sum.getErrors() + sign * row.getErrors())
                .setRefused(sum.getRefused() + sign * row.getRefused())
                .setExhausted(sum.getExhausted() + sign * row.getExhausted())
                .setReceivedBytes(sum.getReceivedBytes() + sign * row.getReceivedBytes())
                .setSentBytes(sum.getSentBytes() + sign * row.getSentBytes())
                .setEvents(sum.getEvents() + sign * row.getEvents())
                .setTimedCalls(sum.getTimedCalls() + sign * row.getTimedCalls())
                .setSlowCalls(sum.getSlowCalls() + sign * row.getSlowCalls())
                .setNanos(sum.getNanos() + sign * row.getNanos());
    }

    /// Returns the sum of some rows, without names.
    public static LoadRow total(Collection<? extends LoadRowOrBuilder> rows) {
        LoadRow.Builder sum = LoadRow.newBuilder();
        rows.forEach(row -> add(sum, row));
        return sum.build();
    }

    /// Returns what a total has beyond some of its parts. The slowest call is known only if no part has it.
    public static LoadRow rest(LoadRow total, Collection<LoadRow> parts) {
        LoadRow listed = total(parts);
        LoadRow.Builder rest = total.toBuilder();
        add(rest, listed, -1);
        return (listed.getSlowestNanos() < total.getSlowestNanos()
                        ? rest
                        : rest.clearSlowestNanos())
                .build();
    }

    /// Returns the rows of the ordinary requests in some loads.
    public static List<LoadRow> ordinary(List<TenantLoad> loads) {
        return loads.stream()
                .flatMap(load -> load.getMethodsList().stream())
                .filter(LoadRows::isOrdinary)
                .toList();
    }

    private static boolean isOrdinary(LoadRowOrBuilder row) {
        return ORDINARY.contains(row.getMethod());
    }

    /// Returns whether a row's calls count as writes, which all transactions do.
    public static boolean isWrite(LoadRow row) {
        return WRITES.contains(row.getMethod());
    }

    /// Returns the number of calls that the server has failed, or that a quota or a limit has refused.
    public static long failed(LoadRowOrBuilder row) {
        return row.getErrors() + row.getExhausted() + row.getRefused();
    }

    /// Returns the mean duration of a row's timed calls, or 0.
    public static double meanMillis(LoadRow row) {
        return (double) row.getNanos() / 1e6 / (double) Math.max(1, row.getTimedCalls());
    }

    /// Returns a row's largest share in any measure of a total.
    public static double weight(LoadRowOrBuilder row, LoadRow total) {
        double load =
                Math.max(
                        share(row.getCalls(), total.getCalls()),
                        share(row.getEvents(), total.getEvents()));
        double bytes =
                Math.max(
                        share(row.getReceivedBytes(), total.getReceivedBytes()),
                        share(row.getSentBytes(), total.getSentBytes()));
        double trouble =
                Math.max(
                        share(row.getNanos(), total.getNanos()),
                        share(
                                row.getSlowCalls() + failed(row),
                                total.getSlowCalls() + failed(total)));
        return Math.max(load, Math.max(bytes, trouble));
    }

    private static double share(long part, long whole) {
        return (double) part / (double) Math.max(1, whole);
    }
}
