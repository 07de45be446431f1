package io.lattice.it.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("faults")
class LeaderlessSnapshotTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(60);

    @Test
    void theLastMemberSavesItsOwnCopyOnRequest() {
        TestCluster cluster = CLUSTERS.plain("leaderless", new LatticeKind(), 2);
        cluster.takeDown(1);
        Await.until("no member leads", LIMIT, () -> cluster.client(0).status().getLeader() == 0);
        Path saved = cluster.node(0).directory().resolve("saved.db");

        Command.lattice(
                        LIMIT,
                        List.of(
                                "tenant",
                                "snapshot",
                                "default",
                                saved.toString(),
                                "--serializable",
                                "--endpoints=" + cluster.clientUrl(0)))
                .orThrow();

        assertThat(saved).isNotEmptyFile();
    }
}
