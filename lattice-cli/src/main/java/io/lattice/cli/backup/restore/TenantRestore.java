package io.lattice.cli.backup.restore;

import io.lattice.cli.terminal.Progress;
import io.lattice.proto.manifest.Identities;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.statemachine.backup.KeyspaceRestore;
import io.lattice.statemachine.backup.SnapshotFile;
import io.lattice.statemachine.mvcc.HistoryWriter;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/// Copies a backup or a snapshot into an unused tenant of a running cluster. The source is verified
/// in a temporary store before anything is sent. The tenant serves no clients until the caller
/// opens it. Running a copy again continues it.
public final class TenantRestore {

    private static final int SNAPSHOT_KEYSPACE = 1;

    private TenantRestore() {}

    /// Copies a snapshot file, and returns whether the tenant still has to be opened.
    ///
    /// @param share whether the data may go to other clients than its owner had
    public static boolean ofSnapshot(
            Path path,
            Path workDirectory,
            boolean formerOwner,
            boolean share,
            Importer importer,
            Progress progress)
            throws IOException, InterruptedException {
        importer.refresh();
        try (SnapshotFile file = SnapshotFile.open(path)) {
            String source = "snapshot " + HexFormat.of().formatHex(file.digest(true));
            importer.requireSource(source);
            if (importer.residence().getSource().isEmpty()) {
                DataOrigin origin = DataOrigin.of(file);
                if (!formerOwner) {
                    origin.requireSameOwner("--into", importer);
                }
                if (!share && !origin.tenant().isEmpty()) {
                    origin.requireSameClients(
                            importer.tenant(), clientsToCompare(origin.tenant(), importer));
                }
            }
            if (!importer.residence().getCopied()) {
                progress.begin("loading " + path.getFileName(), Files.size(path));
                try (ScratchCopy copy =
                        ScratchCopy.make(
                                workDirectory,
                                SNAPSHOT_KEYSPACE,
                                (database, _) -> load(file, database, progress))) {
                    importer.copy(source, "", false, copy, progress);
                }
            }
        }
        return importer.isArriving();
    }

    /// Returns the clients of a target that has another name than the data's owner, and otherwise none.
    private static Identities clientsToCompare(String owner, Importer target)
            throws IOException, InterruptedException {
        return target.tenant().equals(owner)
                ? Identities.getDefaultInstance()
                : target.document().getIdentities();
    }

    private static void load(SnapshotFile file, Path directory, Progress progress)
            throws IOException {
        try (RocksStore database = RocksStore.open(directory, StoreOptions.defaults());
                HistoryWriter writer = new HistoryWriter(database, SNAPSHOT_KEYSPACE)) {
            KeyspaceRestore.Loaded loaded =
                    KeyspaceRestore.load(file, writer, SNAPSHOT_KEYSPACE, progress::advance);
            writer.finish(loaded.counters(), loaded.droppedUpTo());
        }
    }

    /// Copies a tenant's backup, and returns whether the tenant still has to be opened. An
    /// interrupted copy is finished at its own point, even if the backup has grown meanwhile.
    ///
    /// @param timelineId the timeline, or null to let the target choose
    /// @param share whether the data may go to other clients than its owner had
    public static boolean ofBackup(
            Archive archive,
            String tenant,
            @Nullable String timelineId,
            RestoreTarget target,
            boolean share,
            Importer importer,
            Progress progress)
            throws IOException, InterruptedException {
        importer.refresh();
        TimelineId begun = TimelineId.importedBy(importer.residence());
        boolean resumes =
                begun != null
                        && begun.tenant().equals(tenant)
                        && (timelineId == null || timelineId.equals(begun.id()));
        Restore restore;
        if (begun != null && resumes) {
            Point point = Point.parse(importer.residence().getPosition());
            if (!(target instanceof RestoreTarget.Latest)
                    && archive.plan(tenant, begun.id(), target).revision() != point.revision()) {
                throw new IOException(
                        "tenant %s already holds an import of revision %d, and cannot receive a different one. Restore that same revision, or pass another tenant to --into."
                                .formatted(importer.tenant(), point.revision()));
            }
            if (importer.residence().getCopied()) {
                Timeline rest = Timeline.listFrom(archive.store(), begun, point.sequence());
                importer.carry(new Points(archive.store(), rest).setbacks());
                return importer.isArriving();
            }
            restore = archive.plan(Timeline.list(archive.store(), begun), point);
        } else {
            TenantArchive saved = archive.tenant(tenant);
            restore = saved.plan(timelineId, target, progress);
            importer.requireSource(restore.timeline().asSource());
            if (importer.tenant().equals(tenant)
                    && !archive.selection().formerOwner()
                    && !importer.hasId(restore.tenantId())) {
                DataOrigin.of(archive, saved, restore, progress)
                        .requireSameOwner("--into", importer);
            }
            Identities listed =
                    share ? Identities.getDefaultInstance() : clientsToCompare(tenant, importer);
            if (listed.getCertificatesCount() + listed.getServerNamesCount() > 0) {
                DataOrigin.of(archive, saved, restore, progress)
                        .requireSameClients(importer.tenant(), listed);
            }
        }
        String source = restore.timeline().asSource();
        try (ScratchCopy copy = archive.copy(restore, restore.revision(), progress)) {
            importer.copy(source, restore.position(), false, copy, progress);
            importer.carry(copy.view().keyspaces().get(copy.keyspace()).backup().getSetbacksList());
        }
        return true;
    }

    /// Replaces a standby's data with a point of a backup, once that is whole in a temporary store.
    static void replace(Archive archive, Restore restore, Importer importer, Progress progress)
            throws IOException, InterruptedException {
        try (ScratchCopy copy = archive.copy(restore, restore.revision(), progress)) {
            importer.copy(restore.timeline().asSource(), restore.position(), true, copy, progress);
        }
    }
}
