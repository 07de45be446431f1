package io.lattice.gateway.inspect;

import com.google.protobuf.ByteString;
import io.lattice.proto.inspect.LoadRow;
import io.lattice.proto.inspect.LoadRowOrBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Sums calls by who made them and what they concerned. The number of rows is bounded, so that random
/// keys cannot fill the heap: see `LoadRow`. Beyond that bound there is one row for each tenant.
/// Thread-safe.
final class LoadTable {
    private static final int ROWS_WITH_PREFIX_MAX = 800;
    private static final int ROWS_MAX = 1_000;

    private final Map<Label, Sums> rows = new ConcurrentHashMap<>();

    /// What the calls of a row have in common; see `LoadRow`.
    record Label(
            String tenant,
            String client,
            String user,
            String address,
            String method,
            @Nullable ByteString prefix) {
        Label withoutPrefix() {
            return new Label(tenant, client, user, address, method, null);
        }

        Label onlyTenant() {
            return new Label(tenant, "", "", "", "", null);
        }
    }

    /// The figures of a row; see `LoadRow`.
    static final class Sums {
        // Guarded by this.
        private final LoadRow.Builder row = LoadRow.newBuilder();

        synchronized void addRequest(long bytes) {
            row.setCalls(row.getCalls() + 1).setReceivedBytes(row.getReceivedBytes() + bytes);
        }

        synchronized void addResponse(long bytes, long events) {
            row.setSentBytes(row.getSentBytes() + bytes).setEvents(row.getEvents() + events);
        }

        synchronized void addError() {
            row.setErrors(row.getErrors() + 1);
        }

        synchronized void addRefusal() {
            addRequest(0);
            row.setRefused(row.getRefused() + 1);
        }

        synchronized void addTime(long nanos) {
            row.setTimedCalls(row.getTimedCalls() + 1)
                    .setNanos(row.getNanos() + nanos)
                    .setSlowestNanos(Math.max(row.getSlowestNanos(), nanos));
        }

        private synchronized void add(LoadRowOrBuilder other) {
            row.setCalls(row.getCalls() + other.getCalls())
                    .setErrors(row.getErrors() + other.getErrors())
                    .setRefused(row.getRefused() + other.getRefused())
                    .setReceivedBytes(row.getReceivedBytes() + other.getReceivedBytes())
                    .setSentBytes(row.getSentBytes() + other.getSentBytes())
                    .setEvents(row.getEvents() + other.getEvents())
                    .setTimedCalls(row.getTimedCalls() + other.getTimedCalls())
                    .setNanos(row.getNanos() + other.getNanos())
                    .setSlowestNanos(Math.max(row.getSlowestNanos(), other.getSlowestNanos()));
        }

        private synchronized LoadRow.Builder copy() {
            return row.clone();
        }
    }

    /// Returns the row in which calls with a label count.
    Sums row(Label label) {
        Sums known = rows.get(label);
        if (known != null) {
            return known;
        }
        int size = rows.size();
        Label coarser = size < ROWS_WITH_PREFIX_MAX ? label : label.withoutPrefix();
        return rows.computeIfAbsent(
                size < ROWS_MAX || rows.containsKey(coarser) ? coarser : label.onlyTenant(),
                _ -> new Sums());
    }

    /// Adds the rows that a viewer may see to another table.
    void addTo(LoadTable other, Viewer viewer) {
        rows.forEach((label, sums) -> {
            if (viewer.seesClientsOf(label.tenant())) {
                other.row(label).add(sums.copy());
            } else if (viewer.isAdministrator()) {
                other.row(label.onlyTenant()).add(sums.copy());
            }
        });
    }

    List<LoadRow> rows() {
        List<LoadRow> all = new ArrayList<>();
        rows.forEach((label, sums) -> {
            LoadRow.Builder row =
                    sums.copy()
                            .setTenant(label.tenant())
                            .setClient(label.client())
                            .setUser(label.user())
                            .setAddress(label.address())
                            .setMethod(label.method());
            all.add((label.prefix() == null ? row : row.setPrefix(label.prefix())).build());
        });
        return all;
    }
}
