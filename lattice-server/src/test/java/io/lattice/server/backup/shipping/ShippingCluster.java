package io.lattice.server.backup.shipping;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.lattice.gateway.admission.Route;
import io.lattice.gateway.admission.Tenant;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.S3Options;
import io.lattice.server.simulation.ManualClock;
import io.lattice.server.simulation.StoreReplica;
import io.lattice.statemachine.apply.Requests;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.txn.Outcome;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A cluster with one tenant, which backs up to a real folder whenever the test polls it.
final class ShippingCluster {

    final String life;
    final FakeVoters voters;
    private final Site site;
    private final HostedTenant tenant;
    private @Nullable PolledBackup shipping;

    /// What the clusters of one case share.
    record Site(StoreReplica group, ManualClock clock, Location location) {
        ObjectStore open() throws IOException {
            return location.open(S3Options.NONE, Map.of());
        }
    }

    private ShippingCluster(Site site, int keyspace, String life) {
        this.site = site;
        this.life = life;
        this.voters = new FakeVoters(site.clock);
        this.tenant =
                new HostedTenant(
                        new Tenant("acme", new Route(keyspace, 0), null, null, null, "g1", null),
                        site.group);
    }

    /// Returns a stopped cluster with a new life and one key.
    static ShippingCluster found(Site site) {
        int keyspace = site.group.newKeyspace();
        ShippingCluster cluster = new ShippingCluster(site, keyspace, "%016x".formatted(keyspace));
        cluster.write();
        return cluster;
    }

    /// Returns a stopped cluster with the revision and the mark that a restore of this one's backup gives.
    ShippingCluster restore(boolean asCopy) throws InterruptedException {
        ShippingCluster restored = found(site);
        while (restored.tenant.state().revision() < mark().getRevision()) {
            restored.write();
        }
        BackupMark.Source source =
                BackupMark.Source.newBuilder()
                        .setTimeline(mark().getTimeline())
                        .setSequence(mark().getSequence())
                        .setCopy(asCopy)
                        .build();
        Marks.change(restored.tenant, mark -> mark.setSource(source));
        return restored;
    }

    /// Returns a stopped cluster on an image of this one's disks.
    ShippingCluster image() {
        return new ShippingCluster(site, site.group.copyOf(tenant.tenant().keyspace()), life);
    }

    /// Returns a stopped cluster with a new life, which was forced from this one's present disks.
    ShippingCluster force() throws InterruptedException {
        int keyspace = site.group.copyOf(tenant.tenant().keyspace());
        ShippingCluster forced = new ShippingCluster(site, keyspace, "%016x".formatted(keyspace));
        BackupMark rewound = RestoredState.descendantOf(tenant.state(), FeatureLevel.own());
        Marks.change(forced.tenant, _ -> rewound.toBuilder());
        return forced;
    }

    /// Starts the cluster, or restarts it.
    void start() {
        kill();
        shipping = new PolledBackup(site.location, life, () -> List.of(tenant), voters, site.clock);
    }

    void kill() {
        if (isRunning()) {
            shipping.close();
            shipping = null;
        }
    }

    boolean isRunning() {
        return shipping != null;
    }

    void write() {
        assertThat(
                        site.group.apply(
                                tenant.tenant()
                                        .route()
                                        .command()
                                        .setPut(Requests.put("key", life))
                                        .build()))
                .isInstanceOf(Outcome.Applied.class);
    }

    void takeOver() throws InterruptedException {
        Marks.change(
                tenant,
                mark ->
                        mark.setRequests(mark.getRequests() + 1)
                                .setTakeOverRequest(mark.getRequests()));
    }

    /// Does what the threads of a [BackupShipper] do in one interval.
    void poll() throws InterruptedException {
        if (isRunning()) {
            shipping.poll();
        }
    }

    void prune() throws IOException, InterruptedException {
        shipping.prune();
    }

    BackupMark mark() {
        return tenant.state().backup();
    }

    boolean isSaved() {
        return HostedTenant.isRestorable(mark()) && !tenant.state().hasUnsavedChanges();
    }

    @Override
    public String toString() {
        return "life "
                + life
                + " with the mark "
                + TextFormat.printer().emittingSingleLine(true).printToString(mark());
    }
}
