package io.lattice.raft;

import io.lattice.proto.peer.LeaveReply;
import io.lattice.proto.peer.LoadReply;
import io.lattice.proto.peer.LogEnd;
import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.ProbeReply;
import io.lattice.raft.health.DamagedVoter;
import io.lattice.raft.health.GroupHealth;
import io.lattice.raft.leader.Leadership;
import io.lattice.raft.leader.LeakedRequests;
import io.lattice.raft.leader.LedGroup;
import io.lattice.raft.leader.LocalNode;
import io.lattice.raft.leader.MemberConditions;
import io.lattice.raft.leader.Watchdog;
import io.lattice.raft.log.StopMark;
import io.lattice.raft.log.TermFile;
import io.lattice.raft.member.BootstrapGuard;
import io.lattice.raft.member.GroupLeaver;
import io.lattice.raft.member.GroupOpener;
import io.lattice.raft.member.GroupSettings;
import io.lattice.raft.member.Membership;
import io.lattice.raft.member.NodeSettings;
import io.lattice.raft.member.Rejoin;
import io.lattice.raft.peer.GroupSender;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.peer.PeerServer;
import io.lattice.raft.peer.PeerTls;
import io.lattice.raft.peer.StrayCalls;
import io.lattice.raft.ratis.CommitPusher;
import io.lattice.raft.ratis.CommitTeller;
import io.lattice.raft.ratis.LogAppenders;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.ratis.RatisCalls;
import io.lattice.raft.read.ApplyWait;
import io.lattice.raft.read.ReadIndex;
import io.lattice.raft.write.AllVotersAck;
import io.lattice.raft.write.Distances;
import io.lattice.raft.write.Durability;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.raft.LatticeStateMachine;
import io.lattice.statemachine.raft.LogBounds;
import io.lattice.statemachine.raft.StoreRepair;
import io.lattice.statemachine.storage.HeldDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// This process's member of one Raft group. It owns the member's files and components, and manages
/// its life cycle: founding or joining the group, periodic checks, and leaving or closing. A
/// [RaftHost] creates it, calls [#tick] periodically, and closes it. The client-facing services use
/// its [#handle()]. Thread-safe.
///
/// All components exist before Ratis opens the group, and the [RaftView] tells them whether the
/// group is open. Fatal errors are reported to the host, which does not resume normal operation
/// afterwards.
public final class GroupMember {
    private static final Logger LOG = LoggerFactory.getLogger(GroupMember.class);

    /// How often the distances, the agreed peer URLs and the share of the cache are read. The node needs the URLs
    /// before it can serve.
    private static final long REFRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final RaftHost.HostContext host;
    private final RatisCalls calls;
    private final RaftView view;
    private final Distances distances;
    private final LogAppenders appenders;
    private final ApplyWait applyWait = new ApplyWait();
    private final LatticeStateMachine stateMachine;
    private final GroupHandle handle;
    private final Leadership leadership;
    private final LedGroup led;
    private final GroupHealth health;
    private final Membership membership;
    private final Watchdog watchdog;
    private final DamagedVoter damagedVoter;
    private final LeakedRequests leaked;
    private final GroupOpener opening;
    private final GroupLeaver leaving;
    private final AbsentGroup absent;
    private final PeerRequestHandler services;
    private final GroupLog log;
    private final AtomicBoolean called = new AtomicBoolean();

    private volatile GroupSettings group;
    private volatile boolean stopping;
    private volatile boolean opened;
    private volatile boolean answering;

    /// Used by the ticker only.
    private long refreshedNanos = System.nanoTime() - REFRESH_NANOS;

