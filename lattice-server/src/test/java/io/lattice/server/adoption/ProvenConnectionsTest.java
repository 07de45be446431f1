package io.lattice.server.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.statemachine.Seeds;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// A new connection is compared with a proven one, on this node or another, while clients write at random.
@Tag(Seeds.MODEL)
class ProvenConnectionsTest {
    private static final long LINEAGE = 1;

    private final ModelEtcd etcd = new ModelEtcd();
    private final ProvenConnections peer = new ProvenConnections(_ -> Optional.empty());
    private final ProvenConnections own = new ProvenConnections(peer::mark);
    private final SourceConnection proven = new SourceConnection(etcd.connect());

    static LongStream seeds() {
        return Seeds.ofModel(30);
    }

    private void follow(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        (random.nextBoolean() ? own : peer).add(proven, LINEAGE);
        int writesMax = random.nextInt(3);
        etcd.path =
                call -> {
                    IntStream.range(0, random.nextInt(writesMax + 1)).forEach(_ -> etcd.write());
                    return call.get();
                };
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void theSameEtcdIsInStepOnlyWhileAProofHolds(long seed) throws Exception {
        follow(seed);
        SourceConnection candidate = new SourceConnection(etcd.connect());

        assertThat(own.isInStep(candidate, LINEAGE)).isTrue();
        assertThat(own.isInStep(candidate, LINEAGE + 1)).isFalse();
        proven.abandon();
        assertThat(own.isInStep(candidate, LINEAGE)).isFalse();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void anIdleTwinIsRefusedWhereverItStands(long seed) {
        follow(seed);
        for (int entries = -1; entries < 6; entries++) {
            for (int revisions = -1; revisions < 4; revisions++) {
                ModelEtcd twin = new ModelEtcd();
                twin.raftIndex = etcd.raftIndex + entries;
                twin.revision = etcd.revision + revisions;

                assertThatThrownBy(
                                () -> own.isInStep(new SourceConnection(twin.connect()), LINEAGE),
                                "a twin that is %d entries and %d revisions ahead",
                                entries,
                                revisions)
                        .hasMessageContaining("leads to another etcd");
            }
        }
    }
}
