package io.lattice.it.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.mvccpb.Event;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A lease never ends before its TTL has passed, and a dead or paused leader neither takes from it nor lets it begin anew. All
/// times are of this process' monotonic clock.
@Tag("faults")
@OwnProcesses(nodes = 0)
class LeaseFaultTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(60);

    private static final int MANY = 4_000;
    private static final long MANY_TTL_SECONDS = 20;

    /// Keys of a lease that take a second to be deleted.
    private static final int SWEPT = 20_000;

    /// For all tests but one; each finds it whole and without leases.
    private static TestCluster cluster;

    @BeforeAll
    static void startCluster() {
        // A request may wait for an election on a busy machine.
        cluster =
                CLUSTERS.plain(
                        "lattice",
                        new LatticeKind(
                                LatticeKind.PATIENT_NODES
                                        + "[limits]\nrequest_timeout_ms = 30000\n"),
                        3);
    }

    @AfterEach
    void heal() {
        Clusters.restartEnded(cluster);
        new LeaseClient(cluster, 0).revokeAll();
    }

    private static int other(int leader) {
        return (leader + 1) % cluster.size();
    }

    private static long now() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    /// Waits until a read says that the key is gone.
    private static long goneAt(LeaseClient client, String key) {
        long[] asked = new long[1];
        Await.until(
                key + " is gone",
                LIMIT,
                () -> {
                    Boolean exists = client.exists(key);
                    asked[0] = now();
                    return exists != null && !exists;
                });
        return asked[0];
    }

    @Test
    void leasesEndInTheOrderOfTheirTtls() {
        LeaseClient client = new LeaseClient(cluster, other(cluster.awaitLeader()));
        long before = now();
        client.grantWithKey(7, 3, "calm/shorter");
        client.grantWithKey(8, 5, "calm/longer");

        long shorter = goneAt(client, "calm/shorter");
        long longer = goneAt(client, "calm/longer");

        assertThat(shorter - before).isGreaterThanOrEqualTo(3_000);
        assertThat(longer - before).isGreaterThanOrEqualTo(5_000);
        assertThat(client.deletionsSince(1, "calm/", 2))
                .extracting(event -> event.getKv().getKey().toStringUtf8())
                .containsExactly("calm/shorter", "calm/longer");
        assertThat(client.timeToLive(7).getTTL()).isEqualTo(-1);
    }

    @Test
    void aLeaseKeepsItsTtlWhenTheLeaderIsKilled() throws InterruptedException {
        int leader = cluster.makeLeader(0);
        LeaseClient client = new LeaseClient(cluster, other(leader));
        long before = now();
        client.grantWithKey(7, 10, "left");
        client.grantWithKey(8, 5, "kept");
        LeaseClient.KeepAlive keepAlive = client.keepAlive();
        // Late, so that a TTL that began anew would be far longer than what is left.
        Await.until(
                "most of the TTL has passed",
                LIMIT,
                () -> {
                    keepAlive.send(8);
                    assertThat(keepAlive.next()).isEqualTo("8: 5");
                    return client.timeToLive(7).getTTL() <= 3;
                });

        cluster.kill(leader);
        keepAlive.send(8);
        assertThat(keepAlive.next()).as("over the change of leaders").isEqualTo("8: 5");
        // What had passed since the last tick counts anew.
        assertThat(client.timeToLive(7).getTTL()).as("by the new leader").isLessThanOrEqualTo(4);
        long gone = goneAt(client, "left");

        assertThat(gone - before).isGreaterThanOrEqualTo(10_000);
        keepAlive.end();
        assertThat(keepAlive.next()).isEqualTo("completed");
        long keptGone = goneAt(client, "kept");
        assertThat(keptGone).isGreaterThanOrEqualTo(before + 5_000);
    }

    @Test
    void aPausedLeaderNeitherEndsNorRenewsWhenItIsSuperseded() throws InterruptedException {
        int leader = cluster.makeLeader(0);
        LeaseClient old = new LeaseClient(cluster, leader);
        LeaseClient client = new LeaseClient(cluster, other(leader));
        client.grantWithKey(7, 3, "left");
        client.grantWithKey(8, 6, "kept");
        LeaseClient.KeepAlive oldKeepAlive = old.keepAlive();
        long renewing = now();
        oldKeepAlive.send(7);
        assertThat(oldKeepAlive.next()).isEqualTo("7: 3");
        LeaseClient.KeepAlive keepAlive = client.keepAlive();
        long before = now();
        long[] gone = {0};

        cluster.pause(leader);
        try {
            // Waits in the paused leader's socket.
            oldKeepAlive.send(7);
            Await.until(
                    "the lease has ended elsewhere, and time for the other has passed",
                    LIMIT,
                    () -> {
                        keepAlive.send(8);
                        assertThat(keepAlive.next()).isEqualTo("8: 6");
                        if (gone[0] == 0 && Boolean.FALSE.equals(client.exists("left"))) {
                            gone[0] = now();
                        }
                        return gone[0] > 0 && now() - before > 9_000;
                    });
        } finally {
            cluster.resume(leader);
        }

        assertThat(gone[0] - renewing).isGreaterThanOrEqualTo(3_000);
        assertThat(oldKeepAlive.next()).as("of the paused leader").doesNotEndWith("7: 3");
        for (int i = 0; i < 20; i++) {
            keepAlive.send(8);
            assertThat(keepAlive.next()).isEqualTo("8: 6");
            assertThat(client.exists("kept")).isNotEqualTo(false);
        }
        Await.until("the old leader follows", LIMIT, () -> Boolean.TRUE.equals(old.exists("kept")));
    }

    @Test
    void manyLeasesEndOnceEachWhenTheLeaderIsKilledWhileTheyDo() throws InterruptedException {
        int leader = cluster.makeLeader(0);
        LeaseClient client = new LeaseClient(cluster, other(leader));
        long before = now();
        client.grantManyWithKeys(MANY, MANY_TTL_SECONDS, "many/");
        Await.until("the first have ended", LIMIT, () -> client.count("many/") < MANY);
        assertThat(now() - before).isGreaterThanOrEqualTo(MANY_TTL_SECONDS * 1_000);

        cluster.kill(leader);
        Await.until("all have ended", LIMIT, () -> client.count("many/") == 0);

        assertThat(client.leases()).isZero();
        List<Event> ends = client.deletionsSince(1, "many/", MANY);
        assertThat(ends.stream().map(e -> e.getKv().getKey())).doesNotHaveDuplicates();
        assertThat(ends.stream().map(e -> e.getKv().getModRevision()))
                .as("a revision for each lease")
                .doesNotHaveDuplicates();
    }

    @Test
    void keysOfARevokedLeaseStayGoneWhenTheLeaderIsKilledWhileTheyAreDeleted()
            throws InterruptedException {
        int leader = cluster.makeLeader(0);
        LeaseClient client = new LeaseClient(cluster, other(leader));
        cluster.client(leader).grantWithKeys(7, 600, "swept/", SWEPT);
        client.grantWithKey(8, 600, "kept");

        long revoked = client.revoke(7);
        cluster.kill(leader);

        long[] count = {-1};
        Await.until(
                "the other nodes answer",
                LIMIT,
                () -> {
                    count[0] = client.count("swept/");
                    return count[0] != Long.MAX_VALUE;
                });
        assertThat(count[0]).isZero();
        Clusters.restartEnded(cluster);
        // However much each has deleted of them.
        Await.until(
                "all nodes have the revoke",
                LIMIT,
                () -> cluster.client(leader).status().getHeader().getRevision() >= revoked);
        assertThat(
                        IntStream.range(0, cluster.size())
                                .mapToObj(node -> cluster.client(node).hashKv(revoked).getHash()))
                .containsOnly(cluster.client(leader).hashKv(revoked).getHash());
        List<Event> deletions = client.deletionsSince(revoked, "swept/", SWEPT);
        assertThat(deletions).hasSize(SWEPT);
        assertThat(deletions.stream().map(e -> e.getKv().getModRevision())).containsOnly(revoked);
        assertThat(deletions.stream().map(e -> e.getKv().getKey().toStringUtf8()))
                .isSorted()
                .doesNotHaveDuplicates();
        assertThat(client.exists("kept")).isTrue();
        client.grantWithKey(7, 600, "swept/000007");
        assertThat(client.count("swept/")).isOne();
    }

    /// Its threads stop one after the other.
    private static void awaitStandstill(long pid) {
        Await.until(
                "no thread runs",
                LIMIT,
                () -> {
                    try (Stream<Path> threads = Files.list(Path.of("/proc/" + pid + "/task"))) {
                        return threads.allMatch(thread -> isStopped(thread.resolve("status")));
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
    }

    private static boolean isStopped(Path status) {
        try {
            return Files.readString(status).contains("\nState:\tT ");
        } catch (IOException ended) {
            // The next look doesn't find this thread.
            return false;
        }
    }

    @Test
    void timeOfAPauseIsNotCounted() throws InterruptedException {
        TestCluster alone = CLUSTERS.plain("alone", new LatticeKind(), 1);
        alone.awaitLeader();
        LeaseClient client = new LeaseClient(alone, 0);
        client.grantWithKey(7, 4, "alone");
        LeaseClient.KeepAlive keepAlive = client.keepAlive();
        keepAlive.send(7);
        assertThat(keepAlive.next()).isEqualTo("7: 4");
        long paused = now();
        long resumed;

        alone.pause(0);
        try {
            awaitStandstill(alone.process(0).pid());
            keepAlive.send(7);
            Await.until("twice the TTL has passed", LIMIT, () -> now() - paused > 8_000);
        } finally {
            resumed = now();
            alone.resume(0);
        }

        assertThat(keepAlive.next()).as("sent in time, held up with the server").isEqualTo("7: 4");
        assertThat(goneAt(client, "alone") - resumed).isGreaterThanOrEqualTo(4_000);
    }
}
