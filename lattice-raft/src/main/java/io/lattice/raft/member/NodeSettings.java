package io.lattice.raft.member;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The settings that identify this node and its cluster, and locate the node's files.
///
/// @param nodeId this node's name
/// @param cluster the cluster's name
/// @param clusterId the same on all nodes of the cluster, and different for every cluster
/// @param dataDirectory the directory of the state machines' files
/// @param walDirectory the directory of the Raft logs
/// @param boot identifies the current boot of this machine; if it has changed, data that was not
///     fsynced may have been lost
public record NodeSettings(
        String nodeId,
        String cluster,
        UUID clusterId,
        Path dataDirectory,
        Path walDirectory,
        String boot) {
    private static final Logger LOG = LoggerFactory.getLogger(NodeSettings.class);
    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

    /// Returns the id of this machine's current boot. If it cannot be read, returns a random id, so
    /// that each process assumes that it is the first after a power loss.
    public static String currentBoot() {
        try {
            return Files.readString(BOOT_ID).strip();
        } catch (IOException e) {
            LOG.info("{} can't be read: a crash counts as a loss of power", BOOT_ID, e);
            return UUID.randomUUID().toString();
        }
    }
}
