package io.lattice.server.node;

import com.google.common.base.Throwables;
import io.grpc.Metadata;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.audit.Sentences;
import io.lattice.gateway.routing.GroupServices;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.GroupMember;
import io.lattice.raft.RaftHost;
import io.lattice.raft.member.GroupSettings;
import io.lattice.raft.member.KnownMembersException;
import io.lattice.raft.member.Rejoin;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.server.catalog.AgreedManifest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Opens, tracks and closes the Raft groups on this node, as directed by the manifest (the
/// description of the tenants and of the nodes that host each group).
///
/// At startup the node opens its groups and waits for them to be [ready][GroupReadiness] before it
/// serves clients. Every ten seconds it checks whether at least one group is ready, and if so stops
/// waiting for the others. Groups that a later manifest assigns to the node are opened while it
/// serves.
///
/// When a later manifest assigns a group only to other nodes, this node stops serving the group
/// as soon as one of their voters is not known to be damaged. It leaves the group once the leader confirms that its removal is final, and then
/// moves the group's files aside. A node that etcd's member API has removed from the first group stops
/// instead, and leaves its files in place. A node that restarts while leaving a
/// group reopens the group without serving it, because it may still be a voter. If only this node's
/// role (voter or non-voting replica) changes, the group stays open and is served throughout. A
/// group that disappears from the manifest is closed, and its files stay in place.
///
/// Leaders change the membership to match the manifest only while the manifest is fresh, because an
/// outdated one might name fewer members. Fresh means recently confirmed by the control plane or,
/// without one, by the first group.
///
/// Thread-safe. Opened by one thread and closed once.
final class HostedGroups {
    private static final Logger LOG = LoggerFactory.getLogger(HostedGroups.class);

    private static final Duration PAUSE = Duration.ofSeconds(1);

    /// The interval between membership polls in a cluster without a control plane, while something changes.
    private static final Duration AGREED_PAUSE = Duration.ofMillis(200);

    /// How long a node with one ready group waits for its other groups before it serves.
    private static final long PATIENCE_SECONDS = 10;

    private final RaftHost host;
    private final NodeContext node;
    private final @Nullable AgreedManifest agreed;
    private final MembershipReconciler care;
    private final PeriodicTask reconciliation;
    private final CompletableFuture<Void> removed = new CompletableFuture<>();
    private final Map<String, HostedGroup> groups = new ConcurrentSkipListMap<>();

    /// The groups that are being opened. Guarded by this.
    private final Map<String, Opening> opening = new HashMap<>();

    private record Opening(
            Placement placement, Thread thread, CompletableFuture<Optional<HostedGroup>> result) {}

    /// The open groups that this node no longer serves.
    private final Set<String> leaving = ConcurrentHashMap.newKeySet();

    private final ScheduledExecutorService changes =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().name("lattice-groups").daemon().factory());

    /// The groups that failed to open and may still hold resources. Guarded by this.
    private final Set<String> failed = new HashSet<>();

    /// The wanted members of the groups that this node serves only because those members are damaged. Guarded by this.
    private final Map<String, Manifest.Group> stillNeeded = new HashMap<>();

    /// The manifest that was applied last. Guarded by this.
    private @Nullable Manifest followed;

    /// Guarded by this.
    private boolean closed;

    /// Creates an empty set of groups.
    ///
    /// @param agreed the manifest with the members that the cluster agreed on; null with a control
    ///     plane, and on a node outside the first group
    HostedGroups(RaftHost host, NodeContext node, @Nullable AgreedManifest agreed) {
        this.host = host;
        this.node = node;
        this.agreed = agreed;
        this.care = new MembershipReconciler(node.manifests(), agreed, node.access()::isFresh);
        this.reconciliation =
                PeriodicTask.logged(
                        changes, "the reconciliation of the groups' members", PAUSE, this::tend);
    }

    /// Returns a future that completes when this node has been removed from a cluster without a
    /// control plane, and so has nothing left to serve.
    CompletableFuture<Void> removed() {
        return removed;
    }

    /// Opens the groups and returns when the node can serve. The groups are opened concurrently,
    /// because nodes that bootstrap groups wait for each other in every group. If there are more
    /// groups than the limit allows, those with local data take priority.
    ///
    /// @throws IOException if a group fails to open before then; the others stay open. A group that
    ///     this node is leaving fails the start only if no other is open
    void open(List<Placement> placements) throws IOException, InterruptedException {
        CompletableFuture<Void> end = new CompletableFuture<>();
        List<CompletableFuture<Void>> all = new ArrayList<>();
        List<CompletableFuture<?>> toLeave = new ArrayList<>();
        List<Placement> ordered =
                placements.stream()
                        .sorted(
                                Comparator.comparing(Placement::isLeaving)
                                        .thenComparing(this::isNew))
                        .toList();
        for (Placement placement : ordered) {
            CompletableFuture<Optional<HostedGroup>> opened = begin(placement);
            if (opened != null && placement.isLeaving()) {
                toLeave.add(opened);
            } else if (opened != null) {
                all.add(opened.thenCompose(group -> group.orElseThrow().ready()));
                var _ =
                        opened.whenComplete((_, failure) -> {
                            if (failure != null) {
                                end.completeExceptionally(failure);
                            }
                        });
            }
        }
        var _ =
                CompletableFuture.allOf(all.toArray(new CompletableFuture<?>[0]))
                        .thenRun(() -> end.complete(null));
        boolean serves = false;
        while (!serves) {
            try {
                end.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
                serves = true;
            } catch (TimeoutException e) {
                long ready = served().size();
                serves = ready > 0 && !host.isReadingLogs();
                if (placements.size() > 1) {
                    LOG.info("ready so far: {} of {} groups", ready, placements.size());
                }
            } catch (ExecutionException e) {
                throw unwrapped(e.getCause());
            }
        }
        if (all.isEmpty()) {
            awaitAny(toLeave);
        }
    }

    /// Waits for the groups of a node that is leaving all of them, and fails unless one is open.
    private void awaitAny(List<CompletableFuture<?>> toLeave)
            throws IOException, InterruptedException {
        try {
            CompletableFuture.allOf(toLeave.toArray(new CompletableFuture<?>[0])).get();
        } catch (ExecutionException e) {
            if (groups.isEmpty()) {
                throw unwrapped(e.getCause());
            }
            LOG.debug("another group is open", e);
        }
        if (groups.isEmpty() && !isSpare()) {
            throw Placement.noPlace(node.config(), node.manifests().current());
        }
    }

    /// Returns whether this node is registered but has no group. It then only relays calls.
    boolean isSpare() {
        Manifest manifest = node.manifests().current();
        String nodeId = node.config().cluster().nodeId();
        return manifest.registeredNodes().containsKey(nodeId)
                && manifest.groups().values().stream().noneMatch(group -> group.hasNode(nodeId));
    }

    /// Returns whether this node is still opening a group, which includes joining it.
    synchronized boolean isOpening(String group) {
        return opening.containsKey(group);
    }

    private boolean isNew(Placement placement) {
        return !host.hasDataOf(RaftMapping.group(node.config(), placement));
    }

    /// Returns or throws an asynchronous failure as a synchronous call would have thrown it.
    private static IOException unwrapped(@Nullable Throwable failure) throws InterruptedException {
        return switch (failure) {
            case IOException e -> e;
            case InterruptedException e -> throw e;
            case RuntimeException e -> throw e;
            case Error e -> throw e;
            case null, default -> new IOException(failure);
        };
    }

    /// Begins to open a group, or returns null if it is not to be opened. The result is empty for a
    /// group that this node turns out to have left already.
    private synchronized @Nullable CompletableFuture<Optional<HostedGroup>> begin(
            Placement placement) {
        String name = placement.group();
        if (closed || failed.contains(name) || groups.containsKey(name)) {
            return null;
        }
        Opening under = opening.get(name);
        if (under != null) {
            return under.result();
        }
        int groupsMax = node.config().limits().groupsMax();
        int had = groups.size() + opening.size();
        if (had >= groupsMax) {
            LOG.error(
                    "cannot open group {}: this node already has {} groups, and limits.groups_max is {}. Raise the limit if the machine has enough memory, threads and file descriptors, or move groups to other nodes.",
                    name,
                    had,
                    groupsMax);
            return null;
        }
        CompletableFuture<Optional<HostedGroup>> opened = new CompletableFuture<>();
        Thread thread =
                Thread.ofPlatform()
                        .daemon()
                        .name("lattice-open-" + name)
                        .unstarted(() -> {
                            try {
                                Optional<HostedGroup> group =
                                        openMember(placement)
                                                .map(member ->
                                                        new HostedGroup(node, placement, member));
                                opened(placement, group);
                                opened.complete(group);
                            } catch (IOException
                                    | InterruptedException
                                    | RuntimeException
                                    | Error e) {
                                failed(name, e);
                                opened.completeExceptionally(e);
                            }
                        });
        opening.put(name, new Opening(placement, thread, opened));
        thread.start();
        return opened;
    }

    private Optional<GroupMember> openMember(Placement placement)
            throws IOException, InterruptedException {
        GroupSettings settings = RaftMapping.group(node.config(), placement);
        if (placement.isLeaving()) {
            return host.openToLeave(settings);
        }
        GroupMember member = host.open(host.hasDataOf(settings) ? settings : awaitEntry(placement));
        node.access().noteOpen(placement, member);
        return Optional.of(member);
    }

    /// Waits until this node may enter a group, and returns the settings that the group has by then.
    private GroupSettings awaitEntry(Placement placement) throws InterruptedException {
        String name = placement.group();
        node.access().awaitEntry(name);
        return RaftMapping.group(
                node.config(),
                name,
                node.manifests().current().groups().getOrDefault(name, placement.members()));
    }

    private synchronized void opened(Placement placement, Optional<HostedGroup> result) {
        opening.remove(placement.group());
        result.ifPresent(group -> {
            if (placement.isLeaving()) {
                beginLeaving(group, "this node has no place in it any more");
            }
            groups.put(group.name(), group);
            if (agreed != null) {
                group.raft().pollAfterChanges(reconciliation, AGREED_PAUSE);
            }
            if (!closed) {
                // Started before it is served: this node may be the leader, and lease time must
                // advance.
                group.start();
                LOG.info("group {} is open", group.name());
            }
        });
        // The manifest may have changed while the group was being opened.
        if (followed != null && !closed) {
            follow(followed);
        }
    }

    private synchronized void failed(String name, Throwable failure) {
        opening.remove(name);
        if (failure instanceof InterruptedException && followed != null && !closed) {
            LOG.info("group {} was removed while it was being opened", name);
            follow(followed);
            return;
        }
        failed.add(name);
        if (closed
                || failure instanceof KnownMembersException
                || (followed == null && Rejoin.damageBehind(failure).isPresent())) {
            LOG.debug(
                    "the start or the stop of the node ends the opening of group {}",
                    name,
                    failure);
        } else {
            LOG.error(
                    "cannot open group {}: {}. Fix that and restart this node, which does not try again until then.",
                    name,
                    Sentences.clause(reasonOf(failure)),
                    failure);
        }
    }

    private static String reasonOf(Throwable failure) {
        Throwable cause = Throwables.getRootCause(failure);
        return Objects.requireNonNullElseGet(cause.getMessage(), cause::toString);
    }

    /// Starts the periodic reconciliation of the groups' members with the manifest.
    void start() {
        reconciliation.start();
    }

    /// Polls the agreed membership of a cluster without a control plane.
    void lookAtMembers() {
        AgreedManifest manifest = agreed;
        HostedGroup first = groups.get(StandaloneManifest.GROUP);
        if (manifest != null && first != null) {
            manifest.poll(first.raft());
        }
    }

    /// Moves the membership of each group one step closer to the manifest.
    private void tend() {
        lookAtMembers();
        groups.values().forEach(this::tend);
        if (agreed != null && !groups.values().stream().allMatch(this::isSettled)) {
            reconciliation.runWithin(AGREED_PAUSE);
        }
    }

    private boolean isSettled(HostedGroup group) {
        return !leaving.contains(group.name()) && group.hasLeader() && care.isReconciled(group);
    }

    private void tend(HostedGroup group) {
        if (group.placement().isRemovedIn(node.manifests().current())) {
            return;
        }
        try {
            leaveIfNoLongerNeeded(group);
            care.tend(group);
            if (leaving.contains(group.name())) {
                group.member().askWhetherGone(true, _ -> change(() -> left(group)));
            } else if (!group.hasLeader()) {
                // This node may have been removed during a partition, and no leader would notify
                // it.
                group.member()
                        .askWhetherGone(
                                false, gone -> change(() -> lost(group, gone.getRemoved())));
            }
        } catch (RuntimeException e) {
            // The Ratis division may close concurrently. The next poll retries soon.
            LOG.warn(
                    "cannot bring the members of group {} in line with its configured nodes; will retry. No action is needed unless this repeats. If it does, check the nodes with `lattice status`.",
                    group.name(),
                    e);
        }
    }

    private synchronized void leaveIfNoLongerNeeded(HostedGroup group) {
        Manifest.Group wanted = stillNeeded.remove(group.name());
        if (wanted != null) {
            leaveUnlessNeeded(group, wanted);
        }
    }

    private void change(Runnable change) {
        try {
            changes.execute(change);
        } catch (RejectedExecutionException e) {
            LOG.debug("the node stops", e);
        }
    }

    private void left(HostedGroup group) {
        if (agreed == null || !group.isAgreed()) {
            close(
                    group,
                    () ->
                            LOG.info(
                                    "left group {}. This node's data of that group is now in {}. Erasing a tenant does not delete it from there.",
                                    group.name(),
                                    host.leave(group.member())));
        } else {
            agreed.noteRemoved();
            removed.complete(null);
        }
    }

    /// Closes a group that this node was leaving when a manifest assigned it back or removed it. On reopening,
    /// the node finds out whether it is still a member.
    private void release(HostedGroup group) {
        close(
                group,
                () -> {
                    host.release(group.member());
                    LOG.info("group {} is closed, and keeps its files", group.name());
                });
    }

    /// Handles the report that this node is no longer a member of a group.
    ///
    /// @param forGood whether the member was removed by MemberRemove, so that it cannot come back
    private void lost(HostedGroup group, boolean forGood) {
        if (forGood) {
            removed.complete(null);
            return;
        }
        synchronized (this) {
            // Every queried voter may report the removal, and the group may have been reopened
            // since.
            if (groups.get(group.name()) != group || leaving.contains(group.name())) {
                return;
            }
            beginLeaving(group, "this node was taken out of it");
        }
        release(group);
    }

    /// Closes a group's member.
    @FunctionalInterface
    private interface Closing {
        void close() throws IOException;
    }

    /// Closes a group that this node no longer serves. The closing runs outside the monitor,
    /// because it may take as long as closing a store.
    private void close(HostedGroup group, Closing closing) {
        String name = group.name();
        synchronized (this) {
            if (closed || !leaving.contains(name) || groups.get(name) != group) {
                return;
            }
            groups.remove(name);
            // Prevents the group from being reopened before it is closed.
            failed.add(name);
        }
        group.stop();
        boolean done = false;
        try {
            closing.close();
            done = true;
        } catch (IOException | RuntimeException e) {
            LOG.error("cannot close group {}. Restart this node.", name, e);
        }
        synchronized (this) {
            leaving.remove(name);
            if (done) {
                failed.remove(name);
            }
            if (followed != null && !closed) {
                follow(followed);
            }
        }
    }

    /// Stops serving a group that the manifest assigns to other nodes, unless all their stores are damaged.
    private void leaveUnlessNeeded(HostedGroup group, Manifest.Group wanted) {
        Set<String> damaged = group.raft().damagedNodes().keySet();
        if (group.raft().health().isDamaged()
                || !group.raft().view().isVoter()
                || !wanted.voters().stream()
                        .map(Manifest.Replica::nodeId)
                        .allMatch(damaged::contains)) {
            beginLeaving(group, "this node has no place in it any more");
        } else {
            stillNeeded.put(group.name(), wanted);
        }
    }

    private void beginLeaving(HostedGroup group, String reason) {
        if (leaving.add(group.name())) {
            LOG.info("leaving group {}: {}", group.name(), reason);
            group.stopServing();
        }
    }

    /// Applies a later manifest: opens the groups that it assigns to this node, and starts leaving
    /// those that it assigns elsewhere.
    synchronized void follow(Manifest manifest) {
        followed = manifest;
        reconciliation.runWithin(AGREED_PAUSE);
        closeRemoved(manifest);
        List<Placement> placements;
        try {
            placements = Placement.of(node.config(), manifest);
        } catch (IOException e) {
            LOG.warn(
                    "cannot apply the new manifest, so this node keeps its groups {}: {} (fix this cause in the manifest or in this node's configuration)",
                    groups.keySet(),
                    e.getMessage());
            return;
        }
        stillNeeded.clear();
        Set<String> others = new HashSet<>(groups.keySet());
        // A group that is waiting to bootstrap must also learn, and report, that it is no longer
        // wanted here.
        others.addAll(opening.keySet());
        for (Placement placement : placements) {
            others.remove(placement.group());
            host.configure(RaftMapping.group(node.config(), placement));
            HostedGroup open = groups.get(placement.group());
            if (open != null && leaving.contains(placement.group())) {
                change(() -> release(open));
            }
            if (!groups.containsKey(placement.group())
                    && !opening.containsKey(placement.group())
                    && begin(placement) != null) {
                LOG.info("this node is to have group {}", placement.group());
            }
        }
        for (String name : others) {
            Manifest.Group elsewhere = manifest.groups().get(name);
            if (elsewhere != null) {
                // While this node leads the group, it adds the members that the manifest names.
                host.configure(RaftMapping.group(node.config(), name, elsewhere));
                HostedGroup open = groups.get(name);
                if (open != null) {
                    leaveUnlessNeeded(open, elsewhere);
                }
            }
        }
        groups.values().forEach(HostedGroup::followManifest);
    }

    private void closeRemoved(Manifest manifest) {
        opening.values().stream()
                .filter(group -> group.placement().isRemovedIn(manifest))
                .forEach(group -> group.thread().interrupt());
        for (HostedGroup group : groups.values()) {
            if (group.placement().isRemovedIn(manifest)) {
                beginLeaving(group, "the manifest does not name it any more");
                change(() -> release(group));
            }
        }
    }

    /// Returns the open groups that this node is not leaving, ready or not, sorted by name.
    Collection<HostedGroup> all() {
        return groups.values().stream().filter(group -> !leaving.contains(group.name())).toList();
    }

    /// Returns all open groups, including those that this node is leaving.
    Collection<HostedGroup> withData() {
        return List.copyOf(groups.values());
    }

    /// Returns the groups that this node serves, sorted by name.
    Collection<HostedGroup> served() {
        return all().stream().filter(HostedGroup::isReady).toList();
    }

    /// Returns the services of a group, or null if this node does not serve the group.
    @Nullable GroupServices methods(String group) {
        HostedGroup here = served(group);
        return here == null ? null : here.api().methods();
    }

    /// Returns the user of a call's token as [GroupApi#user] does, or an empty string if this node cannot tell.
    @Nullable String user(Tenant tenant, Metadata headers) {
        HostedGroup here = served(tenant.group());
        return here == null ? "" : here.api().user(tenant, headers);
    }

    /// Returns this node's member of a group, or null if this node does not serve the group.
    @Nullable GroupHandle handle(String group) {
        HostedGroup here = served(group);
        return here == null ? null : here.raft();
    }

    private @Nullable HostedGroup served(String group) {
        HostedGroup here = groups.get(group);
        return here == null || leaving.contains(group) || !here.isReady() ? null : here;
    }

    /// Stops opening and leaving groups.
    void stopChanging() {
        synchronized (this) {
            closed = true;
        }
        reconciliation.stop();
        changes.shutdownNow();
    }

    /// Ends the watch streams.
    void stopWatches() {
        groups.values().forEach(group -> group.api().stopWatches());
    }

    /// Ends the calls that would otherwise keep waiting. Called once no more calls are accepted.
    void stopWaiting() {
        groups.values().forEach(group -> group.api().stopWaiting());
    }

    /// Stops the background tasks of all groups.
    void stop() {
        groups.values().forEach(HostedGroup::stop);
    }

    /// Stops the groups of a node whose start has failed, without draining any calls.
    void abort() {
        stopChanging();
        stopWatches();
        stopWaiting();
        stop();
    }
}
