package io.lattice.it.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The commands in a cluster whose groups share no node: g1 is on n1, and g2 is on n2. All commands
/// go to n1, which relays the calls of the tenant `acme`.
@Tag("faults")
class GroupsStatusTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private GrownCluster grown;

    private void start(String name, String extra) {
        grown = GrownCluster.start(CLUSTERS, name, 1, 2, extra);
        grown.createGroup("g2", 1);
        grown.createTenant("acme", "g2");
        grown.put(0, "acme", "k", "v");
    }

    private Command.Result lattice(String words) {
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(List.of(words.split(" ")));
        command.add("--endpoints=" + grown.cluster().clientUrl(0));
        return Command.run(GrownCluster.LIMIT, command);
    }

    /// Waits for a result, because a busy machine may be in an election.
    private String await(String words, int exit, String text) {
        AtomicReference<Command.Result> last = new AtomicReference<>();
        Await.until(
                "lattice %s prints %s".formatted(words, text),
                GrownCluster.LIMIT,
                () -> {
                    last.set(lattice(words));
                    return last.get().exit() == exit
                            && (last.get().out() + last.get().err()).contains(text);
                },
                () -> String.valueOf(last.get()));
        return last.get().out();
    }

    @Test
    void aRelayedTenantSeesItsGroupAndAGroupThatIsDownOrEmptiedIsNamed() {
        start("groups", "");
        grown.createTenant("idle", "g2");
        lattice("tenant suspend idle").orThrow();
        assertThat(await("status --tenant=acme", 0, "The cluster is healthy"))
                .containsPattern("g2 +n2 ")
                .containsPattern("acme +g2 ")
                .doesNotContain("g1", "idle");
        await("top --tenant=acme --seconds=1", 0, "on n1, n2");

        grown.cluster().takeDown(1);

        await(
                "status",
                1,
                "PROBLEM: Group g2 has no leader, because it has no majority without n2");
        await("status --tenant=acme", 1, "PROBLEM: The Raft group of your tenant seems to be down");
        await("top --seconds=1", 0, "Not included: n2");
        assertThat(lattice("tenant erase idle --yes").err())
                .contains("Erasing a tenant's data needs a working majority");
        assertThat(lattice("node remove n2").err())
                .contains("Removing a node needs a working majority");
        assertThat(lattice("node list").orThrow().out()).doesNotContain("leaving");

        grown.cluster().wipe(1);
        grown.cluster().startNode(1);

        await("status", 1, "PROBLEM: Tenant acme is missing from its group, and serves no clients");
    }

    @Test
    void aGroupWhoseNodeHasNoBackupOrAnotherOneIsLoud() throws IOException {
        String backup = "[backup]\nto = \"%s\"\n".formatted(CLUSTERS.directory("backup"));
        start("unsaved", backup);
        lattice("backup now").orThrow();
        await("status", 0, "The cluster is healthy");

        grown.cluster().takeDown(1);
        Path config = grown.cluster().node(1).config();
        Files.writeString(config, Files.readString(config).replace(backup, ""));
        grown.cluster().startNode(1);

        await("status", 1, "PROBLEM: Node n2 has no backup.to");
        await(
                "backup status",
                1,
                "tenant acme: backup.to is not set on a member of the tenant's group");

        grown.cluster().takeDown(1);
        Path other = CLUSTERS.directory("other-backup");
        Files.writeString(
                config, Files.readString(config) + "\n[backup]\nto = \"%s\"\n".formatted(other));
        grown.cluster().startNode(1);

        await("status", 1, other + " on n2");
        grown.put(0, "acme", "k", "later");
        await("backup status", 1, "cannot see the backup in");
    }
}
