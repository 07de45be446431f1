package io.lattice.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.cp.manifest.Manifest;
import io.lattice.server.catalog.MembersFile;
import io.lattice.server.config.LatticeConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JoinSettingsTest {
    @TempDir Path root;

    @Test
    void aNodeThatListsOnlyItselfIsWarnedOnceItsClusterHasGrown() throws Exception {
        LatticeConfig config = PlainConfig.of(root, "n1", 2380, 2379);
        Path data = Files.createDirectories(config.paths().dataDir());
        assertThat(JoinSettings.warning(config, true)).isEmpty();

        List<Manifest.Replica> voters =
                List.of(new Manifest.Replica("n2", "b:2380"), new Manifest.Replica("n1", "a:2380"));
        new MembersFile(data).write(new MembersFile.Known(new Manifest.Group(voters), 1, false));

        assertThat(JoinSettings.warning(config, true))
                .endsWith(
                        "set --initial-cluster=n1=http://a:2380,n2=http://b:2380 --initial-cluster-state=existing");
        assertThat(JoinSettings.warning(config, false))
                .endsWith("set cluster.peers = [\"n1=a:2380\", \"n2=b:2380\"]");
    }
}