    /// Reads the group's log, and repairs it if a crash left it partly written.
    ///
    /// @param guard null for a group that needs none
    /// @throws IOException if a directory can't be used
    GroupMember(RaftHost.HostContext host, GroupSettings group, @Nullable BootstrapGuard guard)
            throws IOException {
        this.host = host;
        this.group = group;
        NodeSettings settings = host.settings().node();
        HeldDirectory.beforeWrite(settings.dataDirectory());
        HeldDirectory.beforeWrite(settings.walDirectory());
        RaftGroupId groupId = RaftGroupId.valueOf(group.id());
        PeerSender members = new GroupSender(groupId, this::send);
        Duration electionTimeoutMax = host.settings().ratis().electionTimeoutMax();
        this.view =
                new RaftView(
                        host.identity().raftId(),
                        () -> host.identity().founders().isEmptied(group.id()));
        this.distances = new Distances(view, host.members()::measureRoundTrip);
        this.leaked = new LeakedRequests(view, Watchdog.FORGOTTEN);
        PeerTls tls = host.settings().tls();
        long process = new SecureRandom().nextLong();
        this.log = new GroupLog(host, group, view, members, this::maySyncLater, process);
        TickerPauses pauses =
                new TickerPauses(
                        host.ticker(),
                        callback -> guarded("a delayed Raft task failed", callback),
                        () -> stopping);
        this.calls = host.ratis().calls(groupId);
        this.appenders =
                new LogAppenders(
                        new CommitTeller(
                                groupId.toByteString(),
                                view.raftId(),
                                host.members(),
                                view.announcements()),
                        group.id().equals(settings.clusterId()),
                        host.fatal());
        Proposer proposer =
                new Proposer(
                        view,
                        members,
                        calls,
                        new CommitPusher(appenders),
                        host.settings().writes(),
                        host.completions(),
                        process);
        AllVotersAck answers =
                new AllVotersAck(
                        view,
                        members,
                        () -> this.group.durability(),
                        () ->
                                appenders.storedByAll(
                                        view.voters(), view.raftId(), view.committedIndex()),
                        host.settings().writes().queueCommandsMax(),
                        host.completions());
        proposer.answerBy(answers);
        proposer.measureDistanceBy(distances::travelNanos);
        appenders.onStored(answers::stored);
        ReadIndex readIndex =
                new ReadIndex(view, members, distances, applyWait, pauses, this::diverged);
        ApplyEvents applyEvents =
                new ApplyEvents(
                        group.name(),
                        proposer,
                        applyWait,
                        log.syncs(),
                        host.active(),
                        host.fatal());
        this.stateMachine =
                new LatticeStateMachine(
                        group.storeDirectory(settings.dataDirectory()),
                        host.storeOptions().get(),
                        new LogBounds(
                                host.snapshotThresholdEntries(),
                                host.settings().ratis().logRetainedEntries(),
                                () -> host.load().get().getLeaderships()),
                        log.found(),
                        host.selfRepair(),
                        applyEvents);
        view.withdrawWhile(stateMachine.repair()::isUnfitToLead);
        this.leadership =
                new Leadership(
                        calls,
                        view,
                        appenders::followers,
                        raftId -> handle().health().handicap(raftId),
                        electionTimeoutMax.toMillis());
        this.led = new LedGroup(leadership, members, () -> this.group.voters());
        this.health =
                new GroupHealth(
                        group.id(),
                        view,
                        leadership,
                        led,
                        stateMachine.repair(),
                        host.settings().ratis().electionTimeoutMin());
        this.damagedVoter =
                new DamagedVoter(
                        view,
                        leadership,
                        health,
                        stateMachine.repair()::isUnfitToLead,
                        electionTimeoutMax);
        MemberConditions conditions = new MemberConditions(view, members, health::isDamaged);
        this.membership =
                new Membership(
                        calls,
                        view,
                        readIndex,
                        leadership,
                        conditions,
                        stateMachine::readyForNewcomer,
                        electionTimeoutMax);
        this.watchdog =
                watchdog(
                        new TermFile(log.folders().log()),
                        proposer,
                        members,
                        applyEvents::workedMs);
        this.handle =
                new GroupHandle(
                        view,
                        proposer,
                        readIndex,
                        stateMachine,
                        leadership,
                        health,
                        conditions,
                        distances,
                        applyEvents,
                        tls == null ? null : tls.schemes());
        view.announcements().allowIf(this::mayAnnounce);
        if (!group.fixed()) {
            handle.followManifest();
        }
        this.opening =
                new GroupOpener(
                        settings,
                        host.identity(),
                        groupId,
                        this::group,
                        calls,
                        tls,
                        electionTimeoutMax,
                        guard,
                        !log.found().isEmpty(),
                        () -> stopping);
        this.leaving = new GroupLeaver(settings, host.identity(), log.folders(), members, opening);
        this.absent =
                new AbsentGroup(
                        settings,
                        host.identity(),
                        group.id(),
                        opening::foundingVoters,
                        opening::addressOf,
                        opening.origin());
        this.services = openServices(answers);
    }

    private void send(
            String raftId, PeerRequest.Builder request, Consumer<@Nullable PeerReply> callback) {
        host.members().send(raftId, request, callback);
        host.active().run();
    }

