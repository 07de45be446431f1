package io.lattice.gateway.inspect;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.lattice.gateway.admission.Tenant;
import io.lattice.proto.inspect.LoadRow;
import io.lattice.proto.inspect.StageTime;
import io.lattice.proto.inspect.TenantLoad;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;

/// Sums `TenantLoad`s, and chooses the heaviest tenants, clients and prefixes that fit into a number of bytes. The totals stay
/// exact, because the tenants that do not fit are summed without a name. Not thread-safe.
public final class LoadSummary {
    private static final int METHODS_MAX = 12;
    private static final int ERRORS_MAX = 4;

    /// The tag and the length of a nested message.
    private static final int NESTING_BYTES = 4;

    private final Map<Long, Part> tenants = new HashMap<>();

    private record RowName(
            String client, String user, String address, String method, ByteString prefix) {}

    /// A client or a prefix that may be listed.
    private record Candidate(
            Part tenant,
            LoadRow.Builder row,
            BiConsumer<TenantLoad.Builder, LoadRow> list,
            double weight) {}

    /// The sums of one tenant.
    private static final class Part {
        private final String name;
        private final long id;
        private final LoadRow.Builder total = LoadRow.newBuilder();
        private final Map<RowName, LoadRow.Builder> methods = new HashMap<>();
        private final Map<RowName, LoadRow.Builder> clients = new HashMap<>();
        private final Map<RowName, LoadRow.Builder> prefixes = new HashMap<>();
        private final Map<String, Long> errors = new HashMap<>();
        private final Map<StageTime.Stage, Long> stages = new EnumMap<>(StageTime.Stage.class);

        Part(String name, long id) {
            this.name = name;
            this.id = id;
        }

        void add(TenantLoad load) {
            LoadRows.add(total, load.getTotal());
            add(methods, load.getMethodsList());
            add(clients, load.getClientsList());
            add(prefixes, load.getPrefixesList());
            load.getErrorsMap().forEach((text, count) -> errors.merge(text, count, Long::sum));
            load.getStagesList()
                    .forEach(time -> stages.merge(time.getStage(), time.getMicros(), Long::sum));
        }

        private static void add(Map<RowName, LoadRow.Builder> sums, List<LoadRow> rows) {
            for (LoadRow row : rows) {
                RowName name =
                        new RowName(
                                row.getClient(),
                                row.getUser(),
                                row.getAddress(),
                                row.getMethod(),
                                row.getPrefix());
                LoadRow.Builder sum = sums.get(name);
                if (sum == null) {
                    sums.put(name, row.toBuilder());
                } else {
                    LoadRows.add(sum, row);
                }
            }
        }

        /// Returns the load without clients and prefixes.
        TenantLoad.Builder sums() {
            LoadRow whole = total.build();
            TenantLoad.Builder load =
                    TenantLoad.newBuilder().setName(name).setId(id).setTotal(whole);
            List<LoadRow.Builder> heaviest = new ArrayList<>(methods.values());
            heaviest.sort(Comparator.comparingDouble(row -> -LoadRows.weight(row, whole)));
            List<LoadRow.Builder> rest = new ArrayList<>();
            for (LoadRow.Builder row : heaviest) {
                if (row.getMethod().isEmpty() || load.getMethodsCount() == METHODS_MAX) {
                    rest.add(row);
                } else {
                    load.addMethods(row);
                }
            }
            if (!rest.isEmpty()) {
                load.addMethods(LoadRows.total(rest));
            }
            errors.entrySet().stream()
                    .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                    .limit(ERRORS_MAX)
                    .forEach(error -> load.putErrors(error.getKey(), error.getValue()));
            stages.forEach(
                    (stage, micros) -> load.addStagesBuilder().setStage(stage).setMicros(micros));
            return load;
        }
    }

    /// Returns the number that stands for a tenant in the record. A later tenant with the same name has another.
    public static long idOf(Tenant tenant) {
        return idOf(tenant.name(), tenant.route().tenantId());
    }

    static long idOf(String name, String tenantId) {
        return Hashing.sipHash24()
                .hashString(name + "/" + tenantId, StandardCharsets.UTF_8)
                .asLong();
    }

    /// Returns a load's sums without any name.
    public static TenantLoad anonymous(TenantLoad load) {
        return load.toBuilder().clearName().clearId().clearClients().clearPrefixes().build();
    }

    public void add(TenantLoad load) {
        tenants.computeIfAbsent(load.getId(), id -> new Part(load.getName(), id)).add(load);
    }

    public boolean isEmpty() {
        return tenants.isEmpty();
    }

    /// Adds some loads, and returns this summary.
    public LoadSummary addAll(Collection<TenantLoad> loads) {
        loads.forEach(this::add);
        return this;
    }

    /// Returns the sums. They exceed the size only if the sums without a name do, which take at most 1,800 bytes.
    public List<TenantLoad> heaviest(int bytesMax) {
        LoadRow total =
                LoadRows.total(tenants.values().stream().map(tenant -> tenant.total).toList());
        Map<Part, TenantLoad.Builder> sums = new HashMap<>();
        Part everybody = new Part("", 0);
        for (Part tenant : tenants.values()) {
            TenantLoad.Builder load = tenant.sums();
            sums.put(tenant, load);
            everybody.add(anonymous(load.build()));
        }
        // A single tenant leaves no rest.
        int left = bytesMax - (tenants.size() > 1 ? bytesOf(everybody.sums()) : 0);
        Map<Part, TenantLoad.Builder> listed = new LinkedHashMap<>();
        for (Candidate next : candidates(total)) {
            TenantLoad.Builder load = Objects.requireNonNull(sums.get(next.tenant()));
            LoadRow row = next.row().build();
            int bytes =
                    row.getSerializedSize()
                            + NESTING_BYTES
                            + (listed.containsKey(next.tenant()) ? 0 : bytesOf(load));
            if (bytes <= left) {
                left -= bytes;
                listed.put(next.tenant(), load);
                next.list().accept(load, row);
            }
        }
        List<TenantLoad> loads =
                new ArrayList<>(listed.values().stream().map(TenantLoad.Builder::build).toList());
        if (listed.size() < sums.size()) {
            Part rest = new Part("", 0);
            sums.keySet().removeAll(listed.keySet());
            sums.values().forEach(load -> rest.add(anonymous(load.build())));
            loads.add(rest.sums().build());
        }
        return loads;
    }

    private static int bytesOf(TenantLoad.Builder load) {
        return load.build().getSerializedSize() + NESTING_BYTES;
    }

    /// Returns the heaviest first. A tenant itself is a candidate too, because none of its clients need be heavy.
    private List<Candidate> candidates(LoadRow total) {
        List<Candidate> all = new ArrayList<>();
        for (Part tenant : tenants.values()) {
            if (!tenant.name.isEmpty()) {
                all.add(
                        new Candidate(
                                tenant,
                                LoadRow.newBuilder(),
                                (_, _) -> {},
                                LoadRows.weight(tenant.total, total)));
            }
            for (LoadRow.Builder row : tenant.clients.values()) {
                all.add(
                        new Candidate(
                                tenant,
                                row,
                                TenantLoad.Builder::addClients,
                                LoadRows.weight(row, total)));
            }
            for (LoadRow.Builder row : tenant.prefixes.values()) {
                all.add(
                        new Candidate(
                                tenant,
                                row,
                                TenantLoad.Builder::addPrefixes,
                                LoadRows.weight(row, total)));
            }
        }
        all.sort(Comparator.comparingDouble(Candidate::weight).reversed());
        return all;
    }
}
