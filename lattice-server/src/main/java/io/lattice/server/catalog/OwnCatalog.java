package io.lattice.server.catalog;

import io.grpc.CallOptions;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.ManifestDifference;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupClient;
import io.lattice.gateway.groups.GroupsService;
import io.lattice.proto.peer.CatalogCopy;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.peer.Life;
import io.lattice.proto.peer.ReadCatalogRequest;
import io.lattice.proto.peer.WriteCatalogRequest;
import io.lattice.raft.ClusterLife;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.storage.DamagedFileException;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reads and writes the catalog in the first group, and keeps this node's [CatalogManifest] up to
/// date with it. A node that changes the catalog tells the others at once. A node that has missed
/// that finds out by its own poll.
///
/// Thread-safe. The poll runs on a virtual thread.
public final class OwnCatalog implements FollowedCatalog {
    private static final Logger LOG = LoggerFactory.getLogger(OwnCatalog.class);
    private static final String FIRST = StandaloneManifest.GROUP;
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Duration POLL_PAUSE = Duration.ofSeconds(2);
    private static final Duration JOIN_PAUSE = Duration.ofMillis(250);
    private static final Duration REMINDER = Duration.ofSeconds(10);

    /// For how long after its confirmation a copy may take members out of a group.
    private static final Duration FRESH = Duration.ofSeconds(10);

    private final String nodeId;
    private final CatalogManifest manifest;
    private final LifeKeeper life;
    private final GroupClient groups;
    private final CatalogDisputes disputes;
    private final Supplier<@Nullable GroupHandle> firstGroup;

    /// Keeps an older response from being taken up after a newer one. It is fair, because the
    /// poll may ask for it without a pause.
    private final Lock reading = new ReentrantLock(true);

    private final PeriodicTask polling =
            PeriodicTask.onThread(
                    Thread.ofVirtual().name("lattice-catalog"),
                    this::pause,
                    this::poll,
                    e ->
                            LOG.error(
                                    "cannot update this node's copy of the catalog of tenants from group g1. The node keeps using its present copy and retries, so a single failure needs no action. If it repeats, check the members of g1 with `lattice status`, and this node's disk. If both are healthy, report a bug with this log.",
                                    e));
    private long polledNanos = System.nanoTime();
    private volatile long confirmedNanos = System.nanoTime() - FRESH.toNanos();

    /// Whether a call waits for the next poll to read the catalog.
    private final AtomicBoolean wanted = new AtomicBoolean();

    /// The latest revision that was taken up or refused. Written under [#reading].
    private volatile long examinedRevision;

    /// Creates the catalog.
    ///
    /// @param firstGroup supplies this node's member of the first group, or null if it serves none
    OwnCatalog(
            String nodeId,
            CatalogManifest manifest,
            LifeKeeper life,
            GroupClient groups,
            Supplier<@Nullable GroupHandle> firstGroup) {
        this.nodeId = nodeId;
        this.manifest = manifest;
        this.life = life;
        this.groups = groups;
        this.disputes = new CatalogDisputes(nodeId, manifest, groups);
        this.firstGroup = firstGroup;
    }

    public CatalogManifest manifest() {
        return manifest;
    }

    @Override
    public void addTo(GroupsService service) {
        CatalogKeyspace keyspace = new CatalogKeyspace(service, manifest, life);
        service.handle(GroupsGrpc.getReadCatalogMethod(), keyspace::read);
        service.handle(GroupsGrpc.getWriteCatalogMethod(), keyspace::write);
        service.handle(GroupsGrpc.getReadLaterCopyMethod(), (request, _) -> laterCopy(request));
        service.handle(
                GroupsGrpc.getDisputeCatalogMethod(), (request, _) -> disputes.hear(request));
        service.handle(
                GroupsGrpc.getRebuildCatalogMethod(),
                new CatalogRebuild(keyspace, manifest, groups)::run);
    }

    /// Waits until the catalog lists a node that is not in the first group. A node that was listed
    /// before does not wait, because it may have groups that need it. It asks once, so that it does not
    /// open a group that was removed while it was away.
    public void awaitListed(String raftAddress) throws InterruptedException {
        if (manifest.isSaving()) {
            var _ = tryRead();
            if (manifest.current().nodes().containsKey(nodeId)) {
                return;
            }
        }
        long remindedNanos = System.nanoTime() - REMINDER.toNanos();
        while (true) {
            String reason;
            try {
                if (read(POLL_PAUSE).manifest().nodes().containsKey(nodeId)) {
                    return;
                }
                reason = "run `lattice node add %s %s`".formatted(nodeId, raftAddress);
            } catch (StatusRuntimeException e) {
                reason =
                        "cannot read the catalog from the nodes in cluster.join: "
                                + e.getStatus().getDescription();
            }
            if (System.nanoTime() - remindedNanos >= REMINDER.toNanos()) {
                remindedNanos = System.nanoTime();
                LOG.warn("waiting to be added to the cluster: {}", reason);
            }
            Thread.sleep(JOIN_PAUSE);
        }
    }