    private Watchdog watchdog(
            TermFile termFile, Proposer proposer, PeerSender members, LongSupplier appliedMs) {
        return new Watchdog(
                new LocalNode(
                        view,
                        termFile,
                        appenders,
                        appliedMs,
                        stateMachine.repair()::isStalled,
                        proposer,
                        members,
                        leadership,
                        health::hasStalledDisk,
                        host.fatal()),
                view.raftId(),
                host.settings().ratis().electionTimeoutMax(),
                System.nanoTime());
    }

    private PeerRequestHandler openServices(AllVotersAck answers) {
        return new PeerRequestHandler(
                handle,
                calls,
                answers,
                membership,
                this::group,
                host.settings().writes().requestTimeout(),
                this::formed,
                stateMachine.history(),
                () -> isOpen() ? host.load().get() : LoadReply.getDefaultInstance(),
                this::onEarlierMember);
    }

    private void onEarlierMember(String caller) {
        String self = host.settings().node().nodeId();
        onStrayCall(new StrayCalls.Call(caller, self, group.id(), Map.of(), System.nanoTime()));
    }

    /// Returns the probe response that describes this node's log.
    private ProbeReply formed() {
        LogEnd end = log.end();
        ProbeReply.Builder formed =
                absent.probe().toBuilder().setMayVote(isOpen() && view.mayConfirm());
        return (end == null ? formed : formed.setEnd(end)).build();
    }

    /// Returns whether this node may acknowledge entries before it has fsynced them. A leader may
    /// not while the group has a listener (a learner). Whatever a listener applies must be on a
    /// voter's disk, because lost entries are recovered from voters only.
    private boolean maySyncLater() {
        return group.durability() == Durability.ASYNC
                && (!view.leads() || view.listeners().isEmpty());
    }

    /// Returns whether this node may let its followers commit before it does. Only in the mode `quorum` is a write done when two
    /// members have stored it.
    private boolean mayAnnounce() {
        return group.durability() == Durability.QUORUM
                && view.isReadyLeader()
                && handle.has(FeatureLevel.ANNOUNCEMENTS);
    }

    GroupLog log() {
        return log;
    }

    /// Returns the handle through which the client-facing services use the group.
    public GroupHandle handle() {
        return handle;
    }

    /// Returns the cluster id that this group's clients see, or 0 if the id is derived from the
    /// cluster's name.
    public long publicId() {
        return host.identity().founders().publicId(group.id());
    }

    /// Returns the id that no other log has, or 0 if version 0.3.0 or earlier has founded the log.
    public long logId() {
        return host.identity().founders().logId(group.id());
    }

    /// Opens the group and, on the first start, founds or joins it. Returns when this node is a
    /// member. The group may not have a leader yet. A store that is too damaged to be opened is
    /// repaired first.
    ///
    /// A node that was removed while it was down cannot learn that from its log. It therefore asks
    /// the other members first, and moves its log and store aside if a leader confirms the removal.
    ///
    /// @return false if this node turned out not to be a member, so that the group has to be opened
    ///     again
    boolean open() throws IOException, InterruptedException {
        StopMark.requireNone(log.folders().log(), group.name());
        if (opening.mayBeGone(log.wasPresent()) && giveUpIfGone()) {
            return false;
        }
        openDivision();
        if (!awaitStore()) {
            return false;
        }
        if (host.identity().founders().isFetching(group.id())
                || (!view.isMember() && !view.hasHistory())) {
            opening.join(view);
            return true;
        }
        // A node without history has founded the group itself, perhaps while other nodes founded it
        // without this one.
        return opening.awaitUnlessGone(
                () -> view.isMember() && (view.hasHistory() || view.leader() != null));
    }

    /// Opens this node's log of a group from which the node is to be removed. Neither joins the
    /// group nor waits for a leader.
    ///
    /// @return false if this node has no log, or has already been removed
    boolean openToLeave() throws IOException, InterruptedException {
        if (!log.wasPresent() || giveUpIfGone()) {
            return false;
        }
        openDivision();
        // A node that was never admitted knows no voter that could confirm its removal.
        return !view.voters().current().isEmpty() && awaitStore();
    }

    /// Waits for the repair of a store that could not be opened. Returns false if the node was removed meanwhile.
    private boolean awaitStore() throws IOException, InterruptedException {
        StoreRepair repair = stateMachine.repair();
        boolean member =
                opening.awaitUnlessGone(() -> stateMachine.hasStore() || !repair.isWanted());
        if (member && !stateMachine.hasStore()) {
            repair.requireRepairable();
            // A snapshot is replacing an intact store.
            return opening.awaitUnlessGone(stateMachine::hasStore);
        }
        return member;
    }

