package io.lattice.it.tenant;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A cluster that lacks data that the backup has than its backup admits nobody whom that refuses.
@Tag("faults")
class SavedAccessTest {

    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final String DENIED = "PERMISSION_DENIED";

    private TestCluster cluster;
    private Path backup;
    private Certified operator;
    private Certified customer;
    private Certified stranger;

    private void startWithCustomer(String name) {
        backup = CLUSTERS.directory(name + "-backup");
        GrownCluster grown =
                GrownCluster.start(
                        CLUSTERS,
                        TestCluster.Plan.secure(
                                LatticeKind.growing(
                                        1,
                                        LatticeKind.CLOSED
                                                + "[backup]\nto = \"%s\"\n".formatted(backup)),
                                1,
                                CLUSTERS.directory(name)),
                        1);
        cluster = grown.cluster();
        operator = Certified.issue(grown, "operator");
        customer = Certified.issue(grown, "acme");
        stranger = Certified.issue(grown, "stranger");
        operator.lattice("tenant create acme --identity=acme").orThrow();
        customer.put(0, "old");
        grown.openAtNextStart();
        operator.lattice("backup now").orThrow();
    }

    private void saveAndLose(String... commands) {
        Stream.of(commands).forEach(command -> operator.lattice(command).orThrow());
        operator.lattice("backup now").orThrow();
        cluster.takeAllDown();
        cluster.wipe(0);
        operator.grown().openAtNextStart();
    }

    private void awaitStoredAccess() {
        Await.until(
                "the catalog is not backed up",
                GrownCluster.LIMIT,
                () -> operator.lattice("status").out().contains("backup of tenant _catalog fails"),
                cluster::logTails);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void lostDisksLetNoCustomerIntoTheDefaultTenant(boolean closed) {
        startWithCustomer("lost-" + closed);
        saveAndLose(
                closed
                        ? "cluster close --admin=operator,client"
                        : "tenant set default --identity=operator");
        List<String> expected = List.of("", DENIED, closed ? DENIED : "");

        cluster.startAnew(0);

        assertThat(List.of(operator.get(0), customer.get(0), stranger.get(0))).isEqualTo(expected);
        awaitStoredAccess();
        cluster.takeAllDown();
        TestCluster.deleteTree(backup);
        cluster.startAll();
        assertThat(List.of(operator.get(0), customer.get(0), stranger.get(0))).isEqualTo(expected);
        operator.grown().closeByCommand();
        operator.lattice("tenant create acme --identity=acme").orThrow();
        assertThat(customer.get(0)).isEmpty();
    }

    @Test
    void aStaleSurvivorTakesTheRevocationsAndTheClosingButNotTheLocation() throws IOException {
        startWithCustomer("forced");
        cluster.takeAllDown();
        Path disks = cluster.node(0).directory();
        Path stale = CLUSTERS.directory("stale");
        Command.run(GrownCluster.LIMIT, List.of("cp", "-a", disks.toString(), stale.toString()))
                .orThrow();
        cluster.startAll();
        Certified renewed = Certified.issue(operator.grown(), "renewed");
        saveAndLose("cluster close --admin=operator,client", "tenant set acme --identity=renewed");
        TestCluster.deleteTree(disks);
        Files.move(stale, disks);
        List<String> force = new ArrayList<>(Tools.lattice());
        force.addAll(
                List.of("start", "--config=" + cluster.node(0).config(), "--force-new-cluster"));

        try (ServerProcess forced =
                ServerProcess.start("forced", force, Map.of(), CLUSTERS.directory("forced.log"))) {
            Await.until(
                    "the survivor serves",
                    GrownCluster.LIMIT,
                    () -> operator.get(0).isEmpty(),
                    forced::logText);

            assertThat(List.of(customer.get(0), stranger.get(0), renewed.get(0)))
                    .containsExactly(DENIED, DENIED, "old");
            assertThat(operator.lattice("backup now").err())
                    .contains("lacks data that the backup has", "_catalog up to revision");
        }
    }
}
