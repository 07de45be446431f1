package io.lattice.it.disks;

import io.lattice.it.cluster.DiskFaults;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Path;

/// Something that makes a node use its files, and that can be played again and again on the same
/// servers. [Play] calls the steps in the order in which they are declared.
abstract class Scenario implements AutoCloseable {
    /// The keys of the section `raft` for a checkpoint after every hundred entries.
    static final String CHECKPOINTS = "snapshot_threshold_entries = 100\n";

    /// The keys of the section `raft` for a log that is purged as soon as possible.
    static final String PURGES = "log_retained_entries = 0\n";

    /// The victim must serve its clients itself, so no node relays them.
    private static final String RAFT =
            "[raft]\ncompare_health = false\nsegment_size_bytes = 4194304\n";

    /// Where a scenario keeps its files, and the library that makes them fail.
    record Site(Path directory, DiskFaults disk) {}

    final Site site;
    final TestCluster cluster;
    final Victim victim;
    final Writes writes = new Writes();

    /// @param configuration further keys of the section `raft`, and then further sections
    Scenario(Site site, int nodes, String configuration) {
        this.site = site;
        LatticeKind kind = new LatticeKind(RAFT + configuration);
        cluster = TestCluster.prepare(TestCluster.Plan.plain(kind, nodes, site.directory()));
        victim = new Victim(cluster, site.disk());
    }

    /// Starts the servers and makes the files that all plays need.
    void setUp() throws IOException {
        victim.startAndAwait();
    }

    /// Returns the shell pattern for the files that belong to the scenario.
    String files() {
        return victim.node().directory() + "?(/*)";
    }

    /// Brings the servers to the scenario's beginning, while the disk is healthy.
    void prepare() throws IOException {}

    /// Sets the scenario off. From here on, the disk may fail.
    void begin() throws IOException {}

    /// Takes a further step, and returns whether the scenario has reached its end. An exception
    /// means that it has not.
    abstract boolean advance() throws IOException;

    /// Returns the client whose writes depend on the victim.
    NodeClient writer() {
        return victim.client();
    }

    /// Returns whether the scenario can end while one of its files has a bad sector.
    boolean endsDespiteBadSector() {
        return true;
    }

    /// Returns whether the scenario itself damages a file, which the victim may then report.
    boolean damagesAFile() {
        return false;
    }

    /// Checks the files of the killed victim, and removes what keeps it from its peers.
    void afterKill() throws IOException {}

    /// Starts the killed victim on its healthy disk, and waits until it serves.
    void restart() throws IOException {
        victim.startAndAwait();
    }

    /// Checks more than the acknowledged writes, after the victim's restart.
    void afterRestart() throws IOException {}

    @Override
    public void close() throws IOException {
        cluster.close();
        victim.close();
        for (int i = 0; i < cluster.size(); i++) {
            cluster.node(i).stores().forEach(TestCluster::deleteTree);
        }
    }
}