    /// Moves the log and the store aside if a leader confirms that this node has been removed, and
    /// returns whether it did.
    private boolean giveUpIfGone() throws IOException, InterruptedException {

        OptionalLong goneFrom = opening.goneFrom();
        if (goneFrom.isPresent()) {
            leaving.giveUp(group, goneFrom.getAsLong());
        }
        return goneFrom.isPresent();
    }

    private void openDivision() throws IOException, InterruptedException {
        // Ratis closes the state machine if it cannot open the files, and the caller reports that.
        stateMachine.expectClose();
        stateMachine.checkStorageBy(log.opened()::requireBallot);
        try {
            opening.enter(log.wasPresent());
        } catch (IOException e) {
            closeStoreAfter(e);
            throw log.opened().explain(e);
        } catch (RuntimeException e) {
            closeStoreAfter(e);
            throw e;
        }
        opened = true;
        log.opened().requireEntries(calls.division().getRaftLog());
        if (!log.wasPresent()) {
            log.folders().sync();
        }
        calls.committedBefore(stateMachine.committedBefore());
        host.identity().founders().noteLogMade(group.id());
        answering = true;
        RaftServer.Division started = calls.division();
        applyWait.advance(stateMachine.getLastAppliedTermIndex().getIndex());
        synchronized (this) {
            requireNotStopping();
            stateMachine.expectNoClose();
            view.open(started);
            handle.proposer()
                    .start(e ->
                            host.fatal().accept("the thread that proposes writes has failed", e));
        }
    }

    /// Ratis leaves the store open if it meets a damaged segment, but a rejoin opens another one at the same path.
    private void closeStoreAfter(Exception failure) throws IOException {
        if (Rejoin.damageBehind(failure).isPresent()) {
            stateMachine.close();
        }
    }

    /// Throws if the node is stopping. The stopping thread closes the group and expects it to
    /// close.
    private void requireNotStopping() throws InterruptedException {
        if (stopping) {
            throw new InterruptedException("stopping");
        }
    }

    /// Returns whether Ratis has closed the group, so that all its data is on disk, or never opened
    /// it.
    boolean isFullyClosed() {
        return view.isOpen() ? view.isClosed() : !opening.wasGiven();
    }

    /// Returns the Raft address of a member or of a connection to a joining node, or null if there
    /// is no such node.
    @Nullable String addressOf(String link) {
        if (!view.isOpen()) {
            return null;
        }
        String address = view.addressOf(link);
        return address == null ? membership.addressOf(link) : address;
    }

    /// Checks for timeouts and runs the periodic checks. Returns whether any request is still
    /// waiting.
    boolean tick(long now) {
        if (!isRunning()) {
            return false;
        }
        boolean[] waiting = {false};
        guarded(
                "checking the pending requests failed",
                () -> {
                    waiting[0] = handle.readIndex().tick(now);
                    waiting[0] |= handle.proposer().tick(now);
                    waiting[0] |= applyWait.expire(now);
                    watchdog.tick(now);
                    damagedVoter.tick(now);
                    stateMachine.repair().tick(now);
                    leaked.tick(now);
                    log.tick(now, stateMachine);
                    if (!log.syncs().isSynced() || view.leader() == null) {
                        host.active().run();
                    }
                    if (now - refreshedNanos >= REFRESH_NANOS) {
                        refreshedNanos = now;
                        distances.refresh();
                        handle.learnPeerUrls();
                        fitRecordCache();
                    }
                });
        return waiting[0];
    }

    /// Gives the store its current share of the heap, which shrinks when further groups open.
    private void fitRecordCache() {
        try {
            stateMachine.store().limitRecordCache(host.storeOptions().get().recordCacheBytes());
        } catch (StoreUnavailableException e) {
            LOG.trace("the cache is limited once the store is open", e);
        }
    }

    private void guarded(String what, Runnable action) {
        try {
            action.run();
        } catch (RuntimeException | Error e) {
            // The division closes at any moment when the node stops or leaves the group.
            if (!stopping) {
                host.fatal().accept(what, e);
            }
        }
    }

    boolean isRunning() {
        return !stopping && view.isOpen();
    }

    /// Returns whether this node is the group's leader and is ready to serve.
    boolean leads() {
        return !stopping && view.isReadyLeader();
    }

    /// Returns the view of this group that leader balancing uses while this node leads it.
    LedGroup led() {
        return led;
    }

