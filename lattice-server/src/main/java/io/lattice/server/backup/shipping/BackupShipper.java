package io.lattice.server.backup.shipping;

import io.lattice.gateway.admin.HostedTenant;
import io.lattice.gateway.placement.ErasureRecorder;
import io.lattice.raft.GroupHandle;
import io.lattice.server.backup.keyring.EncryptedStore;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.config.BackupConfig;
import io.lattice.statemachine.keyspace.FeatureLevel;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs the continuous backup on a node. It polls the hosted tenants, and gives each of those that
/// this node leads to its [TenantShipper]. An instance is started once and closed once.
public final class BackupShipper implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(BackupShipper.class);

    private static final Duration POLL_PAUSE = Duration.ofMillis(100);

    private final Schedule schedule;
    private final Continuity continuity;
    private final Destination destination;
    private final BaseThread bases;
    private final ErasureMarker erasures;
    private volatile @Nullable Thread thread;

    /// The shippers of the tenants that this node leads, by name. Owned by the thread.
    private final Map<String, TenantShipper> shippers = new HashMap<>();

    /// Creates the shipper. The object store is opened when it is first needed.
    ///
    /// @param config settings that name a location
    public BackupShipper(BackupConfig config) {
        Location location = Objects.requireNonNull(config.to(), "backup.to");
        this.schedule = new Schedule(config.interval(), config.retention());
        this.continuity = new Continuity(location.toString());
        this.destination =
                new Destination(() ->
                        EncryptedStore.over(
                                location.open(config.s3(), System.getenv()),
                                config.keyring(),
                                false));
        this.bases = new BaseThread(destination);
        this.erasures = new ErasureMarker(destination);
    }

    /// Returns what records the erasure of a tenant in this backup.
    public ErasureRecorder erasures() {
        return erasures;
    }

    /// Starts the thread that writes segments.
    public void start(Supplier<List<HostedTenant>> tenants) {
        thread = Thread.ofPlatform().name("lattice-backup").daemon().start(() -> run(tenants));
    }

    private void run(Supplier<List<HostedTenant>> tenants) {
        try (GuardedCalls calls = new GuardedCalls(destination, "lattice-backup-io")) {
            while (!destination.isClosed()) {
                poll(tenants.get(), calls);
                Thread.sleep(POLL_PAUSE);
            }
        } catch (InterruptedException e) {
            LOG.debug("the backup has stopped", e);
        }
    }

    private void poll(List<HostedTenant> tenants, GuardedCalls calls) throws InterruptedException {
        Set<String> led = new HashSet<>();
        for (HostedTenant tenant : tenants) {
            GroupHandle group = tenant.group();
            if (group.view().isReadyLeader()
                    && group.has(FeatureLevel.BACKUPS)
                    && tenant.state().isServing()) {
                long term = group.view().term();
                led.add(tenant.tenant().name());
                shippers.compute(
                                tenant.tenant().name(),
                                (_, known) ->
                                        known != null && known.term() == term
                                                ? known
                                                : new TenantShipper(
                                                        term, schedule, continuity, calls, bases))
                        .poll(tenant);
            }
        }
        shippers.keySet().retainAll(led);
    }

    /// Abandons the uploads in flight. Their threads release the stores within a moment.
    @Override
    public void close() {
        destination.close();
        Thread started = thread;
        if (started != null) {
            started.interrupt();
        }
        bases.close();
        erasures.close();
    }
}
