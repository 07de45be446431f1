package io.lattice.server.backup.shipping;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.simulation.ManualClock;
import io.lattice.server.simulation.StoreReplica;
import io.lattice.statemachine.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Clusters with the same `backup.to` start, die, are restored and take over at random. A model says who may own
/// the location after each step, and only the owner may write to it.
@Tag(Seeds.MODEL)
class OwnershipModelTest {
    private static final int STEPS = 14;
    private static final int CLUSTERS_MAX = 4;

    /// A former owner may wait for the end of a denied claim, and then for that of a new one.
    private static final int SETTLING_INTERVALS = 16;

    /// The owner misses this many polls at most, because it elects a leader.
    private static final int ELECTION_INTERVALS = 3;

    private static final ManualClock CLOCK = new ManualClock();

    private static StoreReplica group;

    private final List<ShippingCluster> clusters = new ArrayList<>();

    /// The clusters that get the location once its owner is gone.
    private final Set<ShippingCluster> heirs = new HashSet<>();

    private ShippingCluster.Site site;
    private ShippingCluster owner;
    private SplittableRandom random;

    @BeforeAll
    static void open(@TempDir Path directory) {
        group = new StoreReplica(directory, CLOCK);
    }

    @AfterAll
    static void close() {
        group.close();
    }

    static LongStream seeds() {
        return Seeds.ofModel(40);
    }

    @BeforeEach
    void foundTheFirstOwner(@TempDir Path folder) throws InterruptedException {
        site = new ShippingCluster.Site(group, CLOCK, new Location.Folder(folder));
        owner = add(ShippingCluster.found(site));
        owner.start();
        owner.poll();
    }

    @AfterEach
    void killAll() {
        clusters.forEach(ShippingCluster::kill);
    }

