package io.lattice.gateway.inspect;

import com.google.protobuf.ByteString;
import io.lattice.gateway.admission.CallTrace;
import io.lattice.gateway.admission.ClientId;
import io.lattice.proto.inspect.LoadRow;
import io.lattice.proto.inspect.StageTime;
import io.lattice.proto.inspect.TenantLoad;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// Sums calls by who made them and what they concerned. The number of rows is bounded, so that random keys cannot fill the
/// heap: see `LoadRow`. Beyond that bound there is one row for each tenant and method. Thread-safe.
final class LoadTable {
    private static final int ROWS_WITH_PREFIX_MAX = 800;
    private static final int ROWS_MAX = 1_000;

    /// A client with rare but large calls would find a table full of small ones, so such calls may add further rows.
    private static final int LARGE_BYTES = 100_000;

    private static final int ROWS_WITH_LARGE_CALLS_MAX = 1_200;
    private static final int ERRORS_PER_ROW_MAX = 8;

    private final Map<Label, Sums> rows = new ConcurrentHashMap<>();
    private final AtomicInteger rowsWithClient = new AtomicInteger();

    /// What the calls of a row have in common; see `LoadRow`.
    record Label(
            String tenant,
            String tenantId,
            String client,
            String user,
            String address,
            String method,
            @Nullable ByteString prefix) {
        Label withoutPrefix() {
            return new Label(tenant, tenantId, client, user, address, method, null);
        }

        Label withoutClient(String keptMethod) {
            return new Label(tenant, tenantId, "", "", "", keptMethod, null);
        }

        boolean hasClient() {
            return !address.isEmpty() || !client.isEmpty() || !user.isEmpty();
        }
    }

    /// The figures of a row; see `LoadRow`. Its monitor guards them.
    static final class Sums {
        private final LoadRow.Builder row = LoadRow.newBuilder();
        private final long[] stageNanos = new long[CallTrace.STAGES.size()];
        private final Map<String, Long> errors = new HashMap<>();

        synchronized void addRequest(long bytes) {
            row.setCalls(row.getCalls() + 1).setReceivedBytes(row.getReceivedBytes() + bytes);
        }

        synchronized void addResponse(long bytes, long events) {
            row.setSentBytes(row.getSentBytes() + bytes).setEvents(row.getEvents() + events);
        }

        /// Counts a whole call that has ended.
        synchronized void addCall(
                long receivedBytes, long sentBytes, CallTrace trace, boolean slow) {
            long nanos = trace.elapsedNanos();
            row.setCalls(row.getCalls() + 1)
                    .setReceivedBytes(row.getReceivedBytes() + receivedBytes)
                    .setSentBytes(row.getSentBytes() + sentBytes)
                    .setTimedCalls(row.getTimedCalls() + 1)
                    .setNanos(row.getNanos() + nanos)
                    .setSlowestNanos(Math.max(row.getSlowestNanos(), nanos))
                    .setSlowCalls(row.getSlowCalls() + (slow ? 1 : 0));
            for (int i = 0; i < stageNanos.length; i++) {
                stageNanos[i] += trace.nanosIn(CallTrace.STAGES.get(i));
            }
        }

        /// Counts a failure of the server, or else a call that has ended with `RESOURCE_EXHAUSTED`.
        synchronized void addFailure(boolean ofServer, String text) {
            if (ofServer) {
                row.setErrors(row.getErrors() + 1);
            } else {
                row.setExhausted(row.getExhausted() + 1);
            }
            note(text);
        }

        synchronized void addRefusal() {
            row.setCalls(row.getCalls() + 1).setRefused(row.getRefused() + 1);
            note("refused by a rate quota, or by a client's limit or block");
        }

        private void note(String error) {
            if (errors.size() < ERRORS_PER_ROW_MAX || errors.containsKey(error)) {
                errors.merge(error, 1L, Long::sum);
            }
        }

        private synchronized void add(LoadRow other) {
            LoadRows.add(row, other);
        }

        private synchronized LoadRow figures() {
            return row.build();
        }

        /// Returns a load with the total, the errors and the stages.
        private synchronized TenantLoad.Builder toLoad() {
            TenantLoad.Builder load =
                    TenantLoad.newBuilder().setTotal(row.build()).putAllErrors(errors);
            for (StageTime.Stage stage : CallTrace.STAGES) {
                load.addStagesBuilder()
                        .setStage(stage)
                        .setMicros(TimeUnit.NANOSECONDS.toMicros(stageNanos[stage.getNumber()]));
            }
            return load;
        }
    }

    /// Returns the row in which calls with a label count.
    Sums row(Label label) {
        return row(label, 0);
    }

    /// Returns the row for a call of a known size.
    Sums row(Label label, long bytes) {
        Sums known = rows.get(label);
        if (known != null) {
            return known;
        }
        int size = rowsWithClient.get();
        Label kept = label;
        if (size >= (bytes < LARGE_BYTES ? ROWS_WITH_PREFIX_MAX : ROWS_WITH_LARGE_CALLS_MAX)) {
            kept = label.withoutPrefix();
            if (size >= ROWS_MAX && !rows.containsKey(kept)) {
                kept = label.withoutClient(label.method());
            }
        }
        Sums shared = rows.get(kept);
        return shared != null ? shared : rows.computeIfAbsent(kept, this::newRow);
    }

    private Sums newRow(Label label) {
        if (label.hasClient() || label.prefix() != null) {
            rowsWithClient.incrementAndGet();
        }
        return new Sums();
    }

    /// Adds the rows that a viewer may see to another table.
    void addTo(LoadTable other, Viewer viewer) {
        rows.forEach((label, sums) -> {
            if (viewer.seesClientsOf(label.tenant(), label.tenantId())) {
                LoadRow row = sums.figures();
                other.row(
                                label,
                                (row.getReceivedBytes() + row.getSentBytes())
                                        / Math.max(1, row.getCalls()))
                        .add(row);
            } else if (viewer.isAdministrator()) {
                other.row(label.withoutClient("")).add(sums.figures());
            }
        });
    }

    /// Adds all rows to a summary.
    void addTo(LoadSummary summary) {
        rows.forEach((label, sums) -> {
            TenantLoad.Builder load =
                    sums.toLoad()
                            .setName(label.tenant())
                            .setId(LoadSummary.idOf(label.tenant(), label.tenantId()));
            LoadRow ofMethod = load.getTotal().toBuilder().setMethod(label.method()).build();
            load.addMethods(ofMethod);
            if (label.hasClient()) {
                load.addClients(
                        ofMethod.toBuilder()
                                .setClient(label.client())
                                .setUser(label.user())
                                .setAddress(ClientId.at("", label.address()).host()));
            }
            if (label.prefix() != null) {
                load.addPrefixes(ofMethod.toBuilder().setPrefix(label.prefix()));
            }
            summary.add(load.build());
        });
    }

    /// Returns the rows as `Load` lists them.
    List<LoadRow> rows() {
        LoadTable listed = new LoadTable();
        rows.forEach((label, sums) ->
                listed.rows
                        .computeIfAbsent(
                                label.hasClient() ? label : label.withoutClient(""),
                                _ -> new Sums())
                        .add(sums.figures()));
        List<LoadRow> all = new ArrayList<>();
        listed.rows.forEach((label, sums) -> {
            LoadRow.Builder row =
                    sums.figures().toBuilder()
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
