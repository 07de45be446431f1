package io.lattice.cli.past;

import com.google.common.collect.Iterables;
import io.lattice.cli.inspect.LoadDimension;
import io.lattice.cli.inspect.LoadRates;
import io.lattice.cli.inspect.LoadSampler;
import io.lattice.gateway.inspect.LoadRows;
import io.lattice.proto.console.LoadView;
import io.lattice.proto.inspect.Interval;
import io.lattice.proto.inspect.LoadResponse;
import io.lattice.proto.inspect.LoadRow;
import io.lattice.proto.inspect.TenantLoad;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// Turns the nodes' records of a past time into the rates that `lattice top` shows.
public final class PastLoad {
    /// Why [LoadDimension#CONNECTION] cannot be used for a past time.
    public static final String NO_CONNECTIONS =
            "the record does not tell a client's connections apart. Group by client instead.";

    private PastLoad() {}

    /// Returns the load of the intervals that a period overlaps.
    ///
    /// @throws IOException also if no node has recorded that time
    public static LoadView of(Records records, long second, int seconds, LoadDimension by)
            throws IOException {
        long first = Records.intervalOf(second);
        Map<String, Interval> nodes = records.sum(first, first + seconds);
        if (nodes.isEmpty()) {
            throw new IOException(PastText.NO_RECORD);
        }
        List<LoadResponse> responses = new ArrayList<>();
        nodes.forEach((node, interval) -> {
            LoadResponse.Builder response =
                    LoadResponse.newBuilder()
                            .setNode(node)
                            .setNanos(TimeUnit.MILLISECONDS.toNanos(interval.getMillis()));
            for (TenantLoad load : interval.getTenantsList()) {
                rows(load, by)
                        .forEach(
                                row -> response.addRows(row.toBuilder().setTenant(load.getName())));
            }
            responses.add(response.build());
        });
        List<String> missing = new ArrayList<>(records.missing());
        records.nodes().stream()
                .filter(node -> !nodes.containsKey(node))
                .forEach(node -> missing.add(node + ": it has no record of that time"));
        return LoadRates.of(List.of(new LoadSampler.Sample(responses, missing)), by).toBuilder()
                .setFirstSecond(first)
                .build();
    }

    private static List<LoadRow> rows(TenantLoad load, LoadDimension by) {
        return switch (by) {
            case METHOD -> load.getMethodsList();
            // An administrator gets the methods of other tenants only as a sum without a name.
            case TENANT ->
                    withRest(load, load.getName().isEmpty() ? List.of() : load.getMethodsList());
            case PREFIX -> withRest(load, load.getPrefixesList());
            // Elsewhere an address ends with a port.
            case CLIENT, CONNECTION, USER ->
                    withRest(
                            load,
                            load.getClientsList().stream()
                                    .map(row ->
                                            row.toBuilder()
                                                    .setAddress(row.getAddress() + ":0")
                                                    .build())
                                    .toList());
        };
    }

    private static List<LoadRow> withRest(TenantLoad load, List<LoadRow> listed) {
        List<LoadRow> rows = new ArrayList<>(listed);
        // The unlisted calls keep their methods, so that writes count as such. An administrator may
        // see methods without a total.
        if (LoadRows.total(load.getMethodsList()).getCalls() == load.getTotal().getCalls()) {
            for (LoadRow method : Iterables.filter(load.getMethodsList(), LoadRows::isWrite)) {
                addRest(
                        rows,
                        method,
                        listed.stream()
                                .filter(row -> row.getMethod().equals(method.getMethod()))
                                .toList());
            }
        }
        addRest(rows, load.getTotal(), List.copyOf(rows));
        return rows;
    }

    private static void addRest(List<LoadRow> rows, LoadRow total, List<LoadRow> parts) {
        LoadRow rest = LoadRows.rest(total, parts);
        if (rest.getCalls() > 0 || rest.getSentBytes() > 0) {
            rows.add(rest);
        }
    }
}