    private ShippingCluster add(ShippingCluster cluster) {
        clusters.add(cluster);
        return cluster;
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void onlyTheRightfulOwnerWrites(long seed) throws Exception {
        random = new SplittableRandom(seed);
        while (clusters.size() < CLUSTERS_MAX - 1) {
            addRival();
        }
        for (int i = 0; i < STEPS; i++) {
            Map<ShippingCluster, BackupMark> before = Maps.toMap(clusters, ShippingCluster::mark);

            step();
            settle();

            checkOwner();
            before.forEach(this::checkWrites);
        }
    }

    private void addRival() throws InterruptedException {
        switch (random.nextInt(4)) {
            case 0 -> add(ShippingCluster.found(site));
            case 1 -> add(owner.restore(true));
            default -> heirs.add(add(owner.restore(false)));
        }
    }

    private void step() throws InterruptedException {
        ShippingCluster any = clusters.get(random.nextInt(clusters.size()));
        int choice = random.nextInt(10);
        if (choice < 2) {
            owner.kill();
        } else if (choice < 3 && clusters.size() < CLUSTERS_MAX) {
            addRival();
        } else if (!any.isRunning()) {
            any.start();
        } else if (choice < 5) {
            any.kill();
        } else if (choice < 9) {
            any.write();
        } else {
            any.takeOver();
            any.poll();
            owner = any;
            heirs.removeIf(heir -> heir == any || hasOwned(heir));
        }
    }

    private static boolean hasOwned(ShippingCluster cluster) {
        return !cluster.mark().getTimeline().isEmpty();
    }

    private void settle() throws InterruptedException {
        int election = random.nextInt(ELECTION_INTERVALS + 1);
        for (int i = 0; i < SETTLING_INTERVALS; i++) {
            CLOCK.advance(PolledBackup.INTERVAL);
            Collections.shuffle(clusters, random);
            for (ShippingCluster cluster : clusters) {
                if (cluster != owner || i >= election) {
                    cluster.poll();
                }
            }
        }
    }

    private void checkOwner() throws IOException {
        String life = Owners.list(site.open()).owner();
        ShippingCluster found =
                clusters.stream()
                        .filter(cluster -> cluster.life.equals(life))
                        .findAny()
                        .orElseThrow();
        List<ShippingCluster> waiting =
                heirs.stream()
                        .filter(ShippingCluster::isRunning)
                        .filter(heir -> hasOwned(heir) || !isOutdated(heir.mark().getSource()))
                        .toList();
        if (owner.isRunning() || waiting.isEmpty()) {
            assertThat(found).as("the owner among %s", clusters).isSameAs(owner);
        } else {
            assertThat(found).as("the successor of %s", owner).isIn(waiting);
            heirs.add(owner);
            heirs.remove(found);
            owner = found;
        }
        // A restored cluster is a copy for good once it has met an owner. One that has not started
        // yet is current again if the cluster that it was restored from gets the location back.
        heirs.removeIf(heir -> !hasOwned(heir) && heir.isRunning());
    }

    private boolean isOutdated(BackupMark.Source source) {
        return !source.getTimeline().equals(owner.mark().getTimeline())
                || source.getSequence() < owner.mark().getSequence();
    }

    private void checkWrites(ShippingCluster cluster, BackupMark before) {
        if (cluster == owner) {
            assertThat(cluster).matches(ShippingCluster::isSaved, "has saved everything");
        } else if (cluster.isRunning()) {
            assertThat(cluster.mark().getName())
                    .as("the last segment of %s", cluster)
                    .isEqualTo(before.getName());
            assertThat(cluster.mark().getSegmentFailure())
                    .as("the failure of %s", cluster)
                    .contains("--take-over");
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void oldDisksLeaveATimelineExactlyIfItHasGoneOn(long seed) throws Exception {
        random = new SplittableRandom(seed);
        writeAndSaveSome();
        ShippingCluster old = add(owner.image());
        writeAndSaveSome();
        owner.kill();
        BackupMark newest = owner.mark();
        boolean behind = old.mark().getSequence() < newest.getSequence();
        // The old disks may reach the same revision with other data.
        IntStream.range(0, random.nextInt(4)).forEach(_ -> old.write());

        old.start();
        settle();

        assertThat(old).matches(ShippingCluster::isSaved, "has saved everything");
        assertThat(old.mark().getTimeline().equals(newest.getTimeline()))
                .as("%s continues", old)
                .isEqualTo(!behind);
        assertThat(old.mark().getConflict().contains("--take-over"))
                .as("%s reports it", old)
                .isEqualTo(behind);

        old.takeOver();
        settle();

        assertThat(HostedTenant.problem(old.mark())).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aForcedSurvivorSucceedsExactlyIfItHasAllThatIsSaved(long seed) throws Exception {
        random = new SplittableRandom(seed);
        writeAndSaveSome();
        ShippingCluster forced = add(owner.force());
        long known = forced.mark().getSource().getForcedRevision();
        writeAndSaveSome();
        owner.kill();
        long saved = owner.mark().getRevision();
        // The survivor may reach the same revision with other data.
        IntStream.range(0, random.nextInt(4)).forEach(_ -> forced.write());

        forced.start();
        settle();

        assertThat(Owners.list(site.open()).owner())
                .isEqualTo(saved > known ? owner.life : forced.life);
        assertThat(forced.mark().getSegmentFailure().contains("acme up to revision " + saved))
                .as("%s names what it lacks", forced)
                .isEqualTo(saved > known);
        forced.takeOver();
        settle();
        assertThat(forced).matches(ShippingCluster::isSaved, "has saved everything");
    }

    @Test
    void aForceDoesNotSettleTheConflictOfAnOwnerThatHasReturned() throws Exception {
        random = new SplittableRandom(1);
        owner.write();
        settle();
        ShippingCluster replacement = add(owner.restore(false));
        owner.kill();
        replacement.start();
        settle();
        replacement.write();
        settle();
        replacement.kill();
        owner.start();
        settle();
        assertThat(owner.mark().getConflict()).contains("--take-over");

        ShippingCluster forced = add(owner.force());
        owner.kill();
        forced.start();
        settle();

        assertThat(forced).matches(ShippingCluster::isSaved, "has saved everything");
        assertThat(forced.mark().getConflict()).contains("--take-over");
        assertThat(Owners.list(site.open()).replacement()).isEqualTo(replacement.life);
        forced.takeOver();
        settle();
        assertThat(HostedTenant.problem(forced.mark())).isEmpty();
    }

    private void writeAndSaveSome() throws InterruptedException {
        for (int left = random.nextInt(6); left > 0; left--) {
            if (random.nextBoolean()) {
                owner.write();
            } else {
                CLOCK.advance(PolledBackup.INTERVAL);
                owner.poll();
            }
        }
    }
}
