package io.lattice.it.backup;

import static io.lattice.it.backup.BackedUpNode.LIMIT;
import static io.lattice.it.backup.BackedUpNode.lattice;
import static io.lattice.it.backup.BackedUpNode.restoreTo;
import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.server.backup.format.ErasureMark;
import io.lattice.server.backup.format.TimelineId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A node's disks are put back to an earlier state, as by the snapshot of a virtual machine, and the
/// backup is then ahead of the node. Each tenant plays one case.
@Tag("faults")
class OldDisksTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final List<String> TENANTS = List.of("idle", "same", "other", "longer", "two");

    private static String sections(Path folder) {
        StringBuilder text =
                new StringBuilder("[backup]\nto = \"%s\"\ninterval = \"30m\"\n".formatted(folder));
        for (String tenant : TENANTS) {
            text.append("[tenants.tenant.%s]\n".formatted(tenant));
        }
        return text.toString();
    }

    private static void copy(Path from, Path to) {
        Command.run(LIMIT, List.of("cp", "-a", from.toString(), to.toString())).orThrow();
    }

    @Test
    @OwnProcesses
    void aTimelineWithSegmentsThatTheDisksDoNotKnowIsLeft() throws IOException {
        Path folder = CLUSTERS.directory("backup");
        TestCluster cluster = CLUSTERS.plain("node", new LatticeKind(sections(folder)), 1);
        BackedUpNode node = new BackedUpNode(cluster);
        Path disks = cluster.node(0).directory();
        Path oldDisks = CLUSTERS.directory("old-disks");
        TENANTS.forEach(tenant -> node.put(tenant, "k", "first"));
        Map<String, String> timelines = timelines(node);
        // The segment of "same" will fit by revision and by time, as if the clock were put back
        // too.
        node.put("same", "k", "kept");
        cluster.kill(0);
        copy(disks, oldDisks);

        cluster.startAll();
        node.put("other", "k", "lost");
        node.put("longer", "k", "lost");
        node.put("two", "k", "lost");
        TENANTS.forEach(node::awaitSaved);
        node.put("two", "k", "lost too");
        node.run("backup", "now", "--tenant=two").orThrow();
        long later = Instant.now().getEpochSecond() + 1;
        cluster.kill(0);
        TestCluster.deleteTree(disks);
        Files.move(oldDisks, disks);

        // While the folder is away, the revision of "other" catches up with its segment.
        Path away = CLUSTERS.directory("away");
        Files.move(folder, away);
        cluster.startAll();
        Await.until("the next second begins", LIMIT, () -> Instant.now().getEpochSecond() >= later);
        node.put("other", "k", "different");
        Files.move(away, folder);
        node.run("backup", "now").orThrow();

        assertThat(node.run("backup", "status").err()).contains("--take-over");
        assertThat(restoreTo(CLUSTERS.directory("undecided"), folder).err())
                .contains("side by side");
        node.run("backup", "now", "--take-over").orThrow();
        Map<String, String> now = timelines(node);
        assertThat(TENANTS)
                .filteredOn(tenant -> now.get(tenant).equals(timelines.get(tenant)))
                .containsExactly("idle");
        lattice("backup", "verify", "--from", folder).orThrow();
    }

    @Test
    void anIdleClusterNoticesItsCloneAndRestoresRefuseToChoose() {
        Path folder = CLUSTERS.directory("cloned-backup");
        String sections = BackedUpNode.sections(folder, "");
        BackedUpNode original = BackedUpNode.start(CLUSTERS, "original", sections);
        original.put("default", "k", "shared");
        original.awaitSaved("default");
        original.cluster().takeAllDown();
        BackedUpNode clone =
                new BackedUpNode(
                        CLUSTERS.prepare(
                                TestCluster.Plan.plain(
                                        new LatticeKind(sections),
                                        1,
                                        CLUSTERS.directory("clone"))));
        for (String disk : List.of("data", "wal")) {
            copy(
                    original.cluster().node(0).directory().resolve(disk),
                    clone.cluster().node(0).directory());
        }
        original.cluster().startAll();
        clone.cluster().startAll();

        clone.put("default", "k", "of the clone");

        for (BackedUpNode node : List.of(original, clone)) {
            node.await(
                    "default",
                    "the other writer is noticed",
                    found ->
                            found.getRestorable()
                                    && found.getMark().getConflict().contains("--take-over"));
        }
        clone.cluster().takeAllDown();
        Path data = CLUSTERS.directory("chosen");
        assertThat(restoreTo(data, folder).err()).contains("side by side");
        original.run("backup", "now", "--take-over").orThrow();
        original.awaitSaved("default");
        assertThat(restoreTo(data, folder, "--tenant=default", "--revision=3").err())
                .contains("side by side");
        assertThat(restoreTo(data, folder).orThrow().out()).contains("default at revision 2");
    }

    private static Map<String, String> timelines(BackedUpNode node) {
        return TENANTS.stream()
                .collect(
                        Collectors.toMap(
                                tenant -> tenant,
                                tenant -> node.awaitSaved(tenant).getMark().getTimeline()));
    }

    @Test
    void aTenantFromBeforeItsErasureLeavesTheMarkBehind() throws IOException {
        Path folder = CLUSTERS.directory("erased-backup");
        BackedUpNode node =
                BackedUpNode.start(CLUSTERS, "erased", BackedUpNode.sections(folder, ""));
        node.put("acme", "k", "alive");
        TimelineId timeline =
                new TimelineId("acme", node.awaitSaved("acme").getMark().getTimeline());

        Files.createFile(
                folder.resolve(
                        new ErasureMark(timeline, Instant.now().getEpochSecond() - 60).path()));
        node.await(
                "acme",
                "another timeline is saved",
                found ->
                        found.getRestorable()
                                && !found.getMark().getTimeline().equals(timeline.id()));
        lattice("backup", "prune", "--from", folder, "--retention=1s", "--yes").orThrow();

        assertThat(restoreTo(CLUSTERS.directory("kept"), folder).orThrow().out())
                .contains("restored tenant acme at revision 2");
    }
}
