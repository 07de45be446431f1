package io.lattice.it.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A tenant goes back to a point that lies before later revisions, and before its name was reused.
@Tag("faults")
class EarlierPointTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    @Test
    void neitherRevisionsNorDataAreReused() {
        Path folder = CLUSTERS.directory("backup");
        Path file = CLUSTERS.directory("then.db");
        BackedUpNode node = BackedUpNode.start(CLUSTERS, "node", BackedUpNode.sections(folder, ""));
        node.put("acme", "k", "then");
        String timeline = node.awaitSaved("acme").getMark().getTimeline();
        node.put("acme", "k", "later");
        node.put("acme", "k", "last");
        node.run("tenant", "suspend", "acme").orThrow();
        node.run("backup", "now").orThrow();
        long beforeErasure = Instant.now().getEpochSecond() + 1;

        assertThat(
                        BackedUpNode.restoreTo(
                                        CLUSTERS.directory("low"),
                                        folder,
                                        "--tenant=acme",
                                        "--revision=2",
                                        "--bump-revision=2",
                                        "--mark-compacted")
                                .err())
                .contains("pass --bump-revision 4");
        node.run(
                        "backup",
                        "restore",
                        "--from",
                        folder,
                        "--tenant=acme",
                        "--revision=2",
                        "--output",
                        file)
                .orThrow();
        node.await(
                "acme",
                "the point has passed",
                _ -> Instant.now().getEpochSecond() > beforeErasure);
        node.run("tenant", "erase", "acme", "--data-in=g1", "--yes").orThrow();
        assertThat(
                        node.run(
                                        "backup",
                                        "restore",
                                        "--from",
                                        file,
                                        "--into=acme",
                                        "--bump-revision=2",
                                        "--mark-compacted")
                                .orThrow()
                                .out())
                .contains("at revision 6", "stays suspended");

        node.run("tenant", "erase", "acme", "--yes").orThrow();
        node.run("tenant", "create", "acme").orThrow();
        node.run("backup", "now").orThrow();
        assertThat(node.run("backup", "restore", "--from", file, "--into=acme").err())
                .contains("--former-owner");
        assertThat(
                        node.run(
                                        "undo",
                                        "--tenant=acme",
                                        "--from",
                                        folder,
                                        "--timeline",
                                        timeline,
                                        "--to-revision=2",
                                        "--yes")
                                .err())
                .contains("--former-owner");
        assertThat(
                        BackedUpNode.restoreTo(
                                        CLUSTERS.directory("former"),
                                        folder,
                                        "--at=@" + beforeErasure,
                                        "--allow-older")
                                .orThrow()
                                .out())
                .contains("the data of its former owner");
        node.run("backup", "restore", "--from", file, "--into=acme", "--former-owner").orThrow();
        assertThat(node.get("acme", "k")).isEqualTo("then");
    }
}
