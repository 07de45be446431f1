package io.lattice.it.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.it.Clusters;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.admin.TenantBackup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The backup's folder must be one that all nodes can write.
class SharedFolderTest {

    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static TestCluster prepare(String name, Path folder, int size) {
        String section = "[backup]\nto = \"%s\"\ninterval = \"1s\"\n".formatted(folder);
        return CLUSTERS.prepare(
                TestCluster.Plan.plain(new LatticeKind(section), size, CLUSTERS.directory(name)));
    }

    @Test
    void theBackupFailsFromItsBeginningUntilAFollowerHasTheShare() throws IOException {
        Path share = CLUSTERS.directory("share");
        Path unmounted = CLUSTERS.directory("unmounted");
        TestCluster cluster = prepare("unshared", share, 3);
        Path config = cluster.node(2).config();
        Files.writeString(
                config, Files.readString(config).replace(share.toString(), unmounted.toString()));
        cluster.startAll();
        cluster.makeLeader(0);
        BackedUpNode node = new BackedUpNode(cluster);
        node.put("default", "k", "v");

        assertThat(node.run("backup", "now").err()).contains("not shared by all nodes");
        Command.Result status = node.run("backup", "status");
        assertThat(status.exit()).isOne();
        assertThat(status.err()).contains("node n3 cannot see the backup in " + unmounted);

        Files.createSymbolicLink(unmounted, share.toAbsolutePath());
        node.awaitSaved("default");
    }

    @Test
    void onlyANodeWithoutDataIsRefusedAFolderThatItCannotWrite() throws IOException {
        Path mount = CLUSTERS.directory("mounted");
        TestCluster cluster = prepare("unwritable", mount.resolve("prod"), 1);
        Files.createFile(mount);
        assertThatThrownBy(cluster::startAll).hasMessageContaining("cannot write to " + mount);

        Files.delete(mount);
        Files.createDirectory(mount);
        cluster.startAll();
        BackedUpNode node = new BackedUpNode(cluster);
        node.put("default", "k", "v");
        node.awaitSaved("default");
        cluster.takeAllDown();
        Files.move(mount, CLUSTERS.directory("away"));
        Files.createFile(mount);
        cluster.startAll();

        assertThat(node.get("default", "k")).isEqualTo("v");
        node.await(
                "default",
                "the backup fails",
                found -> found.getState() == TenantBackup.State.FAILING);
    }
}
