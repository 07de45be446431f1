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
                    "starting the in-place migration of etcd member {} of cluster {} in {}",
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
                throw new IOException(
                        "etcd ran on this directory during the conversion. Make sure that etcd is stopped, and start Lattice again.");
            }
            Path original = swap.finish();
            LOG.info(
                    "took over etcd's data in {} ms. etcd's original files are kept unchanged in {}. Delete that directory once you are sure that you will not go back to etcd.",
                    Duration.ofNanos(System.nanoTime() - startNanos).toMillis(),
                    original);
        } catch (IOException e) {
            throw new IOException(
                    "the in-place migration of etcd's data in %s failed: %s"
                            .formatted(folder, e.getMessage()),
                    e);
        }
    }
}
