package io.lattice.cli.recovery;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import io.lattice.cli.terminal.Table;
import io.lattice.cli.terminal.Terminals;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.recovery.GroupCopy;
import io.lattice.proto.recovery.NodeSurvey;
import io.lattice.proto.recovery.RecoveryAdvice.CopyFacts;
import io.lattice.proto.recovery.TenantData;
import io.lattice.server.recovery.DataCopy;
import io.lattice.server.time.Moments;
import io.lattice.statemachine.keyspace.Revision;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// The table of all copies, with which `lattice recover` begins.
final class CopyTable {
    private static final int TENANTS_MAX = 3;
    private static final String UNRECORDED = "not recorded";

    private CopyTable() {}

    static List<CopyFacts> rows(SurveyedGroup group) {
        Set<String> names = new LinkedHashSet<>(group.members(null).keySet());
        group.copies().forEach(copy -> names.add(copy.name()));
        return names.stream().map(name -> row(group, name)).toList();
    }

    private static CopyFacts row(SurveyedGroup group, String name) {
        CopyFacts.Builder row = CopyFacts.newBuilder().setGroup(group.name()).setName(name);
        DataCopy copy = group.copy(name);
        NodeSurvey node = group.node(name);
        if (copy == null) {
            return row.setState(withoutCopy(group, node))
                    .setCluster(cluster(group.described(name)))
                    .build();
        }
        GroupCopy data = copy.data();
        Maps.filterValues(data.getTenantsMap(), it -> it.getRevision() > Revision.EMPTY)
                .forEach((tenant, state) -> row.putRevisions(tenant, state.getRevision()));
        data.getTenantsMap().values().stream()
                .mapToLong(TenantData::getWrittenSecond)
                .max()
                .ifPresent(row::setWrittenSecond);
        String idle =
                node.getRunning()
                        ? "runs, but does not serve"
                        : data.getTruncated() ? "stopped, read only in part" : "stopped";
        String state = data.getLeads() ? "leads" : copy.serves() ? "serves" : idle;
        return row.setState(copy.isBackup() ? "saved" : state)
                .setCluster(cluster(data))
                .addAllMembers(new TreeSet<>(data.getAddressesMap().keySet()))
                .build();
    }

    private static String cluster(GroupCopy data) {
        return data.getLogId() == 0 ? "" : "%016x".formatted(data.getLogId());
    }

    private static String withoutCopy(SurveyedGroup group, NodeSurvey node) {
        if (node.getNodeId().isEmpty()) {
            return "does not respond";
        }
        String running = node.getRunning() ? "runs, " : "stopped, ";
        GroupCopy described = group.described(node.getNodeId());
        if (!described.getDamage().isEmpty()) {
            return running + "has a damaged store, and a log up to entry " + described.getIndex();
        }
        return running
                + (node.containsCopies(group.name())
                        ? "has not opened its data"
                        : node.getDamage().isEmpty() ? "has no data" : "its data is unusable");
    }

    static List<String> lines(List<CopyFacts> rows) {
        Table table =
                new Table("GROUP", "COPY", "STATE", "CLUSTER", "MEMBERS", "REVISION", "LAST WRITE");
        for (CopyFacts row : rows) {
            boolean saved = row.getState().equals("saved");
            String members = saved ? UNRECORDED : String.join(",", row.getMembersList());
            long second = row.getWrittenSecond();
            String time =
                    second > 0
                            ? Moments.format(second)
                            : row.getRevisionsCount() > 0 ? UNRECORDED : "";
            String revisions =
                    members.isEmpty() && row.getRevisionsCount() == 0
                            ? ""
                            : revisions(row.getRevisionsMap());
            table.add(
                    row.getGroup(),
                    row.getName(),
                    row.getState(),
                    row.getCluster(),
                    members,
                    revisions,
                    time);
        }
        return table.lines(Terminals.UNLIMITED);
    }

    private static String revisions(Map<String, Long> tenants) {
        if (Set.of(StandaloneManifest.FIRST_TENANT).containsAll(tenants.keySet())) {
            return tenants.values().stream().map(String::valueOf).findAny().orElse("empty");
        }
        List<String> named = new ArrayList<>();
        new TreeMap<>(tenants).forEach((name, revision) -> named.add(name + " " + revision));
        int more = named.size() - TENANTS_MAX;
        return String.join(", ", Iterables.limit(named, TENANTS_MAX))
                + (more > 0 ? " and " + more + " more" : "");
    }
}
