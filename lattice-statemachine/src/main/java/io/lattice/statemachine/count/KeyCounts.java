package io.lattice.statemachine.count;

import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.DamagedFileException;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.StoreSnapshot;
import io.lattice.statemachine.storage.WriteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Maintains the number of live keys in a store, per block of adjacent keys, as log entries are
/// applied. The counts let a range be counted without scanning all of its keys.
///
/// At startup all keys form one uncounted block. A background thread counts that block piece by
/// piece, starting at the lowest key, and splits it. A block that grows too large is counted and
/// split in the same way. The apply thread never reads the store to maintain the counts. It only
/// adjusts them by the keys that each entry creates and deletes.
///
/// Each piece is counted in a RocksDB snapshot while entries continue to be applied. Their changes
/// to the block are recorded, and are added when the piece is finished. The result is exact because
/// one lock covers both steps: writing to the store together with updating the counts, and taking
/// the snapshot.
public final class KeyCounts implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KeyCounts.class);

    /// A block with more keys than this is split. The limit is four times a block's initial size,
    /// so that each key is scanned about once.
    static final int CROWDED_KEYS = 4 * CountTree.BLOCK_KEYS;

    /// The placeholder count of the uncounted block. It is more than any block can gain while
    /// another one is being split.
    private static final int UNCOUNTED = 1 << 30;

    /// The limit on the record bytes of a block when it is created, unless it has a single key.
    /// Counting part of a block has to read these bytes.
    private static final int BLOCK_BYTES = 4 << 20;

    /// Records below this size are not tracked by size: their block reaches the key limit before it
    /// holds too many bytes.
    private static final int LARGE_BYTES = 16 << 10;

    private static final int HEAVY_BLOCKS_MAX = 100_000;

    private static final int PIECE_KEYS = 64 * CountTree.BLOCK_KEYS;

    /// A piece ends early once this many keys were created or deleted in its block. That bounds the
    /// memory for recorded changes.
    private static final int NOTED_MAX = 10_000;

    private static final long IDLE_MS = 10_000;
    private static final byte[] BEHIND_ALL = KeyCodec.keyspaceStart(-1);

    /// One counting pass over a block: the snapshot that it reads, and the changes to the block
    /// since.
    private static final class Piece {
        private final CountTree.Block block;
        private final StoreSnapshot snapshot;
        private final KeyChanges since = new KeyChanges();

        Piece(CountTree.Block block, StoreSnapshot snapshot) {
            this.block = block;
            this.snapshot = snapshot;
        }
    }

    private final RocksStore store;
    private final PastCounts past = new PastCounts();

    /// The keys that the current log entry creates and deletes. Only the apply thread uses this.
    private final KeyChanges changes = new KeyChanges();

    /// The large records that the current log entry creates. Only the apply thread uses this.
    private final Map<byte[], Integer> large = new TreeMap<>(Arrays::compareUnsigned);

    private volatile EntryCounts newest = new EntryCounts(null, past);
    private volatile @Nullable Throwable failure;

    // The lock guards all fields below.
    private final Object lock = new Object();
    private CountTree tree = CountTree.ofOneBlock(UNCOUNTED);
    private boolean complete;
    private @Nullable Piece piece;

    /// The bytes of large records added to each block, by the block's start key.
    private final TreeMap<byte[], Long> heavy = new TreeMap<>(Arrays::compareUnsigned);

    /// The keys that pushed their blocks over the byte limit. Such a block may already have been
    /// split by the time its key is processed.
    private final ArrayDeque<byte[]> tooHeavy = new ArrayDeque<>();

    private @Nullable Thread counter;
    private volatile boolean closing;

    /// Creates the counts for a store. No keys are counted until [#start()].
    public KeyCounts(RocksStore store) {
        this.store = store;
    }

    /// Starts counting in the background. From then on, call [#close()] before closing the store.
    public void start() {
        synchronized (lock) {
            wakeCounter();
        }
    }

    /// Records that the current log entry creates a key. Only the apply thread may call this.
    public void created(byte[] key, int recordBytes) {
        changes.created(key);
        // A block of long keys may have no split point, and would be counted over and over.
        if (recordBytes >= LARGE_BYTES && key.length <= CountTree.BOUNDARY_BYTES_MAX) {
            large.put(key, recordBytes);
        }
    }

    /// Records that the current log entry deletes a key. Only the apply thread may call this.
    public void deleted(byte[] key) {
        changes.deleted(key);
    }

    /// Writes a log entry's batch to the store and applies the recorded creations and deletions to
    /// the counts. Only the apply thread may call this.
    public void write(WriteBuffer buffer) {
        synchronized (lock) {
            store.write(buffer);
            if (changes.isEmpty()) {
                return;
            }
            tree = changes.applyTo(tree);
            if (piece != null) {
                piece.since.add(changes, piece.block);
            }
            newest = new EntryCounts(complete ? tree : null, past);
            large.forEach(this::weigh);
            if (tree.mostInBlock() > CROWDED_KEYS || !tooHeavy.isEmpty()) {
                wakeCounter();
            }
        }
        changes.clear();
        large.clear();
    }

    private void weigh(byte[] key, int recordBytes) {
        CountTree.Block block = tree.block(key);
        long bytes = heavy.merge(block.from(), (long) recordBytes, Long::sum);
        if (bytes > 2 * BLOCK_BYTES && block.keys() > 1) {
            heavy.remove(block.from());
            tooHeavy.add(key);
        } else if (heavy.size() > HEAVY_BLOCKS_MAX) {
            heavy.clear();
        }
    }

    /// Returns the counts that match the current contents of the store. Only the apply thread may
    /// call this, but any thread may use the result.
    public EntryCounts newest() {
        return newest;
    }

    /// Returns the exception that ended the counting thread, or null. If that thread cannot read
    /// the store, other threads cannot trust it either. A damaged file is no such failure, because
    /// each read detects it.
    public @Nullable Throwable failure() {
        return failure;
    }

    /// Stops the counting thread and waits for it. Call this before closing the store.
    @Override
    public void close() {
        Thread running;
        synchronized (lock) {
            closing = true;
            lock.notifyAll();
            running = counter;
        }
        boolean interrupted = false;
        while (running != null && running.isAlive()) {
            try {
                running.join();
            } catch (InterruptedException e) {
                // Keep waiting: the database must not be closed while the thread uses it.
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void wakeCounter() {
        if (counter == null && !closing) {
            counter = Thread.ofPlatform().name("lattice-counter").daemon().unstarted(this::run);
            counter.start();
        } else {
            lock.notifyAll();
        }
    }

    private void run() {
        try {
            Piece next = awaitPiece();
            while (next != null) {
                try {
                    count(next);
                } finally {
                    next.snapshot.release();
                }
                next = awaitPiece();
            }
        } catch (DamagedFileException e) {
            // The counts stay exact or unknown, and no other thread is started.
            LOG.warn(
                    "stopped updating the key counts, because {} is damaged. Check this node's disk, and see LatticeStoreDamaged in docs/troubleshooting.md.",
                    e.file());
            synchronized (lock) {
                piece = null;
            }
        } catch (RuntimeException | Error e) {
            failure = e;
        }
    }

    /// Waits for the next block to count. Returns null, which ends the thread, after an idle
    /// timeout or when closing.
    private @Nullable Piece awaitPiece() {
        synchronized (lock) {
            boolean waited = false;
            while (!closing
                    && tree.mostInBlock() <= CROWDED_KEYS
                    && (!complete || tooHeavy.isEmpty())) {
                if (waited) {
                    counter = null;
                    return null;
                }
                try {
                    lock.wait(IDLE_MS);
                } catch (InterruptedException e) {
                    throw new IllegalStateException("the counting thread was interrupted", e);
                }
                waited = true;
            }
            if (closing) {
                piece = null;
            } else if (tree.mostInBlock() > CROWDED_KEYS) {
                piece = new Piece(tree.fullest(), store.snapshot());
            } else {
                piece = new Piece(tree.block(tooHeavy.remove()), store.snapshot());
            }
            return piece;
        }
    }

    private void count(Piece counted) {
        List<CountTree.Start> starts = new ArrayList<>();
        byte[] end = counted.block.to();
        int keys = 0;
        int inBlock = 0;
        long bytes = 0;
        boolean more;
        try (Cursor live =
                counted.snapshot.passingCursor(
                        Family.CURRENT, counted.block.from(), end == null ? BEHIND_ALL : end)) {
            more = live.valid();
            while (more && (inBlock > 0 ? !closing : mayGoOn(counted, keys))) {
                bytes += live.valueLength();
                keys++;
                inBlock++;
                byte[] last =
                        inBlock >= CountTree.BLOCK_KEYS || bytes >= BLOCK_BYTES ? live.key() : null;
                live.next();
                more = live.valid();
                byte[] boundary =
                        more && last != null ? CountTree.boundary(last, live.key()) : null;
                if (boundary != null) {
                    starts.add(new CountTree.Start(boundary, inBlock));
                    inBlock = 0;
                    bytes = 0;
                }
            }
        }
        divide(counted, starts, keys, !more);
    }

    private boolean mayGoOn(Piece counted, int keys) {
        synchronized (lock) {
            return keys < PIECE_KEYS && counted.since.size() < NOTED_MAX && !closing;
        }
    }

    /// Splits a counted block and applies the changes that were recorded while it was counted.
    ///
    /// @param keys the number of keys that were counted
    /// @param whole whether the whole block was counted; otherwise the count ends at the last split
    ///     point
    private void divide(Piece counted, List<CountTree.Start> starts, int keys, boolean whole) {
        CountTree.Block block = counted.block;
        synchronized (lock) {
            piece = null;
            if (!tree.block(block.from()).hasBoundsOf(block)) {
                // The block was merged with a neighbour. It is counted again if it is still too
                // large.
                return;
            }
            boolean known = complete;
            if (known && whole && keys != block.keys()) {
                throw new IllegalStateException(
                        "internal error: counted "
                                + keys
                                + " keys where there should be "
                                + block.keys());
            }
            complete = known || whole;
            int total = whole ? keys : known ? block.keys() : UNCOUNTED;
            tree = counted.since.applyTo(tree.divide(block.from(), starts, total, whole));
            if (complete) {
                newest.replace(tree);
            }
        }
    }
}
