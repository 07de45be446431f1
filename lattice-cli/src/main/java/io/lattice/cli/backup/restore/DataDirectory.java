package io.lattice.cli.backup.restore;

import io.lattice.cli.terminal.Progress;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.peer.NameRecord;
import io.lattice.server.backup.objects.FileFailures;
import io.lattice.server.catalog.RestoredCatalog;
import io.lattice.server.catalog.SeenNames;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.backup.SnapshotFile;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Restores tenants into the data directory of a node of a new cluster. Each Raft group gets its
/// own store.
public final class DataDirectory {

    private DataDirectory() {}

    /// Restores the tenants. The caller holds the [RestoreClaim], which cleans up after a failure.
    ///
    /// @param groups the tenants of each Raft group
    /// @param catalog the edits of the catalog, or null if no group has it
    /// @param formerOwners the restored tenants that had left the cluster
    /// @param bump the amount by which to raise each tenant's revision
    /// @param onlyVoter whether the node begins each group alone, and not with others that have restored the same
    public static void restore(
            Path directory,
            Map<String, List<Restore>> groups,
            @Nullable RestoredCatalog catalog,
            List<NameRecord> formerOwners,
            long bump,
            boolean onlyVoter,
            Progress progress)
            throws IOException {
        try {
            for (Map.Entry<String, List<Restore>> group : groups.entrySet()) {
                var _ =
                        RestoredState.makeAt(
                                directory.resolve(folderOf(group.getKey())),
                                (String origin) -> onlyVoter ? RestoredState.soleOrigin() : origin,
                                database ->
                                        build(database, group.getValue(), catalog, bump, progress));
            }
            SeenNames.restore(directory, formerOwners);
        } catch (IOException | RuntimeException e) {
            FileFailures.throwIfOfDisk(e, "--data-dir", directory);
            throw e;
        }
    }

    private static String folderOf(String group) throws IOException {
        if (group.isEmpty() || group.contains("/")) {
            throw new IOException(
                    "the backup contains the invalid group name \"%s\", so it may be damaged. Try an earlier point with --at, and report a bug."
                            .formatted(group));
        }
        return group.equals(StandaloneManifest.GROUP)
                ? RestoredState.FOLDER
                : RestoredState.folderOfGroup(group);
    }

    /// Builds the store of one group, and returns its origin.
    private static String build(
            Path directory,
            List<Restore> tenants,
            @Nullable RestoredCatalog catalog,
            long bump,
            Progress progress)
            throws IOException {
        MessageDigest origin = SnapshotFile.sha256();
        try (RocksStore database = RocksStore.open(directory, StoreOptions.defaults());
                Prefetch objects = Restore.prefetch(tenants)) {
            for (Restore tenant : tenants) {
                tenant.forNode();
                Restore.Result result =
                        tenant.into(
                                database,
                                objects,
                                directory.resolveSibling("snapshot"),
                                tenant.revision(),
                                bump,
                                progress);
                origin.update((result.origin() + "\n").getBytes(StandardCharsets.UTF_8));
                if (catalog != null
                        && tenant.timeline().tenant().equals(StandaloneManifest.CATALOG)) {
                    origin.update(
                            catalog.write(database, result.state())
                                    .getBytes(StandardCharsets.UTF_8));
                }
            }
            database.flush();
        }
        return HexFormat.of().formatHex(origin.digest());
    }
}
