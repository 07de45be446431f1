package io.lattice.raft.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.raft.read.DistantNodes.Node;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Reads between nodes that are far apart.
class ReadIndexDistanceTest {
    private static void readEverywhere(DistantNodes cluster, long forMs) {
        for (long at = 0; at < forMs; at += 3) {
            cluster.after(at, () -> cluster.nodes.forEach(Node::read));
        }
    }

    private static void assertAllServed(DistantNodes cluster) {
        assertThat(cluster.problems).isEmpty();
        assertThat(cluster.served).isEqualTo(cluster.reads).isPositive();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 10, 30, 100, 400})
    void everyNodeServesReadsAtAnyDistance(long distanceMs) {
        DistantNodes cluster = new DistantNodes(distanceMs);

        readEverywhere(cluster, 3_000);
        cluster.run(10_000);

        assertAllServed(cluster);
    }

    @ParameterizedTest
    @CsvSource({"10, 600", "30, 1000", "100, 1000", "100, 3000"})
    void readsGoOnAfterTheNetworkHasHeldThemUp(long distanceMs, long brokenMs) {
        DistantNodes cluster = new DistantNodes(distanceMs);
        readEverywhere(cluster, 6_000);
        cluster.run(500);

        cluster.breakFor(brokenMs);
        cluster.run(brokenMs + 8 * distanceMs + 100);
        int heldUp = cluster.reads - cluster.served;
        cluster.run(12_000);

        assertThat(heldUp).as("few wait soon after").isLessThan(1_000);
        assertAllServed(cluster);
    }

    /// Whatever order messages, writes and elections come in, nobody reads what was outdated when it asked.
    @Test
    void noReadIsStaleWhoeverLeadsAndHoweverLateAnswersAre() {
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            DistantNodes cluster = new DistantNodes(random.nextInt(150));
            for (int step = 0; step < 400; step++) {
                Node any = cluster.nodes.get(random.nextInt(3));
                int event = random.nextInt(150);
                if (event == 0) {
                    Node voter = cluster.nodes.get((cluster.nodes.indexOf(any) + 1) % 3);
                    cluster.elect(any, voter, random.nextInt(1_000));
                } else if (event == 1) {
                    cluster.breakFor(random.nextInt(1_000));
                } else if (event < 20) {
                    cluster.write(random.nextInt(200));
                } else {
                    any.read();
                }
                cluster.run(random.nextInt(40));
            }
            cluster.run(10_000);

            assertThat(cluster.problems).as("seed %d", seed).isEmpty();
            assertThat(cluster.served).as("seed %d", seed).isEqualTo(cluster.reads);
        }
    }
}
