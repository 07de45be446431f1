package io.lattice.server.node;

import io.grpc.ServerServiceDefinition;
import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.rpc.TenantRouter;
import io.lattice.raft.GroupMember;
import io.lattice.raft.RaftHost;
import io.lattice.raft.member.GroupSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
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

/// The Raft groups on this node. Those that it has at the start are opened and [ready][GroupReadiness] before it serves, but for one that
/// waits while another is ready; groups that a later manifest gives it are opened while it serves.
///
/// A group that a later manifest gives to other nodes only is served no more at once, and left when its leader says that this node
/// is out of it for good; what is on disk is put aside. A group in which this node's role changes stays open and is served
/// throughout. Leaders move the members towards the manifest's only while the manifest is fresh, because an old one
/// might name fewer. A group that no manifest names any more stays where it is. A node that restarts
/// while it leaves a group opens that group again without serving it, since it may still have a vote.
///
/// Thread-safe. Opened by one thread, closed once.
final class HostedGroups {
    private static final Logger LOG = LoggerFactory.getLogger(HostedGroups.class);

    private static final long TEND_MS = 1_000;

    /// Between two looks after the members if the cluster itself says who they are.
    private static final long AGREED_MS = 200;

    /// So long a node that has a group ready waits for its other ones before it serves.
    private static final long PATIENCE_SECONDS = 10;

    private final RaftHost host;
    private final HostedGroup.NodeContext node;
    private final @Nullable AgreedManifest agreed;
    private final MembershipReconciler care;
    private final CompletableFuture<Void> removed = new CompletableFuture<>();
    private final Map<String, HostedGroup> groups = new ConcurrentSkipListMap<>();

    /// Groups that a thread is opening, with how that ends. Guarded by this.
    private final Map<String, CompletableFuture<Optional<HostedGroup>>> opening = new HashMap<>();

    /// Groups that this node serves no more, of those that are open.
    private final Set<String> leaving = ConcurrentHashMap.newKeySet();

