package io.lattice.raft;

import com.google.protobuf.ByteString;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.lattice.proto.peer.LoadReply;
import io.lattice.raft.connections.JsonPage;
import io.lattice.raft.health.HealthMonitor;
import io.lattice.raft.health.Scrubber;
import io.lattice.raft.leader.LeaderSpread;
import io.lattice.raft.leader.LedGroup;
import io.lattice.raft.leader.Watchdog;
import io.lattice.raft.log.DirectoryException;
import io.lattice.raft.member.BootstrapGuard;
import io.lattice.raft.member.GroupSettings;
import io.lattice.raft.member.NodeSettings;
import io.lattice.raft.member.RaftIdentity;
import io.lattice.raft.member.SetAsideFiles;
import io.lattice.raft.peer.PeerClients;
import io.lattice.raft.peer.PeerRoutes;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.peer.PeerServer;
import io.lattice.raft.peer.PeerTls;
import io.lattice.raft.peer.StrayCalls;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.raft.ratis.LogAppenders;
import io.lattice.raft.ratis.RatisServer;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.raft.LatticeStateMachine;
import io.lattice.statemachine.raft.StoreVerifier;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftGroupId;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Hosts this process's members of all Raft groups, and owns what they share: the Ratis server and
/// its port, the node's Raft identity, the connections to the other nodes, the ticker thread for
/// periodic work, and the thread that completes requests.
///
/// A host is started once and stopped once. Any thread may open or close a group at any time, but
/// calls for the same group must not overlap.
public final class RaftHost implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftHost.class);

    /// The interval between two timeout checks while any request is waiting.
    private static final Duration WAITING_TICK = Duration.ofMillis(10);

    private static final Duration ACTIVE_TICK = Duration.ofMillis(50);

    /// The interval of an idle node, which is that of the [Watchdog].
    private static final Duration IDLE_TICK = Duration.ofMillis(250);

    private final HostContext parts;
    private final PeriodicTask ticks;
    private final Map<RaftGroupId, GroupMember> groups = new ConcurrentHashMap<>();

    /// Groups that are open or being opened.
    private final Set<UUID> reserved = ConcurrentHashMap.newKeySet();

    private final LeaderSpread spread = new LeaderSpread(System.nanoTime());

    private final FurtherServices services = new FurtherServices();
    private final Scrubber scrubber = new Scrubber(this::verifiers);
    private final StrayCalls strayCalls = new StrayCalls(this::onStrayCall);
    private volatile @Nullable BootstrapGuard bootstrapGuard;
    private volatile boolean stopping;
    private volatile @Nullable HealthMonitor health;

    /// Whether this node is about to stop and should not be given more groups to lead.
    private volatile boolean unwilling;

    /// Whether the last tick found a waiting request. Used by the ticker only.
    private boolean waiting;

    /// The shared resources that the host provides to each group member.
    ///
    /// @param storeOptions supplies the options for the store of a group that is being opened
    /// @param snapshotThresholdEntries the number of log entries between two checkpoints (local
    ///     snapshots of the state)
    /// @param selfRepair whether a member replaces its damaged store
    /// @param members sends requests to members of any group, addressed by Raft identity
    /// @param fatal receives errors that must end the process; called on any thread
    /// @param load supplies the number of groups that this process leads
    /// @param active is called when something may need the ticker or the health monitor soon
    record HostContext(
            RaftSettings settings,
            RaftIdentity identity,
            RatisServer ratis,
            Supplier<StoreOptions> storeOptions,
            long snapshotThresholdEntries,
            boolean selfRepair,
            PeerClients members,
            ScheduledExecutorService ticker,
            ExecutorService completions,
            BiConsumer<String, Throwable> fatal,
            Supplier<LoadReply> load,
            Runnable active) {}

    private RaftHost(
            RaftSettings settings,
            RaftIdentity identity,
            IntFunction<StoreOptions> storeOptions,
            long snapshotThresholdEntries,
            boolean selfRepair,
            BiConsumer<String, Throwable> fatal)
            throws IOException {
        PeerTls material = settings.tls();
        this.parts =
                new HostContext(
                        settings,
                        identity,
                        new RatisServer(
                                identity.raftId(),
                                settings.node().walDirectory(),
                                settings.ratis(),
                                material,
                                Watchdog.FORGOTTEN,
                                new OpenGroups(settings.node(), identity),
                                fatal),
                        () -> storeOptions.apply(reserved.size()),
                        snapshotThresholdEntries,
                        selfRepair,
                        new PeerClients(
                                identity.raftId(),
                                this::addressOf,
                                material,
                                settings.ratis().electionTimeoutMax()),
                        Executors.newSingleThreadScheduledExecutor(
                                Thread.ofPlatform().name("lattice-raft-ticker").daemon().factory()),
                        Executors.newSingleThreadExecutor(
                                Thread.ofPlatform().name("lattice-completions").daemon().factory()),
                        fatal,
                        this::load,
                        this::noteActivity);
        this.ticks =
                new PeriodicTask(
                        parts.ticker(),
                        () -> waiting ? WAITING_TICK : IDLE_TICK,
                        this::tick,
                        e -> fatal.accept("the Raft ticker failed", e));
    }

    /// Opens the directories and the port, and starts Ratis without any group.
    ///
    /// @param storeOptions returns the options for a group's store, given the number of groups in
    ///     this process, including the one that is being opened
    /// @param snapshotThresholdEntries the number of log entries between two checkpoints (local
    ///     snapshots of the state)
    /// @param selfRepair whether a member replaces its damaged store
    /// @param fatal receives errors that must end the process; called on any thread
    /// @throws IOException if a directory or port can't be used; nothing was changed
    public static RaftHost start(
            RaftSettings settings,
            IntFunction<StoreOptions> storeOptions,
            long snapshotThresholdEntries,
            boolean selfRepair,
            BiConsumer<String, Throwable> fatal)
            throws IOException {
        RaftPort.requireFree(settings.ratis());
        RaftIdentity identity = RaftIdentity.open(settings.node());
        RaftHost host = null;
        boolean started = false;
        try {
            identity.guardDirectories(fatal);
            host =
                    new RaftHost(
                            settings,
                            identity,
                            storeOptions,
                            snapshotThresholdEntries,
                            selfRepair,
                            fatal);
            host.parts.ratis().start();
            host.ticks.start();
            host.scrubber.start(e -> fatal.accept("the verification of the stores failed", e));
            started = true;
            return host;
        } finally {
            if (!started) {
                if (host != null) {
                    host.close();
                } else {
                    identity.close();
                }
            }
        }
    }

    private List<StoreVerifier> verifiers() {
        return groups.values().stream()
                .filter(GroupMember::isRunning)
                .map(member -> member.stateMachine().verifier())
                .toList();
    }

    /// Keeps this node from bootstrapping its cluster's first group, and from serving one that it has bootstrapped
    /// alone, against evidence that the cluster exists. Call it before that group is opened.
    ///
    /// @param backup see [BootstrapGuard]
    public void guardBootstrap(Supplier<Optional<String>> backup) {
        bootstrapGuard = new BootstrapGuard(parts.settings().node(), strayCalls, backup);
    }

    private @Nullable BootstrapGuard guardOf(GroupSettings group) {
        return group.id().equals(parts.settings().node().clusterId()) ? bootstrapGuard : null;
    }

    private void onStrayCall(StrayCalls.Call call) {
        groups.values().forEach(member -> member.onStrayCall(call));
    }

    /// Starts to compare this node's health with that of its peers. Called at most once.
    ///
    /// @param avoidsLeadership whether this node leads only while no other healthy voter can
    public void monitorHealth(boolean avoidsLeadership) {
        HealthMonitor monitor =
                new HealthMonitor(
                        parts.identity().raftId(),
                        avoidsLeadership,
                        parts.settings().node().walDirectory(),
                        parts.settings().ratis().electionTimeoutMin(),
                        parts.members(),
                        () ->
                                groups.values().stream()
                                        .filter(GroupMember::isRunning)
                                        .map(member -> member.handle().health())
                                        .toList(),
                        e -> {
                            if (!stopping) {
                                parts.fatal().accept("the health monitor failed", e);
                            }
                        });
        health = monitor;
        monitor.start();
    }

    /// Offers a service to the other nodes of one life. Its calls start on the event loops of the
    /// Raft port, and must not block them.
    public void serve(ServerServiceDefinition service, ClusterLife life) {
        services.add(
                ServerInterceptors.intercept(
                        service, new ClusterHeaders(parts.settings().node().clusterId(), life)));
    }

    /// Offers a page over HTTP/1 to the callers that the Raft port admits.
    ///
    /// @param page gives nothing while the page is unavailable; it must not block
    public void serve(String path, Supplier<Optional<JsonPage>> page) {
        services.add(path, page);
    }

    /// Returns the id of the node whose data a directory holds, or empty if it holds none.
    public static Optional<String> nodeOf(Path dataDirectory) throws IOException {
        return RaftIdentity.nodeOf(dataDirectory);
    }

    /// Returns whether a data directory belongs to another cluster than the one with an id.
    public static boolean isOfOtherCluster(Path dataDirectory, UUID clusterId) throws IOException {
        return RaftIdentity.isOfOtherCluster(dataDirectory, clusterId);
    }

    /// Does what [RaftIdentity#repair] does. Call it before anything else reads a node's directories.
    public static Optional<String> repairIdentity(Path dataDirectory, Path walDirectory)
            throws IOException {
        try {
            return RaftIdentity.repair(dataDirectory, walDirectory);
        } catch (DirectoryException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /// Disposes of the files that a [Rejoin] has set aside, and records the repair.
    ///
    /// @param members this node's members of all its groups, which have their final roles
    public void finishRejoin(List<GroupMember> members) throws IOException {
        NodeSettings node = parts.settings().node();
        SetAsideFiles aside = new SetAsideFiles(node.dataDirectory(), node.walDirectory());
        if (aside.areReplacedBy(
                parts.identity(), members.stream().map(it -> it.group().id()).toList())) {
            String finding = aside.finding();
            members.forEach(member -> member.stateMachine().repair().noteRejoined(finding));
            aside.delete();
            LOG.warn("this node has rejoined, and has deleted its former files. Check the disk.");
        } else {
            LOG.warn(
                    "this node does not run on the data that it set its files aside for, so it keeps them in {}. Delete them once you have checked that the cluster has all data.",
                    aside.keep());
        }
    }

    /// Returns whether the log of a group is still being read, which may reveal damage.
    public boolean isReadingLogs() {
        return groups.values().stream()
                .anyMatch(member -> member.log().wasPresent() && !member.isOpen());
    }

    /// Returns whether this node has a complete copy of a group's data, which may be a restored one.
    public boolean hasCopyOf(GroupSettings group) {
        return group.hasStateOn(parts.settings().node())
                && !parts.identity().founders().isFetching(group.id());
    }

    /// Gives a node its Raft identity before its first start.
    ///
    /// @throws IOException if a directory can't be used
    public static void createIdentity(NodeSettings node) throws IOException {
        try {
            RaftIdentity.open(node).close();
        } catch (DirectoryException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /// Returns whether this node has a store of the group, that is, it once opened the group and
    /// has not left it.
    public boolean hasDataOf(GroupSettings group) {
        return FileTrees.existsUnchecked(
                group.storeDirectory(parts.settings().node().dataDirectory()));
    }

    /// Looks up this process's group members for Ratis and for requests from other nodes.
    private final class OpenGroups implements RatisServer.Groups {
        private final NodeSettings settings;
        private final RaftIdentity identity;

        OpenGroups(NodeSettings settings, RaftIdentity identity) {
            this.settings = settings;
            this.identity = identity;
        }

        private GroupMember member(RaftGroupId group) {
            GroupMember member = groups.get(group);
            if (member == null) {
                throw new IllegalStateException("this node is not a member of group " + group);
            }
            return member;
        }

        @Override
        public boolean isOpen(UUID group) {
            GroupMember member = groups.get(RaftGroupId.valueOf(group));
            return member != null && member.isOpen();
        }

        @Override
        public LatticeStateMachine stateMachine(RaftGroupId group) {
            return member(group).stateMachine();
        }

        @Override
        public LogAppenders appenders(RaftGroupId group) {
            return member(group).appenders();
        }

        @Override
        public List<LogAppenders> allAppenders() {
            return groups.values().stream().map(GroupMember::appenders).toList();
        }

        @Override
        public boolean maySupport(RaftGroupId group, long term, long index) {
            GroupMember member = groups.get(group);
            return member == null || member.log().maySupport(term, index);
        }

        @Override
        public void diverged(RaftGroupId group, String evidence) {
            member(group).diverged(evidence);
        }

        @Override
        public boolean mayStand(RaftGroupId group) {
            GroupMember member = groups.get(group);
            return member == null || member.mayStand();
        }

        @Override
        public void stored(RaftGroupId group, LogPosition acknowledged) {
            GroupMember member = groups.get(group);
            if (member != null) {
                member.stored(acknowledged);
            }
        }

        @Override
        public PeerSender members() {
            return parts.members();
        }

        @Override
        public PeerRoutes furtherServices() {
            return services;
        }

        @Override
        public StrayCalls strayCalls() {
            return strayCalls;
        }

        @Override
        public PeerServer.Handler services(ByteString id) {
            if (id.size() != Long.BYTES * 2) {
                return new NodeRequestHandler(
                        new AbsentGroup(settings, identity, null, List::of, _ -> null, ""), health);
            }
            ByteBuffer bytes = id.asReadOnlyByteBuffer();
            UUID group = new UUID(bytes.getLong(), bytes.getLong());
            GroupMember member = groups.get(RaftGroupId.valueOf(group));
            return member == null
                    ? new AbsentGroup(settings, identity, group, List::of, _ -> null, "")
                    : member.services();
        }
    }

    private @Nullable String addressOf(String raftId) {
        for (GroupMember member : groups.values()) {
            String address = member.addressOf(raftId);
            if (address != null) {
                return address;
            }
        }
        return null;
    }

    /// Opens a group and, on the first start, founds or joins it. Returns when this node is a
    /// member. The group may not have a leader yet.
    ///
    /// @throws IOException if a directory can't be used
    public GroupMember open(GroupSettings group) throws IOException, InterruptedException {
        reserve(group);
        GroupMember member = null;
        try {
            GroupSettings settings = group;
            while (member == null) {
                GroupMember opening = new GroupMember(parts, settings, guardOf(settings));
                member = openOrClose(opening, GroupMember::open);
                if (member == null) {
                    LOG.info("opening group {} again", group.name());
                }
                settings = opening.group();
            }
            return member;
        } finally {
            if (member == null) {
                reserved.remove(group.id());
            }
        }
    }

    /// Opens a group from which this node is to be removed, so that the node can vote until then.
    ///
    /// @return the member, or empty if the node has already been removed
    /// @throws IOException if a directory can't be used
    public Optional<GroupMember> openToLeave(GroupSettings group)
            throws IOException, InterruptedException {
        reserve(group);
        GroupMember member = null;
        try {
            member = openOrClose(new GroupMember(parts, group, null), GroupMember::openToLeave);
            return Optional.ofNullable(member);
        } finally {
            if (member == null) {
                reserved.remove(group.id());
            }
        }
    }

    /// Must precede any use of the group's files.
    private void reserve(GroupSettings group) {
        if (!reserved.add(group.id())) {
            throw new IllegalStateException(
                    "internal error: group " + group.name() + " is open already");
        }
    }

    /// A way to open a member. It returns false if the node is not in the group.
    @FunctionalInterface
    private interface Opening {
        boolean open(GroupMember member) throws IOException, InterruptedException;
    }

    /// Returns the member if it could be opened. Otherwise closes it and returns null.
    private @Nullable GroupMember openOrClose(GroupMember member, Opening opening)
            throws IOException, InterruptedException {
        groups.put(RaftGroupId.valueOf(member.group().id()), member);
        boolean open = false;
        try {
            if (stopping) {
                throw new InterruptedException("stopping");
            }
            open = opening.open(member);
        } finally {
            if (!open) {
                close(member);
            }
        }

        return open ? member : null;
    }

    /// Replaces the settings of a group that is open or being opened. They decide which nodes found
    /// the group, which may join it, and when writes are acknowledged. Does nothing for any other
    /// group.
    public void configure(GroupSettings group) {
        GroupMember member = groups.get(RaftGroupId.valueOf(group.id()));
        if (member != null) {
            member.configure(group);
        }
    }

    private void close(GroupMember member) throws IOException {
        try {
            member.close();
        } finally {
            groups.remove(RaftGroupId.valueOf(member.group().id()), member);
        }
    }

    private void spreadLeaders(long now) {
        try {
            spread.tick(now, led());
        } catch (RuntimeException e) {
            // A group may close meanwhile; balance can wait.
            LOG.warn(
                    "could not balance the groups' leaders across the nodes. The node tries again by itself, so no action is needed unless it persists. Then report a bug with this log.",
                    e);
        }
    }

    private LoadReply load() {
        HealthMonitor monitor = health;
        return LoadReply.newBuilder()
                .setWilling(
                        !unwilling
                                && (monitor == null || monitor.isWillingToLead())
                                && groups.values().stream().noneMatch(GroupMember::wasRelieved))
                .setLeaderships(led().size())
                .build();
    }

    private List<LedGroup> led() {
        return groups.values().stream().filter(GroupMember::leads).map(GroupMember::led).toList();
    }

    /// Transfers the leadership of all groups that this node leads to up-to-date followers, before
    /// the node stops. Other nodes no longer transfer leadership to this node.
    ///
    /// @param patience the timeout after which this method returns even if transfers are unfinished
    public void handOver(Duration patience) throws InterruptedException {
        unwilling = true;
        CompletableFuture<?>[] all =
                groups.values().stream()
                        .map(GroupMember::handOver)
                        .toArray(CompletableFuture<?>[]::new);
        try {
            CompletableFuture.allOf(all).get(patience.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            LOG.info("stopping with leaderships that were not handed over within {}", patience);
        } catch (ExecutionException e) {
            throw new IllegalStateException(
                    "internal error: the transfer of the leadership failed unexpectedly", e);
        }
    }

    /// Closes a group that is to be opened again.
    public void release(GroupMember member) throws IOException {
        try {
            close(member);
        } finally {
            reserved.remove(member.group().id());
        }
    }

    /// Closes a group that this node has left permanently, and moves its log and its state into the
    /// folder `left` of the log directory and of the data directory. The stored term and vote stay
    /// in place, so that the node can rejoin.
    ///
    /// @return the paths to which the files were moved
    /// @throws IOException if a directory can't be used
    public List<Path> leave(GroupMember member) throws IOException {
        close(member);
        try {
            return member.putAside();
        } finally {
            reserved.remove(member.group().id());
        }
    }

    private void tick() {
        long now = System.nanoTime();
        waiting = false;
        for (GroupMember member : groups.values()) {
            waiting |= member.tick(now);
        }
        spreadLeaders(now);
        parts.members().tick();
        parts.ratis().tick(now);
    }

    /// Ends the rest of the ticker and of the health monitor.
    private void noteActivity() {
        ticks.runWithin(ACTIVE_TICK);
        HealthMonitor monitor = health;
        if (monitor != null) {
            monitor.noteActivity();
        }
    }

    /// Stops the host in the order in which data flows: first incoming requests, then consensus,
    /// then the state.
    @Override
    public void close() throws IOException {
        stopping = true;
        ticks.stop();
        try {
            groups.values().forEach(GroupMember::beginStop);
            parts.ticker().shutdownNow();
            Optional.ofNullable(health).ifPresent(HealthMonitor::close);
            scrubber.close();
            try {
                parts.ratis()
                        .close(() -> groups.values().stream().allMatch(GroupMember::isFullyClosed));
            } finally {
                groups.values().forEach(GroupMember::endStop);
                parts.members().close();
                parts.completions().shutdown();
            }
        } finally {
            parts.identity().close();
        }
    }
}
