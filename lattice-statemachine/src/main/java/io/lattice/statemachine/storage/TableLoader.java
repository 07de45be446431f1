package io.lattice.statemachine.storage;

import com.google.common.base.Throwables;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import org.rocksdb.EnvOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

/// Loads ascending keys into one family of a store that is not serving. It writes them straight into
/// tables, which RocksDB then ingests. That saves the memtable and its flush. Less than one batch is written
/// in the usual way, because a table of its own would cost several fsyncs.
///
/// One thread owns a loader. Another thread writes each batch while the owner collects the next.
public final class TableLoader implements AutoCloseable {
    private static final int BATCH_BYTES = 2 << 20;

    /// The heap that a key and its value take besides their bytes.
    private static final int OVERHEAD_BYTES = 48;

    private final RocksStore store;
    private final Family family;
    private final ExecutorService thread =
            Executors.newSingleThreadExecutor(
                    Thread.ofPlatform().name("lattice-loader").daemon().factory());

    /// Each key is followed by its value.
    private List<byte[]> batch = new ArrayList<>();

    private long batchBytes;
    private @Nullable CompletableFuture<Void> writing;

    // The owner uses these only while no batch is being written.
    private final List<String> tables = new ArrayList<>();
    private @Nullable SstFileWriter table;
    private final EnvOptions fileOptions = new EnvOptions();
    private final Options tableOptions;

    /// Creates a loader, which must be closed before its store. A store has one loader at a time.
    public TableLoader(RocksStore store, Family family) {
        this.store = store;
        this.family = family;
        this.tableOptions = store.tableOptions(family);
    }

    /// Adds a key that is above all earlier ones. The loader owns both arrays afterwards.
    public void put(byte[] key, byte[] value) {
        batch.add(key);
        batch.add(value);
        batchBytes += OVERHEAD_BYTES + key.length + value.length;
        if (batchBytes >= BATCH_BYTES) {
            List<byte[]> full = takeBatch();
            awaitWriting();
            writing = CompletableFuture.runAsync(() -> write(full, false), thread);
        }
    }

    /// Makes all keys so far readable. They are durable after the store's next flush.
    public void publish() {
        List<byte[]> rest = takeBatch();
        if (writing != null) {
            awaitWriting();
            write(rest, true);
            store.ingest(family, tables);
            tables.clear();
        } else if (!rest.isEmpty()) {
            WriteBuffer buffer = store.newBuffer();
            for (int i = 0; i < rest.size(); i += 2) {
                buffer.put(family, rest.get(i), rest.get(i + 1));
            }
            store.write(buffer);
        }
    }

    private List<byte[]> takeBatch() {
        List<byte[]> taken = batch;
        batch = new ArrayList<>();
        batchBytes = 0;
        return taken;
    }

    private void awaitWriting() {
        try {
            if (writing != null) {
                writing.join();
                writing = null;
            }
        } catch (CompletionException e) {
            Throwables.throwIfUnchecked(Objects.requireNonNull(e.getCause()));
            throw e;
        }
    }

    private void write(List<byte[]> pairs, boolean last) {
        try {
            for (int i = 0; i < pairs.size(); i += 2) {
                openTable().put(pairs.get(i), pairs.get(i + 1));
            }
            if (table != null && (last || table.fileSize() >= tableOptions.targetFileSizeBase())) {
                table.finish();
                table.close();
                table = null;
            }
        } catch (RocksDBException e) {
            throw store.failures().of("write to", e);
        }
    }

    private SstFileWriter openTable() throws RocksDBException {
        if (table == null) {
            tables.add(store.directory().resolve("loading-" + tables.size()).toString());
            table = new SstFileWriter(fileOptions, tableOptions);
            table.open(tables.getLast());
        }
        return table;
    }

    /// Ends the loader. If keys were not published, the store is incomplete, and the caller must delete it.
    @Override
    public void close() {
        thread.close();
        if (table != null) {
            table.close();
        }
        tableOptions.close();
        fileOptions.close();
    }
}