    /// Takes up the catalog that this node's own member has, and starts the poll. That member has
    /// caught up by now, so a node that has lost its copy does not serve by its configuration. Any other
    /// node first asks the first group, because its copy may be from before a revocation.
    ///
    /// @throws IOException if this version cannot read the catalog
    @Override
    public void start() throws IOException, InterruptedException {
        GroupHandle member = firstGroup.get();
        if (member == null || !tookUpStored(member)) {
            catchUp();
        }
        if (member != null && life.isNew() && manifest.current().groups().size() > 1) {
            // Surviving nodes dispute an outdated catalog before this node serves clients by it.
            var _ = groups.greet(manifest.current().nodes().values(), true, POLL_PAUSE);
        }
        manifest.startSaving();
        polling.startNow();
    }

    /// Returns false if the member's store is damaged or is being replaced, and another member can be asked.
    private boolean tookUpStored(GroupHandle member) throws IOException {
        try {
            takeUpStored(member);
            return true;
        } catch (DamagedFileException | StoreUnavailableException e) {
            if (!member.health().hasIntactPeer()) {
                throw e;
            }
            LOG.debug("this node's own member cannot read the catalog", e);
            return false;
        }
    }

    private void takeUpStored(GroupHandle member) throws IOException {
        long revision = storedRevision(member);
        reading.lock();
        try {
            // A member without a leader may be behind its own copy, so only the poll disputes.
            var _ =
                    manifest.accept(
                            CatalogKeyspace.stored(member, manifest.request())
                                    .setLife(life.current())
                                    .build());
        } finally {
            examinedRevision = revision;
            reading.unlock();
        }
    }

    private static long storedRevision(GroupHandle member) {
        return member.keyspace(StandaloneManifest.CATALOG_KEYSPACE).revision();
    }

    /// Returns whether the copy has all that this node's own member has applied. If not, the poll runs
    /// at once. Never blocks.
    ///
    /// @param confirmed whether the first group must also have confirmed the copy within two seconds,
    ///     unless it is disputed, which an administrator must be able to settle
    @Override
    public boolean isCurrent(boolean confirmed) {
        GroupHandle member = firstGroup.get();
        boolean current =
                (member == null || storedRevision(member) <= examinedRevision)
                        && (!confirmed
                                || System.nanoTime() - confirmedNanos < POLL_PAUSE.toNanos()
                                || !manifest.rivals().isEmpty());
        if (!current) {
            wanted.set(true);
            polling.runNow();
        }
        return current;
    }

    private void poll() throws IOException, InterruptedException {
        polledNanos = System.nanoTime();
        boolean asked = wanted.getAndSet(false);
        manifest.expireRivals();
        GroupHandle member = firstGroup.get();
        if (member != null && storedRevision(member) > examinedRevision) {
            takeUpStored(member);
        }
        if (asked || needsPoll()) {
            catchUp();
        }
    }

    /// The time of a poll counts as pause, so a read is always in flight while the first group is away. A group that
    /// returns empty is therefore disputed as soon as it has a leader.
    private Duration pause() {
        return POLL_PAUSE.minusNanos(System.nanoTime() - polledNanos);
    }

    /// Reads the catalog. While the first group is away, takes up the latest copy among the other
    /// nodes instead, so that a revocation or a group's removal holds on all of them.
    private void catchUp() throws IOException, InterruptedException {
        if (tryRead() || !manifest.rivals().isEmpty()) {
            return;
        }
        Map<String, Manifest.Replica> peers = manifest.current().nodes();
        peers.remove(nodeId);
        CallOptions timed = CallOptions.DEFAULT.withDeadline(Blocking.deadline(POLL_PAUSE));
        for (CatalogCopy copy :
                groups.callAll(
                                peers.values(),
                                GroupsGrpc.getReadLaterCopyMethod(),
                                manifest.request(),
                                timed)
                        .values()) {
            reading.lockInterruptibly();
            try {
                CatalogCopy own = manifest.held().copy();
                if (ClusterLife.isSame(copy.getLife(), own.getLife())
                        && copy.getRevision() > own.getRevision()) {
                    var _ =
                            manifest.accept(
                                    copy.toBuilder()
                                            .clearFirstGroup()
                                            .addAllFirstGroup(own.getFirstGroupList())
                                            .build());
                }
            } finally {
                reading.unlock();
            }
        }
    }

    private CatalogCopy laterCopy(ReadCatalogRequest request) {
        CatalogCopy copy = manifest.held().copy();
        return copy.getRevision() > request.getKnownRevision()
                ? copy
                : CatalogCopy.getDefaultInstance();
    }

