package io.lattice.statemachine.storage;

import java.nio.file.Path;
import org.rocksdb.AbstractEventListener;
import org.rocksdb.CompactionJobInfo;
import org.rocksdb.RocksDB;
import org.rocksdb.TableFileCreationBriefInfo;

/// Has RocksDB's own threads check their [HeldDirectory] before they create a table, and before they delete the inputs of
/// a compaction.
final class BackgroundWrites extends AbstractEventListener {
    /// Shared by all databases, and never closed.
    static final BackgroundWrites CHECK = new BackgroundWrites();

    private BackgroundWrites() {
        super(
                EnabledEventCallback.ON_TABLE_FILE_CREATION_STARTED,
                EnabledEventCallback.ON_COMPACTION_COMPLETED);
    }

    @Override
    public void onTableFileCreationStarted(TableFileCreationBriefInfo table) {
        HeldDirectory.beforeWrite(Path.of(table.getDbName()));
    }

    @Override
    public void onCompactionCompleted(RocksDB database, CompactionJobInfo compaction) {
        HeldDirectory.beforeWrite(Path.of(database.getName()));
    }
}
