package io.lattice.gateway.node;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.config.LatticeConfig;
import io.lattice.gateway.raft.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NewClusterTest {
    private static final int NODES = 2;

    @TempDir Path root;

    /// Two for each node.
    private final List<Integer> ports =
            TestNode.addresses(2 * NODES).stream().map(address -> address.port()).toList();

    /// Each is alone by its configuration.
    private LatticeConfig config(int node) throws Exception {
        return PlainConfig.of(
                root.resolve("n" + node),
                "n" + node,
                ports.get(node - 1),
                ports.get(NODES + node - 1));
    }

    private Manifest.Replica replica(int node) {
        return new Manifest.Replica("n" + node, "127.0.0.1:" + ports.get(node - 1));
    }

    @Test
    void membersThatOnlyTheClusterKnowsOfAreAskedWhetherItIsLost() throws Exception {
        LatticeNode.start(config(1)).stop();
        new MembersFile(config(1).paths().dataDir())
                .write(
                        new MembersFile.Known(
                                new Manifest.Group(
                                        IntStream.rangeClosed(1, NODES)
                                                .mapToObj(this::replica)
                                                .toList()),
                                1,
                                false));
        LatticeNode other = LatticeNode.start(config(2));
        try {
            assertThatThrownBy(() -> NewCluster.force(config(1)))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("--force-new-cluster: found [n2] running");
        } finally {
            other.stop();
        }
    }
}