    /// Reads the catalog, and returns whether that has succeeded within two seconds.
    public boolean tryRead() throws InterruptedException {
        try {
            var _ = read(POLL_PAUSE);
            return true;
        } catch (StatusRuntimeException e) {
            LOG.debug("the catalog was not read", e);
            return false;
        }
    }

    /// A healthy member of a cluster's only group sees every change in its own store.
    private boolean needsPoll() {
        GroupHandle member = firstGroup.get();
        CatalogManifest.Held held = manifest.held();
        return member == null
                || member.relayTarget() != null
                || member.health().isDamaged()
                || !held.copy().getLife().equals(life.current())
                || !manifest.rivals().isEmpty()
                || held.manifest().groups().size() > 1
                || member.keyspace(StandaloneManifest.CATALOG_KEYSPACE).revision()
                        != held.copy().getRevision();
    }

    /// Returns whether the first group has confirmed this node's copy within the last seconds.
    @Override
    public boolean isFresh() {
        return System.nanoTime() - confirmedNanos < FRESH.toNanos();
    }

    @Override
    public void refresh(Deadline deadline) throws InterruptedException {
        var _ = read();
    }

    @Override
    public Version read() throws InterruptedException {
        return read(TIMEOUT);
    }

    private Version read(Duration timeout) throws InterruptedException {
        long asked = System.nanoTime();
        reading.lockInterruptibly();
        try {
            Duration left = timeout.minusNanos(System.nanoTime() - asked);
            CatalogCopy response = ask(left);
            requireNoStranger(response.getLife());
            if (!manifest.accept(response)) {
                disputes.raise(response);
                throw RivalCopies.refusal(nodeId);
            }
            life.adopt(response.getLife());
            confirmedNanos = asked;
            examinedRevision = response.getRevision();
            return new Read(manifest.held());
        } catch (IOException e) {
            LOG.error(
                    "cannot accept the new catalog of tenants, so this node keeps using the previous one. Fix the cause below. The node then reads the catalog again by itself.",
                    e);
            throw unreadable(e);
        } finally {
            reading.unlock();
        }
    }

    /// Asks the first group. If all its members have moved, only `cluster.join` knows where it is.
    private CatalogCopy ask(Duration timeout) throws InterruptedException {
        try {
            return groups.call(
                    FIRST, GroupsGrpc.getReadCatalogMethod(), manifest.request(), timeout);
        } catch (StatusRuntimeException e) {
            return groups
                    .callAll(
                            manifest.newContacts(),
                            GroupsGrpc.getReadCatalogMethod(),
                            manifest.request(),
                            CallOptions.DEFAULT.withDeadline(Blocking.deadline(POLL_PAUSE)))
                    .values()
                    .stream()
                    .findAny()
                    .orElseThrow(() -> e);
        }
    }

    /// Refuses the response of another life while this node's own first group runs. A copy of the
    /// cluster then has the address of a member that is down.
    private void requireNoStranger(Life responding) throws InterruptedException {
        Life own = life.current();
        if (own.getId().isEmpty() || ClusterLife.isSame(own, responding)) {
            return;
        }
        Optional<String> member = life.livingMember();
        member.ifPresent(node -> groups.prefer(FIRST, node));
        if (member.isPresent() || responding.getId().isEmpty()) {
            throw Status.UNAVAILABLE
                    .withDescription(
                            "lattice: the node at an address of group g1 belongs to a different copy of this cluster, such as one from before or after a restore or a forced recovery; this node belongs to incarnation %s. Check which cluster runs at the addresses of g1's members, and give each copy its own addresses."
                                    .formatted(own.getId()))
                    .asRuntimeException();
        }
    }

    static StatusRuntimeException unreadable(IOException failure) {
        return Status.FAILED_PRECONDITION
                .withDescription("lattice: " + failure.getMessage())
                .withCause(failure)
                .asRuntimeException();
    }

    private final class Read implements Version {
        private final CatalogManifest.Held held;

        Read(CatalogManifest.Held held) {
            this.held = held;
        }

        @Override
        public long revision() {
            // Epochs follow from this number, so it must not fall when a catalog is rebuilt.
            return Math.max(
                    held.copy().getRevision(),
                    Revision.EMPTY + CatalogHistories.count(held.copy()));
        }

        @Override
        public DocumentDraft draft() {
            return manifest.boundDraft(held.copy(), held.documents());
        }

        @Override
        public Manifest manifest() {
            return held.manifest();
        }

        @Override
        public boolean hasConfiguredTenants() {
            return held.documents().isEmpty();
        }

        @Override
        public boolean replaceBy(ManifestDocuments edited) throws InterruptedException {
            ManifestDifference change = edited.draft().since(held.documents().draft());
            WriteCatalogRequest request = CatalogKeyspace.request(held.copy(), change);
            return groups.call(FIRST, GroupsGrpc.getWriteCatalogMethod(), request, TIMEOUT)
                    .getWritten();
        }
    }

    @Override
    public void stop() {
        polling.stop();
    }
}
