package io.lattice.statemachine.count;

import io.lattice.statemachine.storage.Cursor;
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

/// Counts the live records of a store by blocks, and keeps the counts right from entry to entry.
///
/// At the start all keys are one block that nobody has counted. A thread of its own counts it from the lowest key on, in
/// pieces; a block that has got crowded is counted again in the same way, to divide it. The apply thread never reads for this:
/// it adds what each entry creates and deletes to the blocks' counts.
///
/// A piece is counted in a snapshot, while entries go on. What they change in the block until the piece is done is noted and
/// added then. This is exact because a write to the store and its effect here are one step under the lock, and taking the
/// snapshot is another.
public final class KeyCounts implements AutoCloseable {
    /// Blocks with more keys are divided. Four times as many as they begin with, so that about every key is looked at once.
    static final int CROWDED_KEYS = 4 * CountTree.BLOCK_KEYS;

    /// More than a block ever gets while another is being divided.
    private static final int UNCOUNTED = 1 << 30;

    /// A block begins with no more bytes of records, unless it has one key: who counts a part of it reads them.
    private static final int BLOCK_BYTES = 4 << 20;

    /// Smaller records don't make a block heavy before it is crowded.
    private static final int LARGE_BYTES = 16 << 10;

    private static final int HEAVY_BLOCKS_MAX = 100_000;

    private static final int PIECE_KEYS = 64 * CountTree.BLOCK_KEYS;

    /// A piece ends early once so many keys have come and gone: that bounds what is noted.
    private static final int NOTED_MAX = 10_000;

    private static final long IDLE_MS = 10_000;
    private static final byte[] BEHIND_ALL = KeyCodec.keyspaceStart(-1);

    /// A block that is being counted, in a snapshot.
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

    /// What the entry being applied does; the apply thread's.
    private final KeyChanges changes = new KeyChanges();

    /// Its large records; the apply thread's.
    private final Map<byte[], Integer> large = new TreeMap<>(Arrays::compareUnsigned);

    private volatile EntryCounts newest = new EntryCounts(null, past);
    private volatile @Nullable Throwable failure;

    // All below is guarded by the lock.
    private final Object lock = new Object();
    private CountTree tree = CountTree.ofOneBlock(UNCOUNTED);
    private boolean complete;
    private @Nullable Piece piece;

    /// Bytes of large records that blocks have got, by the blocks' beginnings.
    private final TreeMap<byte[], Long> heavy = new TreeMap<>(Arrays::compareUnsigned);

    /// Keys by which blocks have got too many. These may be divided before it is their turn.
    private final ArrayDeque<byte[]> tooHeavy = new ArrayDeque<>();

    private @Nullable Thread counter;
    private volatile boolean closing;

    /// Knows nothing about the store's keys until [#start()].
    public KeyCounts(RocksStore store) {
        this.store = store;
    }

    /// Begins to count. From here on the store must not be closed before [#close()].
    public void start() {
        synchronized (lock) {
            wakeCounter();
        }
    }

    /// The entry being applied creates a live record. Apply thread.
    public void created(byte[] key, int recordBytes) {
        changes.created(key);
        // A block of long keys may have no boundary, and would be counted again and again.
        if (recordBytes >= LARGE_BYTES && key.length <= CountTree.BOUNDARY_BYTES_MAX) {
            large.put(key, recordBytes);
        }
    }

    /// The entry being applied deletes a live record. Apply thread.
    public void deleted(byte[] key) {
        changes.deleted(key);
    }

    /// Writes an entry's batch to the store, with all that was said of the entry. Apply thread.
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

    /// The counts that belong to what is in the store now. Apply thread; any thread may keep them.
    public EntryCounts newest() {
        return newest;
    }

    /// What ended the counting thread, if something did: a store that can't be read by one thread can't be trusted by others.
    public @Nullable Throwable failure() {
        return failure;
    }

    /// Stops counting, before the store is closed.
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
                // The database must not be closed under the thread.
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
        } catch (RuntimeException | Error e) {
            failure = e;
        }
    }

    /// The block to be counted next; null when there has been none for a while, or when closing: then the thread ends.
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

    /// @param keys how many were counted
    /// @param whole whether these are all of the block; otherwise they end before the last start
    private void divide(Piece counted, List<CountTree.Start> starts, int keys, boolean whole) {
        CountTree.Block block = counted.block;
        synchronized (lock) {
            piece = null;
            if (!tree.block(block.from()).hasBoundsOf(block)) {
                // A neighbour was merged into it: it is counted again if it is still crowded.
                return;
            }
            boolean known = complete;
            if (known && whole && keys != block.keys()) {
                throw new IllegalStateException(
                        "counted " + keys + " keys where there should be " + block.keys());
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
