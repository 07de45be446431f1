package io.lattice.server.backup.shipping;

import io.lattice.cp.document.ManifestDocuments;
import io.lattice.proto.peer.NameRecords;
import io.lattice.raft.ClusterLife;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.backup.keyring.EncryptedStore;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.config.BackupConfig;
import io.lattice.server.placement.SavedTenants;
import io.lattice.server.time.NodeClock;
import io.lattice.statemachine.keyspace.FeatureLevel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs the continuous backup on a node. It polls the hosted tenants, and gives each of those that
/// this node leads to its [TenantShipper]. An instance is started once and closed once.
public final class BackupShipper implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(BackupShipper.class);

    /// How many tenants write a segment at a time. The others wait, and the oldest backup goes first.
    static final int PARALLEL_MAX = 64;

    private static final Duration POLL_PAUSE = Duration.ofMillis(100);

    private final Shipping shipping;
    private final Workers segments = new Workers("lattice-backup-segment", PARALLEL_MAX);
    private volatile List<Thread> threads = List.of();
    private volatile Supplier<List<HostedTenant>> tenants = List::of;
    private volatile boolean closed;

    /// The shippers of the tenants that this node leads, by name. Owned by the polling thread.
    private final SequencedMap<String, TenantShipper> shippers = new LinkedHashMap<>();

    /// When the first of those shippers looks for other writers. Owned by the polling thread.
    private long watchNanos = System.nanoTime();

    /// Creates the shipper. The object store is opened when it is first needed.
    ///
    /// @param config settings that name a location
    public BackupShipper(BackupConfig config, ClusterLife life, BackupCluster cluster) {
        Location location = Objects.requireNonNull(config.to(), "backup.to");
        Schedule schedule = new Schedule(config.interval(), config.retention());
        Destination destination =
                new Destination(() ->
                        EncryptedStore.over(
                                location.open(config.s3(), System.getenv()),
                                config.keyring(),
                                false));
        this.shipping =
                Shipping.of(
                        location,
                        destination,
                        schedule,
                        life::id,
                        () -> tenants.get(),
                        cluster,
                        NodeClock.SYSTEM);
    }

    /// Returns the tenants in this backup.
    public SavedTenants savedTenants() {
        return new TenantFolders(shipping);
    }

    /// Starts the threads.
    ///
    /// @param manifests returns the control plane's manifest, or null if none is confirmed
    /// @param names returns the names that the leader of some groups is to save, or null
    public void start(
            Supplier<List<HostedTenant>> hosted,
            Supplier<@Nullable ManifestDocuments> manifests,
            Function<Set<String>, @Nullable NameRecords> names) {
        tenants = hosted;
        ClusterDocuments documents = new ClusterDocuments(shipping);
        Workers.Work saveDocuments =
                () -> documents.offer(manifests.get(), names.apply(ledGroups()));
        CoverageReporter coverage = new CoverageReporter(shipping);
        ErasedTenants erased = new ErasedTenants(shipping);
        Workers.Work checkVoters = () -> shipping.voters().runSince(shipping.clock().nanoTime());
        threads =
                List.of(
                        Thread.ofPlatform().name("lattice-backup").daemon().unstarted(this::ship),
                        Thread.ofVirtual()
                                .name("lattice-backup-owner")
                                .unstarted(() -> repeatAsLeader(shipping.ownership()::poll)),
                        Thread.ofVirtual()
                                .name("lattice-backup-documents")
                                .unstarted(() -> repeatAsLeader(saveDocuments)),
                        Thread.ofVirtual()
                                .name("lattice-backup-coverage")
                                .unstarted(() -> repeatAsLeader(() -> coverage.report(led()))),
                        Thread.ofVirtual()
                                .name("lattice-backup-voters")
                                .unstarted(() -> repeatAsLeader(checkVoters)),
                        Thread.ofVirtual()
                                .name("lattice-backup-erased")
                                .unstarted(() -> repeatAsLeader(() -> erased.pruneIfDue(led()))));
        threads.forEach(Thread::start);
    }

    private List<HostedTenant> led() {
        return tenants.get().stream()
                .filter(tenant ->
                        tenant.group().isReadyLeader()
                                && tenant.group().has(FeatureLevel.BACKUPS)
                                && (tenant.state().isServing() || tenant.state().isFollowing())
                                && !tenant.state().isBridging())
                .toList();
    }

    private Set<String> ledGroups() {
        return led().stream().map(tenant -> tenant.tenant().group()).collect(Collectors.toSet());
    }

    private void ship() {
        try {
            while (!closed) {
                if (startWhatIsDue()) {
                    Thread.sleep(POLL_PAUSE);
                }
            }
        } catch (InterruptedException e) {
            LOG.debug("the backup has stopped", e);
        }
    }

    private record Due(HostedTenant tenant, TenantShipper shipper, long savedSecond) {}

    /// Returns false if all workers have stayed busy for as long as a pause.
    private boolean startWhatIsDue() throws InterruptedException {
        Set<String> names = new HashSet<>();
        List<Due> due = new ArrayList<>();
        for (HostedTenant tenant : led()) {
            String name = tenant.tenant().name();
            long term = tenant.group().term();
            names.add(name);
            if (!segments.isBusy(name)) {
                TenantShipper shipper =
                        shippers.compute(
                                name,
                                (_, known) ->
                                        known != null && known.isFor(term)
                                                ? known
                                                : new TenantShipper(term, shipping));
                shipper.startUpkeep(tenant);
                if (shipper.isDue(tenant)) {
                    due.add(new Due(tenant, shipper, tenant.state().backup().getWrittenSecond()));
                }
            }
        }
        shippers.keySet().retainAll(names);
        watchNext();
        due.sort(Comparator.comparingLong(Due::savedSecond));
        for (Due next : due) {
            String name = next.tenant.tenant().name();
            if (!segments.reserve(name, POLL_PAUSE)) {
                return false;
            }
            var _ = segments.start(name, () -> next.shipper.poll(next.tenant));
        }
        return true;
    }

    /// An idle tenant must notice a clone of its cluster too. The tenants take turns, so that the number
    /// of requests does not grow with them.
    private void watchNext() {
        if (!shippers.isEmpty() && System.nanoTime() - watchNanos >= 0) {
            watchNanos = System.nanoTime() + shipping.schedule().pollPause().toNanos();
            Map.Entry<String, TenantShipper> next = shippers.firstEntry();
            shippers.putLast(next.getKey(), next.getValue());
            next.getValue().watch();
        }
    }

    /// Only a leader speaks for its life. A node that has outlived its majority must not hold the location.
    private void repeatAsLeader(Workers.Work work) {
        try {
            while (!closed) {
                Thread.sleep(shipping.schedule().pollPause());
                if (led().stream()
                        .anyMatch(tenant -> !tenant.state().backup().getTimeline().isEmpty())) {
                    work.run();
                }
            }
        } catch (InterruptedException | CancellationException e) {
            LOG.debug("the backup has stopped", e);
        }
    }

    /// Saves the last changes, within the limits of [LastSegments], and then closes the shipper. The node must
    /// serve no more clients, and its groups must still be open.
    public void finish() throws InterruptedException {
        try {
            new LastSegments(shipping).save(tenants.get());
        } finally {
            close();
        }
    }

    /// Abandons the uploads in flight. Their threads release the stores within a moment.
    @Override
    public void close() {
        closed = true;
        threads.forEach(Thread::interrupt);
        segments.close();
        shipping.close();
    }
}
