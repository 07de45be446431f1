package io.lattice.server.catalog;

import io.grpc.CallOptions;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.peer.ComparedLogs;
import io.lattice.proto.peer.DescribeGroupRequest;
import io.lattice.proto.peer.GreetRequest;
import io.lattice.proto.peer.GroupState;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.peer.KeyspaceState;
import io.lattice.proto.store.Residence;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps a node from serving and backing up a copy of a tenant that another group has superseded. A
/// group that was restored or forced may have forgotten a move, and so may the catalog.
///
/// Such a group has a new log. All its tenants are withheld until that log is compared with the other
/// groups, on this node or on a fellow member. The file `COMPARED` lists the compared logs, so that an
/// ordinary restart waits for nobody. The groups are asked after every start nevertheless, because an
/// old disk may have been put back.
///
/// Thread-safe. After the first round, it runs on a virtual thread.
public final class StaleCopies implements AutoCloseable {
    static final String FILE = "COMPARED";

    private static final Logger LOG = LoggerFactory.getLogger(StaleCopies.class);
    private static final String FIRST = StandaloneManifest.GROUP;
    private static final Duration PAUSE = Duration.ofMillis(500);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final CheckedFile<ComparedLogs> file;
    private final CatalogManifest manifests;
    private final Blocking.Work<Boolean> readsCatalog;
    private final GroupCalls groups;

    private final PeriodicTask polling =
            PeriodicTask.onThread(
                    Thread.ofVirtual().name("lattice-stale-copies"),
                    () -> PAUSE,
                    this::round,
                    e ->
                            LOG.warn(
                                    "cannot ask the other groups whether they have newer copies of this node's tenants; will retry. No action is needed unless this repeats. If it does, check the nodes with `lattice status`.",
                                    e));

    /// The folders that a restore has left for this start. A group among them was restored to the same point
    /// as this node's groups, so nothing waits for it.
    private final Set<String> restored = new HashSet<>();

    /// The ids of this node's logs, by group.
    private final Map<String, Long> compared = new ConcurrentHashMap<>();

    private final Map<String, Long> uncompared = new ConcurrentHashMap<>();

    /// The groups that each uncompared log still waits for.
    private final Map<String, Set<String>> awaited = new ConcurrentHashMap<>();

    /// The epochs of the later copies, by the group that has told of them and by keyspace.
    private final Map<String, Map<Integer, Long>> told = new HashMap<>();

    /// The groups that have no later copy, and are not asked again.
    private final Set<String> cleared = new HashSet<>();

    /// The highest epoch in [#told], by keyspace.
    private volatile Map<Integer, Long> later = Map.of();

    /// Reads which logs are compared.
    ///
    /// @param readsCatalog reads the catalog again, and returns whether that has succeeded
    /// @throws IOException if the file is damaged
    public StaleCopies(
            Path dataDirectory,
            CatalogManifest manifests,
            Blocking.Work<Boolean> readsCatalog,
            GroupCalls groups)
            throws IOException {
        this.file = new CheckedFile<>(dataDirectory.resolve(FILE), ComparedLogs.parser());
        this.manifests = manifests;
        this.readsCatalog = readsCatalog;
        this.groups = groups;
        compared.putAll(
                Objects.requireNonNullElse(file.read(), ComparedLogs.getDefaultInstance())
                        .getLogIdsMap());
        if (FileTrees.exists(dataDirectory.resolve(RestoredState.FOLDER))
                && !FileTrees.exists(dataDirectory.resolve(LifeKeeper.FILE))) {
            FileTrees.list(dataDirectory)
                    .forEach(entry -> restored.add(entry.getFileName().toString()));
        }
    }

    /// Records that this node has opened the log of a group, which it does not serve yet.
    ///
    /// @param logId 0 if version 0.3.0 or an older one has founded the log
    public void noteLog(String group, long logId) {
        if (logId != 0 && compared.getOrDefault(group, 0L) != logId) {
            awaited.remove(group);
            uncompared.put(group, logId);
            polling.runNow();
        }
    }

    /// Returns whether this node cannot vouch for its log of a group.
    public boolean isUncompared(String group) {
        return uncompared.containsKey(group);
    }

    /// Returns whether a group's copy of a tenant is superseded, or may be. Never blocks.
    public boolean withholds(String group, Keyspace copy) {
        if (isUncompared(group) && !Set.of().equals(awaited.get(group))) {
            return true;
        }
        Map<Integer, Long> epochs = later;
        return !epochs.isEmpty()
                && copy.residence().getSince() < epochs.getOrDefault(copy.id(), 0L);
    }

    /// Returns the groups whose silence keeps this node from serving a group.
    public Set<String> awaitedBy(String group) {
        return isUncompared(group) ? awaited.getOrDefault(group, Set.of()) : Set.of();
    }

    /// Makes the first round. The node must have locked its data directory, and taken up the catalog.
    public void start() throws InterruptedException {
        round();
        polling.start();
    }