    private final ScheduledExecutorService changes =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().name("lattice-groups").daemon().factory());

    /// Groups that couldn't be opened: what was opened of them may still be held. Guarded by this.
    private final Set<String> failed = new HashSet<>();

    /// What was followed last. Guarded by this.
    private @Nullable Manifest followed;

    /// Guarded by this.
    private boolean closed;

    /// @param agreed null with a control plane
    HostedGroups(RaftHost host, HostedGroup.NodeContext node, @Nullable AgreedManifest agreed) {
        this.host = host;
        this.node = node;
        this.agreed = agreed;
        this.care = new MembershipReconciler(node.manifests(), agreed);
    }

    /// Completes when this node was removed from a cluster without a control plane, and has nothing to serve any more.
    CompletableFuture<Void> removed() {
        return removed;
    }

    /// Opens groups all at once, since nodes that found groups wait for each other in each, and returns when the node can serve. Those that
    /// have data here come first, if there are more than there may be.
    ///
    /// @throws IOException if one can't be opened by then; the others stay open. A group that this node
    ///     is leaving fails the start only if no other is open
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
                serves = ready > 0;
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

    /// Waits for the groups of a node that has no place, and fails unless one of them is open.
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
        if (groups.isEmpty()) {
            throw Placement.noPlace(node.config(), node.manifests().current());
        }
    }

    private boolean isNew(Placement placement) {
        return !host.hasDataOf(RaftMapping.group(node.config(), placement));
    }

    /// A failure as the caller of a plain method would have met it.
    private static IOException unwrapped(@Nullable Throwable failure) throws InterruptedException {
        return switch (failure) {
            case IOException e -> e;
            case InterruptedException e -> throw e;
            case RuntimeException e -> throw e;
            case Error e -> throw e;
            case null, default -> new IOException(failure);
        };
    }

    /// Begins to open a group, or returns null if it is not to be opened. The result is empty for a group
    /// that this node turns out to have left already.
    private synchronized @Nullable CompletableFuture<Optional<HostedGroup>> begin(
            Placement placement) {
        String name = placement.group();
        if (closed || failed.contains(name) || groups.containsKey(name)) {
            return null;
        }
        CompletableFuture<Optional<HostedGroup>> under = opening.get(name);
        if (under != null) {
            return under;
        }
        int groupsMax = node.config().limits().groupsMax();
        int had = groups.size() + opening.size();
        if (had >= groupsMax) {
            LOG.error(
                    "group {} is not opened: limits.groups_max: this node has {} groups; allowed {}"
                            + " (raise the limit if the machine has memory, threads and files for more,"
                            + " or give groups to other nodes)",
                    name,
                    had,
                    groupsMax);
            return null;
        }
        CompletableFuture<Optional<HostedGroup>> opened = new CompletableFuture<>();
        opening.put(name, opened);
        Thread.ofPlatform()
                .daemon()
                .name("lattice-open-" + name)
                .start(() -> {
                    try {
                        Optional<HostedGroup> group =
                                openMember(placement)
                                        .map(member -> new HostedGroup(node, placement, member));
                        opened(placement, group);
                        opened.complete(group);
                    } catch (IOException | InterruptedException | RuntimeException | Error e) {
                        failed(name, e);
                        opened.completeExceptionally(e);
                    }
                });
        return opened;
    }

    private Optional<GroupMember> openMember(Placement placement)
            throws IOException, InterruptedException {
        GroupSettings settings = RaftMapping.group(node.config(), placement);
        return placement.isLeaving()
                ? host.openToLeave(settings)
                : Optional.of(host.open(settings));
    }

    private synchronized void opened(Placement placement, Optional<HostedGroup> result) {
        opening.remove(placement.group());
        result.ifPresent(group -> {
            if (placement.isLeaving()) {
                beginLeaving(group, "this node has no place in it any more");
            }
            groups.put(group.name(), group);
            if (!closed) {
                // Before it is served: it may lead, and its leases have to go on.
                group.start();
                LOG.info("group {} is open", group.name());
            }
        });
        // It was opened by a manifest that may not be the newest any more.
        if (followed != null && !closed) {
            follow(followed);
        }
    }

    private synchronized void failed(String name, Throwable failure) {
        opening.remove(name);
        failed.add(name);
        if (closed) {
            LOG.debug("group {} was being opened when the node stopped", name, failure);
        } else {
            LOG.error("group {} can't be opened before this node is restarted", name, failure);
        }
    }

    /// Begins to bring the groups' members nearer to the manifest's.
    void start() {
        long pause = agreed == null ? TEND_MS : AGREED_MS;
        var _ = changes.scheduleWithFixedDelay(this::tend, pause, pause, TimeUnit.MILLISECONDS);
    }

    /// Looks who the members are if the cluster itself says so.
    void lookAtMembers() {
        AgreedManifest manifest = agreed;
        if (manifest != null) {
            groups.values().forEach(group -> manifest.poll(group.raft()));
        }
    }

    /// Brings the members of the groups nearer to the manifest's.
    private void tend() {
        try {
            lookAtMembers();
            groups.values().forEach(this::tend);
        } catch (RuntimeException e) {
            LOG.error("the members of the groups could not be looked after", e);
        }
    }

    private void tend(HostedGroup group) {
        try {
            care.tend(group);
            if (leaving.contains(group.name())) {
                group.member().askWhetherGone(true, _ -> change(() -> left(group)));
            } else if (!group.hasLeader()) {
                // It may have been removed while it was cut off, and no leader would tell it.
                group.member()
                        .askWhetherGone(
                                false, gone -> change(() -> lost(group, gone.getRemoved())));
            }
        } catch (RuntimeException e) {
            // The division may close meanwhile; the next look is soon.
            LOG.warn("the members of group {} could not be looked after", group.name(), e);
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
        if (agreed == null) {
            close(
                    group,
                    () ->
                            LOG.info(
                                    "left group {}: what this node had of it is in {}",
                                    group.name(),
                                    host.leave(group.member())));
        } else {
            agreed.noteRemoved();
            removed.complete(null);
        }
    }

    /// Closes a group that this node was leaving when a manifest gave it back: opened again, it finds out whether it is a member.
    private void reopen(HostedGroup group) {
        close(
                group,
                () -> {
                    host.release(group.member());
                    LOG.info("the manifest gives this node group {} again", group.name());
                });
    }

    /// @param forGood whether the member was removed by MemberRemove, so that it cannot come back
    private void lost(HostedGroup group, boolean forGood) {
        if (forGood) {
            removed.complete(null);
            return;
        }
        synchronized (this) {
            // Each voter asked may say so, and the group may be open again by then.
            if (groups.get(group.name()) != group || leaving.contains(group.name())) {
                return;
            }
            beginLeaving(group, "this node was taken out of it");
        }
        reopen(group);
    }

    /// Closes a group's member.
    @FunctionalInterface
    private interface Closing {
        void close() throws IOException;
    }

    /// Closes a group that this node doesn't serve any more. Outside of the monitor, since it may take as long as closing a store.
    private void close(HostedGroup group, Closing closing) {
        String name = group.name();
        synchronized (this) {
            if (closed || !leaving.contains(name) || groups.get(name) != group) {
                return;
            }
            groups.remove(name);
            // Not opened again before it is closed.
            failed.add(name);
        }
        group.stop();
        boolean done = false;
        try {
            closing.close();
            done = true;
        } catch (IOException | RuntimeException e) {
            LOG.error("group {} was not closed: restart this node", name, e);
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

    private void beginLeaving(HostedGroup group, String reason) {
        if (leaving.add(group.name())) {
            LOG.info("leaving group {}: {}", group.name(), reason);
            group.stopWatches();
            group.stopWaiting();
        }
    }

    /// Goes by a later manifest.
    synchronized void follow(Manifest manifest) {
        followed = manifest;
        List<Placement> placements;
        try {
            placements = Placement.of(node.config(), manifest);
        } catch (IOException e) {
            LOG.warn("this node keeps its groups {}: {}", groups.keySet(), e.getMessage());
            return;
        }
        Set<String> others = new HashSet<>(groups.keySet());
        // One that waits to be founded has to know, and to say, that it isn't to be any more.
        others.addAll(opening.keySet());
        for (Placement placement : placements) {
            others.remove(placement.group());
            host.configure(RaftMapping.group(node.config(), placement));
            HostedGroup open = groups.get(placement.group());
            if (open != null && leaving.contains(placement.group())) {
                change(() -> reopen(open));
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
                // As long as this node leads the group, it takes in who is to be there.
                host.configure(RaftMapping.group(node.config(), name, elsewhere));
                HostedGroup open = groups.get(name);
                if (open != null) {
                    beginLeaving(open, "this node has no place in it any more");
                }
            } else {
                LOG.warn(
                        "the manifest doesn't name group {} any more: it stays on this node", name);
            }
        }
    }

    /// Returns the definitions of the services, which are the same in all groups. One must be open.
    List<ServerServiceDefinition> services() {
        return groups.values().iterator().next().services();
    }

    /// Those that are open and not being left, ready or not, by name.
    Collection<HostedGroup> all() {
        return groups.values().stream().filter(group -> !leaving.contains(group.name())).toList();
    }

    /// Those that this node serves, by name.
    Collection<HostedGroup> served() {
        return all().stream().filter(HostedGroup::isReady).toList();
    }

    /// The services of a group, null if it isn't served here.
    TenantRouter.@Nullable Services methods(String group) {
        HostedGroup here = groups.get(group);
        return here == null || leaving.contains(group) || !here.isReady() ? null : here.methods();
    }

    /// Opens and leaves no group any more.
    void stopChanging() {
        synchronized (this) {
            closed = true;
        }
        changes.shutdownNow();
    }

    /// Ends the watch streams.
    void stopWatches() {
        groups.values().forEach(HostedGroup::stopWatches);
    }

    /// Ends what would otherwise wait, when there are no new calls any more.
    void stopWaiting() {
        groups.values().forEach(HostedGroup::stopWaiting);
    }

    /// Ends what the groups do by themselves.
    void stop() {
        groups.values().forEach(HostedGroup::stop);
    }
}
