package io.lattice.raft.member;

import io.lattice.proto.peer.ProbeReply;
import io.lattice.raft.log.DirectoryException;
import io.lattice.raft.log.LogEntries;
import io.lattice.raft.log.RaftFolders;
import io.lattice.raft.peer.GroupSender;
import io.lattice.raft.peer.PeerClients;
import io.lattice.raft.peer.PeerTls;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.raft.LatticeStateMachine;
import io.lattice.statemachine.raft.OfflineState;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.IntToLongFunction;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.util.function.CheckedBiConsumer;
import org.apache.ratis.util.function.CheckedConsumer;
import org.apache.ratis.util.function.CheckedRunnable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Implements `--force-new-cluster`: makes this node the only voter of each Raft group that has
/// permanently lost its quorum, keeping the data that this node has. Runs before the node starts.
///
/// The node gets a new Raft identity, so that a node returning from the former cluster finds none
/// of its members in the new one. The state of each lost group becomes the initial state of a new
/// log ([RestoredState]), and the former log and state are moved aside. If a group still has a
/// leader, the node rejoins it under its new identity. The whole procedure can be repeated after a
/// crash.
///
/// A group counts as lost only if no other node responds that it has a log of the group. The
/// procedure is refused if no group is lost, or if other nodes still run a group without a leader.
///
/// @param groups all groups of which this node is a configured member
/// @param tls the TLS settings of the Raft ports; null for plain text
/// @param salvages whether to accept a log that is damaged or gone, and to lose the entries from the damage on
public record LoneCluster(
        NodeSettings settings,
        List<GroupSettings> groups,
        @Nullable PeerTls tls,
        Duration electionTimeoutMax,
        boolean salvages) {
    private static final Logger LOG = LoggerFactory.getLogger(LoneCluster.class);

    /// The number of probe rounds. A node on a busy machine may miss one probe, and treating it as
    /// lost would result in two clusters.
    private static final int PROBES = 4;

    private static final long PAUSE_MS = 500;

    /// Forces the new cluster, and returns the names of the forced groups.
    ///
    /// @param repeated whether the option may have been left over from the last start
    /// @param check gets each group's state and this node's former Raft id, and may refuse them
    /// @param beforeChanges runs when all checks have passed
    /// @throws DirectoryException if another node is running with a group that would be forced
    public List<String> make(
            StoreOptions options,
            IntToLongFunction bumps,
            boolean repeated,
            CheckedBiConsumer<ReadView, String, IOException> check,
            CheckedRunnable<IOException> beforeChanges)
            throws IOException, InterruptedException {
        try (RaftIdentity former = RaftIdentity.open(settings)) {
            List<GroupSettings> forced = forcedGroups(former.raftId());
            if (repeated) {
                requireStillAlone(forced);
            }
            for (GroupSettings group : forced) {
                if (FileTrees.exists(store(group))) {
                    copyState(
                            group, former, options, state -> check.accept(state, former.raftId()));
                }
            }
            beforeChanges.run();
            for (GroupSettings group : forced) {
                RestoredState state = group.restoredState(settings);
                detachFromEtcd(state, options);
                if (state.isWaiting()) {
                    RestoredState.raise(state.database(), options, bumps);
                }
            }
            for (GroupSettings group : groups) {
                putAside(group);
            }
            RaftIdentity.renew(settings, forced.stream().map(GroupSettings::id).toList());
            return forced.stream().map(GroupSettings::name).sorted().toList();
        }
    }

    /// After a power cut, a forgotten option would drop the members that have joined since, with their last writes.
    private void requireStillAlone(List<GroupSettings> forced) throws IOException {
        for (GroupSettings group : forced) {
            Set<String> members =
                    StoppedMember.addresses(new RaftFolders(settings.walDirectory(), group.id()))
                            .keySet();
            if (members.size() > 1) {
                throw new DirectoryException(
                        "--force-new-cluster was given at the last start too, and group %s has grown to %s since. Remove the option. If the other members are lost again, run `lattice force` first. To obey the option at every start, as etcd does, set cluster.allow_repeated_force = true, or the variable LATTICE_CLUSTER_ALLOW_REPEATED_FORCE=true. Each such start then drops the other members, and all writes that only they have."
                                .formatted(group.name(), new TreeSet<>(members)));
            }
        }
    }

    /// Makes a waiting state that was taken over from etcd the start of a cluster of its own. It
    /// loses etcd's cluster id first, so that it never founds that cluster without its members.
    private static void detachFromEtcd(RestoredState state, StoreOptions options)
            throws IOException {
        if (state.isWaiting() && state.term() > 0) {
            state.rename(RestoredState.forcedOrigin());
            RestoredState.rewind(state.database(), options, /* keepMembers= */ false);
        }
    }

    private Path store(GroupSettings group) {
        return group.storeDirectory(settings.dataDirectory());
    }

    /// Returns the groups that no other running node has; there is at least one. A node that has
    /// data does not found an empty group to replace a group of which it never had data.
    private List<GroupSettings> forcedGroups(String self) throws InterruptedException {
        Map<GroupSettings, Map<String, ProbeReply>> running = runningMembers(self);
        boolean empty = groups.stream().noneMatch(group -> group.hasStateOn(settings));
        List<GroupSettings> lost = new ArrayList<>();
        TreeSet<String> all = new TreeSet<>();
        TreeSet<String> leaderless = new TreeSet<>();
        running.forEach((group, members) -> {
            all.addAll(members.keySet());
            if (members.isEmpty() && (empty || group.hasStateOn(settings))) {
                lost.add(group);
            } else if (members.values().stream().noneMatch(it -> it.getEnd().getLeads() > 0)) {
                leaderless.addAll(members.keySet());
            }
        });
        if (lost.isEmpty() || !leaderless.isEmpty()) {
            throw new DirectoryException(
                    "cannot force a new cluster while other members are running with the cluster's data: %s. Start this node normally, without `lattice force` or --force-new-cluster, or first stop those members and move their directories aside."
                            .formatted(lost.isEmpty() ? all : leaderless));
        }
        return lost;
    }

    /// Returns, for each group, the replies of the other nodes that have a log of it.
    private Map<GroupSettings, Map<String, ProbeReply>> runningMembers(String self)
            throws InterruptedException {
        Map<GroupSettings, Map<String, ProbeReply>> running = new HashMap<>();
        // Try both TLS and plain text: the authoritative peer URLs are in the store, which is not
        // open.
        try (PeerClients plain =
                        new PeerClients(self, address -> address, null, electionTimeoutMax);
                PeerClients secured =
                        new PeerClients(
                                self,
                                address -> address,
                                tls == null ? null : tls.withAllPeers(),
                                electionTimeoutMax)) {
            List<PeerClients> ways = tls == null ? List.of(plain) : List.of(secured, plain);
            for (int round = 0; round < PROBES; round++) {
                for (GroupSettings group : groups) {
                    Map<String, ProbeReply> found =
                            running.computeIfAbsent(group, _ -> new TreeMap<>());
                    for (PeerClients way : ways) {
                        found.putAll(formation(group, self, way).othersWithLog());
                    }
                }
                if (groups.stream().allMatch(group -> group.members().size() == 1)) {
                    break;
                }
                TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
            }
        }
        return running;
    }

    private Formation formation(GroupSettings group, String self, PeerClients clients) {
        return new Formation(
                settings,
                () -> group,
                new GroupSender(RaftGroupId.valueOf(group.id()), clients),
                self,
                electionTimeoutMax,
                Origin.NOTHING,
                _ -> {},
                () -> false);
    }

    private void copyState(
            GroupSettings group,
            RaftIdentity former,
            StoreOptions options,
            CheckedConsumer<ReadView, IOException> check)
            throws IOException {
        RaftFolders folders = new RaftFolders(settings.walDirectory(), group.id());
        folders.discardHalfMade(former.founders().isLogMade(group.id()));
        LogEntries log =
                LogEntries.of(
                        folders.log(),
                        LatticeStateMachine.checkpointIndex(store(group)),
                        former.founders().isLogMade(group.id()));
        RestoredState state = group.restoredState(settings);
        // Either the node was joining with a restored state, or an interrupted attempt has copied
        // the state and moved the log aside.
        if (state.isWaiting() && (former.founders().isFetching(group.id()) || !folders.hasLog())) {
            LOG.warn(
                    "forcing a new cluster from the restored or migrated data of group {} that is waiting on this node",
                    group.name());
            return;
        }
        if (log.isDamaged() && !salvages) {
            throw new DirectoryException(
                    "%s. This node was not forced. `lattice recover` shows how much of its data can still be read. If no other copy has more, run `lattice force --allow-corrupt`, which keeps only that."
                            .formatted(log.damage()));
        }
        // The node may have run since an interrupted attempt made a copy.
        state.discard();
        LogPosition end =
                state.make(
                        RestoredState.forcedOrigin(),
                        database ->
                                OfflineState.copyWhole(
                                        store(group), options, log, database, check));
        LOG.warn(
                "forcing a new cluster from the data that {} has of group {}, up to log entry {}{}",
                former.raftId(),
                group.name(),
                end,
                former.founders().isFetching(group.id())
                        ? ": this node was still joining, so it may lack much of the data"
                        : "");
    }

    /// Moves a group's log and store aside. The log moves first, so that the node cannot start as a
    /// member of the former cluster with a log and no store.
    private void putAside(GroupSettings group) throws IOException {
        Path stamp = GroupLeaver.stamp(group);
        Path log = settings.walDirectory().resolve(stamp);
        Path state = settings.dataDirectory().resolve(stamp);
        new RaftFolders(settings.walDirectory(), group.id()).moveAll(log);
        if (!FileTrees.exists(store(group))) {
            return;
        }
        FileTrees.createDirectories(state);
        Files.move(store(group), state.resolve("state"));
        FileTrees.sync(state);
        FileTrees.sync(Objects.requireNonNull(store(group).toAbsolutePath().getParent()));
        LOG.warn(
                "the previous Raft log and store are kept in {} and {}. Delete them once you have checked that the new cluster has all the data.",
                log,
                state);
    }
}
