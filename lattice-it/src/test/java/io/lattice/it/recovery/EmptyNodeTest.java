package io.lattice.it.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A node starts without data although its cluster exists.
@Tag("faults")
@OwnProcesses(nodes = 0)
class EmptyNodeTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final ByteString KEY = ByteString.copyFromUtf8("old");

    private TestCluster cluster;

    private void start(String name, int nodes, String sections) {
        cluster = CLUSTERS.plain(name, new LatticeKind(sections), nodes);
        cluster.client(0).kv(LIMIT.toSeconds()).put(PutRequest.newBuilder().setKey(KEY).build());
    }

    private void lose(int node) {
        cluster.takeDown(node);
        cluster.wipe(node);
    }

    private long oldKeys() {
        cluster.awaitReady(0);
        return cluster.client(0)
                .kv(LIMIT.toSeconds())
                .range(RangeRequest.newBuilder().setKey(KEY).build())
                .getCount();
    }

    private void assertExits(String... messages) {
        assertThat(cluster.process(0).awaitExit(LIMIT)).isNotZero();
        assertThat(cluster.process(0).logTail(40)).contains(messages);
    }

    @Test
    void aMemberThatListsOnlyItselfNeverStaysASecondCluster() throws IOException {
        start("alone", 3, "");
        cluster.takeAllDown();
        cluster.wipe(0);
        Path config = cluster.node(0).config();
        Files.writeString(
                config, Files.readString(config).replaceAll("(?m)^(peers|quorum_size) = .*$", ""));

        // Nothing tells it of its cluster, until the others start.
        cluster.startNode(0);
        assertThat(oldKeys()).isZero();
        cluster.startNode(1);
        assertExits("ending the process", "calls it as a member of an earlier cluster");
        assertThat(cluster.process(1).awaitExit(LIMIT)).isNotZero();
        cluster.startNode(1);
        cluster.startNode(2);
        cluster.startNode(0);
        assertExits("can't start", "calls it as a member of an earlier cluster");

        cluster.awaitReady(1);
        cluster.wipe(0);
        cluster.startNode(0);
        assertThat(oldKeys()).isOne();
        cluster.takeDown(0);
        cluster.startNode(0);
        assertThat(oldKeys()).isOne();
    }

    @Test
    void anEmptiedMajorityWaitsForTheLastPeer() {
        start("majority", 3, "");
        cluster.takeDown(2);
        List.of(0, 1).forEach(this::lose);

        List.of(0, 1).forEach(cluster::startNode);

        // The message comes every five seconds, which is how long a majority would wait.
        Await.until(
                "n1 has reported twice that it waits",
                LIMIT,
                () -> cluster.process(0).logText().split("answered so far: \\[n2]").length > 2,
                cluster::logTails);
    }

    @Test
    void aBackupOrAnUnreadableLocationStopsABootstrap() throws IOException {
        Path backup = Files.createDirectories(CLUSTERS.directory("backup"));
        Path link = Files.createSymbolicLink(CLUSTERS.directory("link"), backup);
        start("saved", 1, "[backup]\nto = \"%s\"\n".formatted(link));
        Command.lattice(LIMIT, List.of("backup", "now", "--endpoints=" + cluster.endpoints()))
                .orThrow();
        lose(0);

        cluster.startNode(0);
        assertExits("holds the backup of an existing cluster", "--force-new-cluster");

        Path away = Files.move(backup, CLUSTERS.directory("away"));
        cluster.startNode(0);
        assertThat(cluster.process(0).awaitExit(LIMIT)).isNotZero();
        assertThat(cluster.process(0).logTail(3)).contains("backup.to").doesNotContain("holds the");

        Files.move(away, backup);
        cluster.startAnew(0);
        assertThat(oldKeys()).isZero();
    }
}