    /// Makes one round of the poll. Only one thread at a time may call this.
    void round() throws InterruptedException {
        Manifest manifest = manifests.current();
        Set<String> all = manifest.groups().keySet();
        for (Map.Entry<String, Long> log : Map.copyOf(uncompared).entrySet()) {
            if (all.size() == 1 || isVouchedFor(log.getKey())) {
                markCompared(log.getKey(), log.getValue());
            }
        }
        told.keySet().retainAll(all);
        if (all.size() > 1 && !cleared.containsAll(all)) {
            ask(manifest);
        }
        Map<Integer, Long> highest = new HashMap<>();
        told.values()
                .forEach(epochs ->
                        epochs.forEach(
                                (keyspace, epoch) -> highest.merge(keyspace, epoch, Math::max)));
        later = highest;
        Map.copyOf(uncompared)
                .forEach((group, logId) -> {
                    Set<String> others = new TreeSet<>(all);
                    others.remove(group);
                    others.removeIf(other -> restored.contains(RestoredState.folderOfGroup(other)));
                    if (cleared.containsAll(others)) {
                        markCompared(group, logId);
                        return;
                    }
                    others.removeAll(cleared);
                    others.removeAll(told.keySet());
                    if (!others.equals(awaited.put(group, others)) && !others.isEmpty()) {
                        LOG.warn(
                                "group {} serves no tenants until the groups {} respond, because they may have newer copies of its tenants. Run `lattice status` to see what to do.",
                                group,
                                others);
                    }
                });
    }

    /// Returns whether a fellow member has compared a group's log, or a reliable catalog knows where
    /// its tenants are. A group that was removed needs neither.
    private boolean isVouchedFor(String group) throws InterruptedException {
        if (!manifests.current().groups().containsKey(group)) {
            return true;
        }
        return (!group.equals(FIRST)
                        && hasComparedMember(FIRST)
                        && readsCatalog.run()
                        && manifests.current().tenants().values().stream()
                                .noneMatch(tenant ->
                                        tenant.group().equals(group)
                                                && !tenant.stay().moveTo().isEmpty()))
                || hasComparedMember(group);
    }

    private boolean hasComparedMember(String group) throws InterruptedException {
        return groups
                .callAll(
                        members(group),
                        GroupsGrpc.getDescribeMethod(),
                        DescribeGroupRequest.newBuilder().setGroup(group).build(),
                        CallOptions.DEFAULT.withDeadline(Blocking.deadline(TIMEOUT)))
                .values()
                .stream()
                .anyMatch(state -> !state.getUncompared());
    }

    private List<Manifest.Replica> members(String group) {
        Manifest.Group found = manifests.current().groups().get(group);
        return found == null ? List.of() : found.members();
    }

    private void ask(Manifest manifest) throws InterruptedException {
        List<Manifest.Tenant> tenants = List.copyOf(manifest.tenants().values());
        List<Integer> keyspaces = tenants.stream().map(Manifest.Tenant::keyspace).toList();
        Set<String> open = new TreeSet<>(manifest.groups().keySet());
        open.removeAll(cleared);
        Map<String, GroupState> states =
                Blocking.askAll(open, group -> groups.describe(group, keyspaces, TIMEOUT));
        for (String group : open) {
            GroupState state = states.get(group);
            if (state != null) {
                Map<Integer, Long> epochs = laterCopies(group, state, tenants);
                told.put(group, epochs);
                if (epochs.isEmpty()) {
                    cleared.add(group);
                }
            } else if (!uncompared.isEmpty()) {
                askOtherLife(group, manifest);
            }
        }
    }

    private static Map<Integer, Long> laterCopies(
            String group, GroupState state, List<Manifest.Tenant> tenants) {
        Map<Integer, Long> epochs = new HashMap<>();
        for (int i = 0; i < tenants.size(); i++) {
            Manifest.Tenant tenant = tenants.get(i);
            KeyspaceState held = state.getKeyspaces(i);
            Residence residence = held.getResidence();
            if (!tenant.group().equals(group)
                    && held.getUsed()
                    && Keyspace.isResident(residence)
                    && residence.getTenantId().equals(tenant.id())
                    && residence.getSince() > tenant.stay().since()) {
                epochs.put(tenant.keyspace(), residence.getSince());
            }
        }
        return epochs;
    }

    /// Handles a group that may be silent because it belongs to another life. If a member still reads
    /// that life's catalog, this cluster is a drill's copy. If a member disputes this life's catalog, its
    /// copy speaks for the group until the dispute is settled.
    private void askOtherLife(String group, Manifest manifest) throws InterruptedException {
        List<Manifest.Replica> members = members(group);
        GreetRequest refresh = GreetRequest.newBuilder().setRefresh(true).build();
        if (groups.greetAnyLife(members, refresh, TIMEOUT).values().stream()
                .anyMatch(groups::isStranger)) {
            cleared.add(group);
            return;
        }
        manifests.rivals().stream()
                .filter(rival ->
                        members.stream().anyMatch(member -> member.nodeId().equals(rival.nodeId())))
                .findFirst()
                .ifPresent(rival ->
                        told.put(group, laterMoves(rival.documents().draft().tenants(), manifest)));
    }

    private static Map<Integer, Long> laterMoves(
            Map<String, TenantDocument> documents, Manifest manifest) {
        Map<Integer, Long> epochs = new HashMap<>();
        documents.forEach((name, document) -> {
            Manifest.Tenant tenant = manifest.tenants().get(name);
            long epoch =
                    document.getMoveTo().isEmpty() ? document.getSince() : document.getMoveEpoch();
            if (tenant != null
                    && tenant.id().equals(document.getId())
                    && epoch > tenant.stay().since()) {
                epochs.put(tenant.keyspace(), epoch);
            }
        });
        return epochs;
    }

    private void markCompared(String group, long logId) {
        compared.put(group, logId);
        try {
            file.write(ComparedLogs.newBuilder().putAllLogIds(compared).build());
        } catch (IOException e) {
            LOG.error(
                    "cannot save the result of comparing tenants with the other groups, so after a restart this node will wait for those groups again. Check the free space, the permissions and the disk of the data directory.",
                    e);
        }
        uncompared.remove(group, logId);
    }

    @Override
    public void close() {
        polling.stop();
    }
}
