package io.lattice.server.cli;

import io.lattice.server.config.LatticeConfig;
import io.lattice.server.etcdflags.DirectorySwap;
import io.lattice.server.etcdflags.EtcdCommandLine;
import io.lattice.server.node.TakenOverMember;
import io.lattice.statemachine.backup.EtcdDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Takes over the data directory of a stopped etcd, or one that `etcdutl snapshot restore` has made,
/// before the node starts. etcd's files are never modified, and they are moved aside only when their
/// replacement is complete.
final class EtcdTakeover {
    private static final Logger LOG = LoggerFactory.getLogger(EtcdTakeover.class);

    private EtcdTakeover() {}

    /// Converts the directory. Blocks until enough of the other members have been started too.
    ///
    /// @throws IOException if the data cannot be taken over; the message gives the reason
    static void run(EtcdCommandLine.Start start, EtcdDirectory etcd)
            throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        LatticeConfig config = start.config();
        Path folder = start.folder();
        try (DirectorySwap swap = new DirectorySwap(folder)) {
            LOG.info(
                    "taking over the data of etcd member {} of cluster {} in {}",
                    Long.toHexString(etcd.memberId()),
                    Long.toHexString(etcd.clusterId()),
                    folder);
            start.members().saveIn(swap.begin());
            TakenOverMember member =
                    new TakenOverMember(
                            config,
                            etcd,
                            swap.place(config.paths().dataDir()),
                            swap.place(config.paths().walDir()));
            if (start.forceNewCluster()) {
                member.createAlone();
            } else {
                member.createWithOthers();
            }
            if (etcd.hasChanged()) {
                throw new IOException("etcd has run on it during the conversion. Start again");
            }
            Path original = swap.finish();
            LOG.info(
                    "took over etcd's data in {} ms. etcd's files are unchanged in {}: delete it once you no longer want to go back",
                    Duration.ofNanos(System.nanoTime() - startNanos).toMillis(),
                    original);
        } catch (IOException e) {
            throw new IOException(
                    "etcd's data in %s cannot be taken over: %s".formatted(folder, e.getMessage()),
                    e);
        }
    }
}
