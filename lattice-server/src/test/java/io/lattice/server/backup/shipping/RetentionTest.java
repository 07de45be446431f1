package io.lattice.server.backup.shipping;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.server.backup.format.ErasureMark;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.format.TenantFolder;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.Upload;
import io.lattice.server.simulation.ManualClock;
import io.lattice.server.simulation.StoreReplica;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What a leader with a retention of seven days deletes. The folder has the real clock, which is ahead of the
/// leader's unless a test changes that.
class RetentionTest {
    private static final Duration MONTH = Duration.ofDays(30);
    private static final int BASES = 4;

    private final ManualClock clock = new ManualClock();

    @TempDir Path folder;
    private StoreReplica group;
    private ObjectStore store;
    private ShippingCluster cluster;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        group = new StoreReplica(directory, clock);
        ShippingCluster.Site site =
                new ShippingCluster.Site(group, clock, new Location.Folder(folder));
        store = site.open();
        cluster = ShippingCluster.found(site);
        cluster.start();
    }

    @AfterEach
    void stop() {
        cluster.kill();
        group.close();
    }

    private void saveDailyBases() throws Exception {
        for (int day = 0; day < BASES; day++) {
            clock.advance(Duration.ofDays(1).plusSeconds(1));
            cluster.write();
            // The first poll writes a segment, after which a base is due.
            cluster.poll();
            cluster.poll();
        }
        assertThat(bases()).isEqualTo(BASES);
    }

    private TimelineId timeline() {
        return new TimelineId("acme", cluster.mark().getTimeline());
    }

    private int bases() throws IOException {
        return Timeline.listBases(store, timeline()).bases().size();
    }

    private void pruneAfter(Duration time) throws Exception {
        clock.advance(time);
        cluster.prune();
    }

    @Test
    void theLongestRetentionOfAnyVoterStaysUntilItIsShortenedInTheLocation() throws Exception {
        saveDailyBases();
        cluster.voters.retention = Duration.ofDays(90);
        pruneAfter(MONTH);
        assertThat(bases()).isEqualTo(BASES);

        cluster.voters.retention = PolledBackup.RETENTION;
        cluster.start();
        cluster.poll();
        pruneAfter(Duration.ofMinutes(1));
        assertThat(bases()).isEqualTo(BASES);

        Owners owners = Owners.list(store);
        owners.writeSettings(
                store, owners.settingsOf(cluster.life).withRetention(Duration.ofDays(10)));
        cluster.poll();
        pruneAfter(Duration.ofMinutes(1));
        assertThat(bases()).isEqualTo(2);
    }

    @Test
    void aClockThatTheOtherVotersDoNotConfirmDeletesNothing() throws Exception {
        saveDailyBases();

        cluster.voters.behind = MONTH;
        pruneAfter(MONTH);
        assertThat(bases()).isEqualTo(BASES);

        cluster.voters.silent = true;
        pruneAfter(Duration.ofMinutes(1));
        assertThat(bases()).isEqualTo(BASES);
    }

    @Test
    void clocksThatAreAllAheadOfTheLocationDeleteNothing() throws Exception {
        clock.advance(Duration.between(clock.instant(), Instant.now()).minusDays(BASES + 1));
        saveDailyBases();

        pruneAfter(MONTH);

        assertThat(bases()).isEqualTo(BASES);
    }

    /// Stores a timeline with one base and an erasure mark.
    private TimelineId erased(String tenant) throws IOException {
        TimelineId id = TenantFolder.list(store, tenant).begin(store, cluster.life);
        try (Upload base =
                store.create(id.path(new ObjectName.Base(1, 2, clock.epochSecond(), 0)))) {
            base.commit();
        }
        new ErasureMark(id, clock.epochSecond()).write(store);
        return id;
    }

    @Test
    void anErasedTenantIsDeletedAfterTheRetentionUnlessItsTimelineMayBeAlive() throws Exception {
        cluster.poll();
        TimelineId gone = erased("gone");
        TimelineId ofAnotherLeader = erased("elsewhere");
        new ErasureMark(timeline(), clock.epochSecond()).write(store);

        pruneAfter(Duration.ofDays(6));
        assertThat(folder.resolve(gone.toString())).isNotEmptyDirectory();

        pruneAfter(Duration.ofDays(2));
        assertThat(folder.resolve("gone")).isEmptyDirectory();
        assertThat(folder.resolve(ofAnotherLeader.toString())).isNotEmptyDirectory();
        assertThat(bases()).isOne();
    }
}
