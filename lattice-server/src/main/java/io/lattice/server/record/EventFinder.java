package io.lattice.server.record;

import com.google.common.base.Ascii;
import com.google.common.collect.Sets;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.inspect.LoadSummary;
import io.lattice.proto.inspect.RecordEvent;
import io.lattice.proto.inspect.RecordEvent.Kind;
import io.lattice.proto.peer.Sickness;
import io.lattice.server.observability.NodeSnapshot;
import io.lattice.server.observability.PolledState;
import io.lattice.statemachine.metrics.Activity;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// Finds a node's events by comparing each of its polls with the one before. Not thread-safe.
final class EventFinder {
    static final int TEXT_CHARS_MAX = 160;

    private static final Map<Activity, String> MAINTENANCE =
            Map.of(
                    Activity.DEFRAGMENTATION, "a defragmentation",
                    Activity.HASH, "a hash of its data",
                    Activity.HASH_KV, "a hash of its keys",
                    Activity.BACKUP, "a snapshot for a client",
                    Activity.SNAPSHOT_SEND, "sending a checkpoint to another member",
                    Activity.SNAPSHOT_INSTALL, "installing a checkpoint from the leader");

    private final Map<Activity, Activity.Figures> activities = new EnumMap<>(Activity.class);
    private Map<String, NodeSnapshot.Group> groups = Map.of();
    private Map<String, PolledState.Space> spaces = Map.of();
    private List<RecordEvent.Builder> found = new ArrayList<>();

    EventFinder() {
        MAINTENANCE.keySet().forEach(activity -> activities.put(activity, activity.figures()));
    }

    /// Returns what has happened since the previous poll, without the time.
    List<RecordEvent.Builder> since(PolledState now) {
        found = new ArrayList<>();
        Map<String, NodeSnapshot.Group> nowGroups = new HashMap<>();
        for (NodeSnapshot.Group group : now.groups()) {
            nowGroups.put(group.name(), group);
            NodeSnapshot.Group before = groups.get(group.name());
            if (before != null) {
                compare(before, group);
            }
        }
        Map<String, PolledState.Space> nowSpaces = new HashMap<>();
        for (PolledState.Space space : now.spaces()) {
            nowSpaces.put(space.tenant().name(), space);
            PolledState.Space before = spaces.get(space.tenant().name());
            if (before == null || before.tenant().keyspace() != space.tenant().keyspace()) {
                space.alarms()
                        .forEach(alarm ->
                                ofTenant(Kind.ALARM, space.tenant(), "has the alarm " + alarm));
            } else {
                compare(before, space);
            }
        }
        groups = nowGroups;
        spaces = nowSpaces;
        activities.replaceAll(this::compare);
        return found;
    }

    private void compare(NodeSnapshot.Group before, NodeSnapshot.Group now) {
        NodeSnapshot.Consensus raft = now.consensus();
        if (!Objects.equals(before.consensus().leader(), raft.leader())
                || (raft.leader() != null && before.consensus().term() != raft.term())) {
            ofGroup(
                    Kind.ELECTION,
                    now,
                    raft.leader() == null
                            ? "has no leader"
                            : "has the leader %s in term %d".formatted(raft.leader(), raft.term()));
        }
        if (!members(before).equals(members(now)) && !members(before).isEmpty()) {
            ofGroup(Kind.MEMBERSHIP, now, "has the members " + String.join(", ", members(now)));
        }
        if (!Objects.equals(before.repaired(), now.repaired())) {
            ofGroup(Kind.REPAIR, now, "was repaired on this node");
        }
        Sickness was = before.sickness();
        Sickness is = now.sickness();
        if (is != null && (was == null || was.getCause() != is.getCause())) {
            add(Kind.SICKNESS, "the node is sick: " + is.getEvidence()).setGroup(now.name());
        } else if (is == null && was != null) {
            add(Kind.SICKNESS, "the node is no longer sick").setGroup(now.name());
        }
    }

    private static List<String> members(NodeSnapshot.Group group) {
        return group.consensus().members().stream()
                .map(member -> member.nodeId() + (member.listener() ? " (learner)" : ""))
                .sorted()
                .toList();
    }

    private void compare(PolledState.Space before, PolledState.Space now) {
        Tenant tenant = now.tenant();
        if (!before.alarms().equals(now.alarms())) {
            Set<String> raised = Sets.difference(now.alarms(), before.alarms());
            raised.forEach(alarm -> ofTenant(Kind.ALARM, tenant, "got the alarm " + alarm));
            Sets.difference(before.alarms(), now.alarms())
                    .forEach(alarm ->
                            ofTenant(Kind.ALARM, tenant, "no longer has the alarm " + alarm));
        }
        if (now.compactRevision() > before.compactRevision()) {
            ofTenant(Kind.COMPACTION, tenant, "was compacted to revision " + now.compactRevision());
        }
    }

    private Activity.Figures compare(Activity activity, Activity.Figures before) {
        Activity.Figures now = activity.figures();
        if (now.succeeded() > before.succeeded()) {
            add(
                    Kind.MAINTENANCE,
                    "the node finished %s, which took %d ms"
                            .formatted(
                                    MAINTENANCE.get(activity),
                                    now.total().minus(before.total()).toMillis()));
        }
        return now;
    }

    private void ofGroup(Kind kind, NodeSnapshot.Group group, String predicate) {
        add(kind, "group " + group.name() + " " + predicate).setGroup(group.name());
    }

    private void ofTenant(Kind kind, Tenant tenant, String predicate) {
        add(kind, "tenant " + tenant.name() + " " + predicate)
                .setTenant(tenant.name())
                .setTenantId(LoadSummary.idOf(tenant));
    }

    private RecordEvent.Builder add(Kind kind, String text) {
        found.add(
                RecordEvent.newBuilder()
                        .setKind(kind)
                        .setText(Ascii.truncate(text, TEXT_CHARS_MAX, "…")));
        return found.getLast();
    }
}
