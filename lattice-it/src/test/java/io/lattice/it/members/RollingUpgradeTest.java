package io.lattice.it.members;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.keyspace.FeatureLevel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A cluster is upgraded node by node while a client writes, to a version that differs by its feature level only. All are killed for it.
/// A node goes back while it holds the level, and another after a stop.
/// Once all are upgraded, the old version refuses to start.
@Tag("faults")
class RollingUpgradeTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final String UPGRADED =
            "is upgraded: all members have feature level " + (FeatureLevel.own() + 1);

    private final Machines nodes =
            new Machines(new LatticeKind(), 3, CLUSTERS.directory("upgraded"), null);

    @AfterEach
    void stop() {
        nodes.close();
    }

    @Test
    void nodesAreUpgradedOneByOneAndGoBackUntilTheLastOneIs() throws Exception {
        Map<String, String> newer = newerVersion(CLUSTERS.directory("newer"));
        nodes.found(0, 1, 2);
        for (int i : List.of(0, 1, 2)) {
            nodes.awaitReady(i);
        }
        Await.until(
                "the cluster has its level",
                Machines.LIMIT,
                () -> logs().contains("have feature level " + FeatureLevel.own()));
        try (LightLoad load = new LightLoad(nodes.client(1))) {
            change(load, 1, newer);
            change(load, 2, newer);
            Map<String, String> held = new HashMap<>(newer);
            held.put("LATTICE_UPGRADE_HELD_LEVEL", Integer.toString(FeatureLevel.own()));
            change(load, 0, held);
            awaitStatus("held at %d by %s, so".formatted(FeatureLevel.own(), nodes.node(0).name()));
            change(load, 0, Map.of());

            nodes.process(1).kill();
            nodes.process(0).kill();
            nodes.restart(0, newer);
            nodes.awaitReady(0);
            awaitStatus("One more failure stops group g1");
            nodes.restart(1);
            nodes.awaitReady(1);
            assertThat(logs()).doesNotContain(UPGRADED);

            change(load, 1, newer);
            Await.until("the upgrade ends", Machines.LIMIT, () -> logs().contains(UPGRADED));

            Set<String> acknowledged = Set.copyOf(toList(load.end()));
            assertThat(acknowledged).isNotEmpty();
            assertThat(keys(0)).containsAll(acknowledged);
        }
        nodes.process(0).kill();
        nodes.restart(0);
        assertThat(nodes.process(0).awaitExit(Machines.LIMIT)).isNotZero();
        assertThat(nodes.process(0).logText())
                .contains("the cluster was upgraded")
                .contains("this version of Lattice supports only up to " + FeatureLevel.own());
        Set<String> keys = keys(1);
        nodes.restart(0, newer);
        nodes.awaitReady(0);
        assertThat(keys(0)).isEqualTo(keys);
    }

    /// Restarts a node with another version while the client goes to the next one.
    private void change(LightLoad load, int index, Map<String, String> version) {
        load.goTo(nodes.client((index + 1) % 3));
        nodes.process(index).kill();
        nodes.restart(index, version);
        nodes.awaitReady(index);
        int before = load.count();
        Await.until("the client goes on", Machines.LIMIT, () -> load.count() > before);
    }

    private void awaitStatus(String text) {
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(
                List.of(
                        "status",
                        "--endpoints=%s:%d"
                                .formatted(nodes.node(0).host(), nodes.node(0).clientPort())));
        Await.until(
                "the status says: " + text,
                Machines.LIMIT,
                () -> Command.run(Machines.LIMIT, command).out().contains(text));
    }

    private String logs() {
        return nodes.process(0).logText() + nodes.process(1).logText() + nodes.process(2).logText();
    }

    private static List<String> toList(Iterable<String> keys) {
        return java.util.stream.StreamSupport.stream(keys.spliterator(), false).toList();
    }

    private Set<String> keys(int node) {
        return nodes
                .client(node)
                .kv(20)
                .range(
                        RangeRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("load/"))
                                .setRangeEnd(ByteString.copyFromUtf8("load0"))
                                .build())
                .getKvsList()
                .stream()
                .map(KeyValue::getKey)
                .map(ByteString::toStringUtf8)
                .collect(Collectors.toSet());
    }

    /// What the JVM finds before it looks into Lattice's own classes: a feature level that is higher by one.
    private static Map<String, String> newerVersion(Path directory) throws IOException {
        int status =
                ToolProvider.getSystemJavaCompiler()
                        .run(
                                null,
                                null,
                                null,
                                "-d",
                                Files.createDirectories(directory).toString(),
                                Tools.root()
                                        .resolve("scripts/tools/robustness/newer/FeatureLevel.java")
                                        .toString());
        assertThat(status).isZero();
        // A class cache would supply the original class.
        String option = "-XX:AOTMode=off -Xbootclasspath/a:" + directory.toAbsolutePath();
        return Map.of("JAVA_TOOL_OPTIONS", option, "LATTICE_JAVA_OPTS", option);
    }
}