    /// Returns whether this node recently gave up the group's leadership because it could not do
    /// its work.
    boolean wasRelieved() {
        return leadership.wasRelieved();
    }

    /// Transfers leadership before this node stops. The future never fails.
    CompletableFuture<Boolean> handOver() {
        return leadership.leave();
    }

    /// Takes one step towards the desired membership if this node is the leader.
    ///
    /// @param voters the node ids of the desired voters
    /// @param listeners the node ids of the desired listeners (learners)
    /// @param awaitAllVoters whether a voter keeps its vote until all desired voters have theirs
    ///     and are caught up. Otherwise a majority of the remaining voters is enough
    public void reconcile(
            Collection<String> voters, Collection<String> listeners, boolean awaitAllVoters) {
        membership.reconcile(voters, listeners, awaitAllVoters);
    }

    /// Updates the members' addresses in the Raft configuration if this node is the leader.
    ///
    /// @param addresses "host:port" by node id
    public void readdress(Map<String, String> addresses) {
        membership.readdress(addresses);
    }

    /// Asks the voters whether this node has been permanently removed from the group. Only a leader
    /// that has confirmed its leadership, and whose log continues this node's, reports a removal.
    ///
    /// @param wanted whether this node wants to be removed
    /// @param gone receives the leader's response if the node has been removed; runs on any thread,
    ///     possibly more than once
    public void askWhetherGone(boolean wanted, Consumer<LeaveReply> gone) {
        leaving.ask(group.name(), view.voters().current(), wanted, gone);
    }

    /// Moves this node's files of the group aside. The group must be closed.
    List<Path> putAside() throws IOException {
        return leaving.putAside(group);
    }

    /// Returns the settings that this node currently has for the group.
    GroupSettings group() {
        return group;
    }

    /// Returns the current durability setting, which decides when writes are acknowledged.
    public Durability durability() {
        return group.durability();
    }

    /// Replaces the settings that decide which nodes may join and when writes are acknowledged.
    void configure(GroupSettings changed) {
        group = changed;
    }

    /// Returns whether other nodes may request votes. They may once Ratis has opened the group and
    /// the existence of its log is recorded on disk.
    boolean isOpen() {
        return answering;
    }

    /// Ends the process for good, because the leader lacks entries of this member. Does not block.
    void diverged(String evidence) {
        stayStopped(StopMark.DIVERGED, evidence);
    }

    /// Ends the process for good if the call shows that this node has bootstrapped a second cluster. Does not block.
    void onStrayCall(StrayCalls.Call call) {
        if (isRunning()
                && opening.isContradictedBy(call)
                && view.voters().current().size() + view.listeners().size() == 1
                && called.compareAndSet(false, true)) {
            stayStopped(
                    StopMark.SECOND_CLUSTER,
                    "the caller is node "
                            + call.caller()
                            + (call.members().isEmpty()
                                    ? ""
                                    : ", with the members " + call.members()));
        }
    }

    private void stayStopped(StopMark mark, String evidence) {
        Path folder = log.folders().log();
        Thread.ofVirtual()
                .name("diverged")
                .start(() -> {
                    IllegalStateException cause = new IllegalStateException(evidence);
                    try {
                        mark.write(folder, evidence);
                    } catch (IOException e) {
                        cause.addSuppressed(e);
                    }
                    host.fatal().accept(mark.explanation(folder, group.name()), cause);
                });
    }

    /// Returns whether this member may ask for votes.
    boolean mayStand() {
        // An election stores a term.
        stateMachine.beforeLogWrite();
        return damagedVoter.mayStand();
    }

    LatticeStateMachine stateMachine() {
        return stateMachine;
    }

    LogAppenders appenders() {
        return appenders;
    }

    /// Reports that this node has written more of the leader's log to disk.
    void stored(LogPosition acknowledged) {
        calls.stored(acknowledged);
    }

    /// Returns the current handler for requests from other nodes.
    PeerServer.Handler services() {
        return view.isOpen() ? services : absent;
    }

    /// Stops accepting requests. Called before consensus stops.
    synchronized void beginStop() {
        stopping = true;
        answering = false;
        stateMachine.expectClose();
        handle.readIndex().stop();
        handle.proposer().stop();
    }

    /// Releases the remaining resources after consensus has stopped.
    void endStop() {
        leadership.close();
        log.close();
    }

    /// Closes only this group. Its files are left unchanged.
    void close() throws IOException {
        beginStop();
        try {
            if (opened) {
                calls.removeGroup();
            }
        } finally {
            endStop();
        }
    }
}
