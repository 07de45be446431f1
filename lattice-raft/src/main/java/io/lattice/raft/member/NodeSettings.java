package io.lattice.raft.member;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Which node this is, and where it keeps what it has.
///
/// @param nodeId this node's name
/// @param cluster what the cluster is called
/// @param clusterId the same on all nodes of the cluster, and different for every cluster
/// @param dataDirectory where the state machines' files are
/// @param walDirectory where the Raft logs are
/// @param boot names the boot of this machine: with another one, what wasn't synced may be lost
public record NodeSettings(
        String nodeId,
        String cluster,
        UUID clusterId,
        Path dataDirectory,
        Path walDirectory,
        String boot) {
    private static final Logger LOG = LoggerFactory.getLogger(NodeSettings.class);
    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

    /// Names the boot of this machine. Where that can't be had, each process takes itself for the first after a loss of power.
    public static String currentBoot() {
        try {
            return Files.readString(BOOT_ID).strip();
        } catch (IOException e) {
            LOG.info("{} can't be read: a crash counts as a loss of power", BOOT_ID, e);
            return UUID.randomUUID().toString();
        }
    }
}
