package io.lattice.statemachine.raft;

import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.mvcc.StoreMetadata;
import io.lattice.statemachine.storage.DamagedFileException;
import io.lattice.statemachine.storage.DiskRoom;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.jspecify.annotations.Nullable;

/// Manages the state machine's files: the live database and its checkpoints. A checkpoint is a
/// point-in-time copy of the RocksDB database that serves as a Raft snapshot. The layout below the
/// data directory is:
///
///     db/                           the live RocksDB
///     db.new/                       being built from a checkpoint; renamed to db when complete
///     db.old/                       the database that db.new replaced, until it is deleted
///     snapshots/checkpoint-T-I/     complete checkpoints, by term and index of their last entry
///     tmp/                          a checkpoint being made, and a [PartialSnapshot]
///     committed                     the [CommitMark]
///     damaged                       the marker of [StoreDamage]
///     repair/, repaired/            the [RepairRecord]
///
/// Ratis replaces the whole `snapshots` folder by a rename when it installs a leader's snapshot, so
/// no live data is kept there. The description of the latest checkpoint is cached in memory,
/// because Ratis requests it on every append.
final class CheckpointStorage implements StateMachineStorage {
    /// Earlier versions wrote such a file beside each file that they received.
    private static final String DIGEST_SUFFIX = ".md5";

    private static final String TABLE_SUFFIX = ".sst";

    /// How long older checkpoints are retained, so that a snapshot transfer can resume after a
    /// restart or a leader change, both of which end every [FollowerHold]. Checkpoints share table
    /// files, so they only cost the space that compactions have rewritten since. Together they may
    /// cost the size of the database or [#PINNED_BYTES_MIN], whichever is larger.
    private static final Duration RETAINED_AGE = Duration.ofMinutes(30);

    private static final int RETAINED_MIN = 3;
    private static final int RETAINED_MAX = 16;
    private static final long PINNED_BYTES_MIN = 128L << 20;

    /// Ratis receives each snapshot into such a folder below tmp/.
    private static final String RECEIVED_PREFIX = "snapshot-";

    private final Path root;
    private volatile @Nullable SnapshotInfo latest;

    /// What Ratis is told instead of `latest`; see [#pretendCheckpoint].
    private volatile @Nullable SnapshotInfo pretended;

    private final Set<FollowerHold> holds = ConcurrentHashMap.newKeySet();
    private final SnapshotReceiver receiver;

    /// Checkpoints before this entry are deleted as soon as no follower holds them. Guarded by this.
    private long obsoleteBefore;

    /// The received snapshot folders that were in tmp when the last snapshot completed. Cleared
    /// once Ratis' move out of tmp is durable.
    private volatile List<Path> placing = List.of();

    CheckpointStorage(Path root) {
        this.root = root;
        this.receiver = new SnapshotReceiver(tmp(), Checkpoint::verify);
    }

    SnapshotReceiver receiver() {
        return receiver;
    }

    /// The open holds of this node's followers.
    Set<FollowerHold> holds() {
        return holds;
    }

    Path database() {
        return root.resolve("db");
    }

    Path commitMark() {
        return root.resolve("committed");
    }

    Path damageMarker() {
        return root.resolve("damaged");
    }

    private Path databaseNew() {
        return root.resolve("db.new");
    }

    private Path databaseOld() {
        return root.resolve("db.old");
    }

    private Path snapshots() {
        return root.resolve("snapshots");
    }

    private Path tmp() {
        return root.resolve("tmp");
    }

    @Override
    public void init(RaftStorage raftStorage) {
        // Nothing: recover() has run by then.
    }

    @Override
    public void format() {
        // Nothing: a new node's directories are made by recover().
    }

    /// Returns the latest checkpoint, after making any pending move of a received snapshot durable.
    /// Ratis calls this between moving the snapshot into place and deleting the log that it covers.
    /// The log may be on another file system, so the move must be durable by then.
    @Override
    public @Nullable SnapshotInfo getLatestSnapshot() {
        if (!placing.isEmpty() && placing.stream().anyMatch(Files::notExists)) {
            try {
                FileTrees.sync(root);
                FileTrees.sync(tmp());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            placing = List.of();
        }
        SnapshotInfo gone = pretended;
        return gone == null ? latest : gone;
    }

    /// Reports a checkpoint that is gone, until the database is replaced. Ratis cannot run a log that does not continue
    /// the latest checkpoint. The term is unknown, and 0 matches no entry.
    ///
    /// @param index the committed entry before the log's first one
    void pretendCheckpoint(long index) {
        pretended = new FileListSnapshotInfo(List.of(), TermIndex.valueOf(0, index));
    }

    @Override
    public File getSnapshotDir() {
        return snapshots().toFile();
    }

    @Override
    public File getTmpDir() {
        return tmp().toFile();
    }

    @Override
    public void cleanupOldSnapshots(SnapshotRetentionPolicy policy) {
        // Nothing: publish() deletes what it supersedes.
    }

    /// Deletes the incomplete files of the previous process, except a partial snapshot whose
    /// transfer can resume. Called before any snapshot is received.
    void discardUnfinished() throws IOException {
        receiver.recover();
    }

    /// Repairs the folders so that the database can be opened, no matter when the previous process
    /// died. Completes or rolls back an interrupted replacement of the database.
    void recover() throws IOException {
        // The data directory may be a mount point that everyone can read.
        FileTrees.createPrivateDirectory(root);
        createFolders();
        placing = List.of();
        deleteReplacedSnapshots();
        FileTrees.delete(databaseNew());
        if (FileTrees.exists(databaseOld()) && !FileTrees.exists(database())) {
            // The process died between the two renames of adoptNewDatabase. The snapshot will be
            // installed again, or the repair repeated.
            Files.move(databaseOld(), database());
        }
        FileTrees.delete(databaseOld());
        FileTrees.sync(root);
        newest().ifPresent(checkpoint -> latest = describe(checkpoint));
    }

    /// Deletes the old snapshots folders that Ratis renames aside while it installs a snapshot.
    private void deleteReplacedSnapshots() throws IOException {
        try (Stream<Path> entries = Files.list(root)) {
            for (Path entry : (Iterable<Path>) entries::iterator) {
                if (entry.getFileName().toString().startsWith(snapshots().getFileName() + ".")) {
                    FileTrees.delete(entry);
                }
            }
        }
    }

    /// Notes that Ratis is about to move a complete and synced snapshot out of tmp.
    void expectPlacing() throws IOException {
        placing = FileTrees.list(tmp()).stream().filter(CheckpointStorage::isReceived).toList();
    }

    private static boolean isReceived(Path entry) {
        return entry.getFileName().toString().startsWith(RECEIVED_PREFIX);
    }

    /// Returns the newest complete checkpoint on disk.
    Optional<Checkpoint> newest() throws IOException {
        return list().stream().max(Comparator.comparingLong(c -> c.position().index()));
    }

    /// Returns the index of the last entry in the newest checkpoint on disk, or -1.
    long newestIndex() throws IOException {
        return newest().map(checkpoint -> checkpoint.position().index()).orElse(-1L);
    }

    /// Throws a [DamagedFileException] if entries are missing between the database and the log.
    ///
    /// @param firstEntry the index of the log's first entry, or -1
    void requireContinued(long applied, long firstEntry) {
        if (applied + 1 < firstEntry) {
            throw new DamagedFileException(
                    database(),
                    "it ends at entry %d, but the Raft log begins at entry %d: the entries between are missing"
                            .formatted(applied, firstEntry),
                    null);
        }
    }

    /// Creates the folders for checkpoints, unless they exist.
    private void createFolders() throws IOException {
        FileTrees.createDirectories(snapshots());
        FileTrees.createDirectories(tmp());
    }

    /// Returns the size of the live database's tables.
    long databaseBytes() throws IOException {
        return total(tables(database()));
    }

    /// Reserves the disk space for another database of the present size.
    DiskRoom reserveForCopy() throws IOException {
        // The damage may be that everything was deleted.
        FileTrees.createPrivateDirectory(root);
        createFolders();
        return DiskRoom.reserve(root, databaseBytes(), "the new store");
    }

    List<Checkpoint> list() throws IOException {
        return Checkpoint.allIn(snapshots());
    }

    /// Returns the checkpoint that ends with an entry, whether or not it exists.
    Checkpoint checkpointAt(TermIndex last) {
        return Checkpoint.in(snapshots(), last);
    }

    /// Returns whether a checkpoint exists. Waits for a deletion that is in progress.
    synchronized boolean has(Checkpoint checkpoint) throws IOException {
        return FileTrees.isDirectory(checkpoint.path());
    }

    /// Returns a certain checkpoint if it exists, and otherwise the newest one.
    synchronized SnapshotInfo find(@Nullable TermIndex preferred) throws IOException {
        for (Checkpoint checkpoint : list()) {
            LogPosition last = checkpoint.position();
            if (TermIndex.valueOf(last.term(), last.index()).equals(preferred)) {
                return describe(checkpoint);
            }
        }
        return describe(
                newest().orElseThrow(() -> new IOException(snapshots() + " has no checkpoint")));
    }

    /// Returns a path that does not exist yet, in which a checkpoint can be created.
    Path scratch(String purpose) throws IOException {
        // A cleanup job may have deleted them.
        createFolders();
        Path scratch = tmp().resolve(purpose);
        FileTrees.delete(scratch);
        return scratch;
    }

    /// Makes the checkpoint in `made` durable and publishes it as the snapshot that Ratis sends to
    /// followers.
    void publish(Path made, LogPosition position) throws IOException {
        Path target = snapshots().resolve(Checkpoint.name(position));
        if (FileTrees.exists(target)) {
            FileTrees.delete(made);
        } else {
            FileTrees.syncAll(made);
            Files.move(made, target);
            FileTrees.sync(snapshots());
            // The database may be new, and the log is purged next.
            FileTrees.sync(root);
        }
        SnapshotInfo newest = latest;
        if (newest == null || newest.getIndex() < position.index()) {
            latest = describe(new Checkpoint(target, position));
        }
        deleteSuperseded();
    }

    /// Publishes the checkpoint in `made`, and deletes a damaged one even if a follower holds it.
    ///
    /// If both have the same name, the files are exchanged within the folder, because the log may
    /// have been purged up to it. After a crash the checkpoint is at worst still damaged.
    synchronized void replace(Checkpoint damaged, Path made, LogPosition position)
            throws IOException {
        if (!position.equals(damaged.position())) {
            publish(made, position);
            FileTrees.delete(damaged.path());
            return;
        }
        List<Path> superseded = new ArrayList<>(FileTrees.list(damaged.path()));
        for (Path file : FileTrees.list(made)) {
            Path target = damaged.path().resolve(file.getFileName());
            Files.move(file, target, StandardCopyOption.ATOMIC_MOVE);
            superseded.remove(target);
        }
        FileTrees.sync(damaged.path());
        for (Path file : superseded) {
            FileTrees.delete(file);
        }
        // Renaming a table onto another link to it leaves both names.
        FileTrees.delete(made);
        latest = describe(damaged);
    }

    /// Deletes all checkpoints except the newest; one that is being sent is deleted after that.
    synchronized void deleteAllButNewest() throws IOException {
        SnapshotInfo newest = latest;
        obsoleteBefore = newest == null ? 0 : newest.getIndex();
        deleteSuperseded();
    }

    /// Deletes the older checkpoints that are neither retained nor held for a follower.
    synchronized void deleteSuperseded() throws IOException {
        List<Checkpoint> all = list();
        all.sort(Comparator.comparingLong(c -> -c.position().index()));
        Map<String, Long> live = tables(database());
        long allowed = Math.max(PINNED_BYTES_MIN, total(live));
        Map<String, Long> pinned = new HashMap<>();
        for (int i = 0; i < all.size(); i++) {
            Path checkpoint = all.get(i).path();
            pinned.putAll(tables(checkpoint));
            pinned.keySet().removeAll(live.keySet());
            Instant since = Files.getLastModifiedTime(checkpoint).toInstant();
            boolean young = since.plus(RETAINED_AGE).isAfter(Instant.now());
            long index = all.get(i).position().index();
            boolean retained =
                    i < RETAINED_MIN || (young && i < RETAINED_MAX && total(pinned) <= allowed);
            if ((!retained || index < obsoleteBefore)
                    && holds.stream().noneMatch(hold -> hold.checkpoint() == index)) {
                FileTrees.delete(checkpoint);
            }
        }
    }

    private static long total(Map<String, Long> tables) {
        return tables.values().stream().mapToLong(Long::longValue).sum();
    }

    /// Returns the names and sizes of the table files in a folder. Those of the live database may
    /// appear and disappear concurrently.
    private static Map<String, Long> tables(Path folder) throws IOException {
        Map<String, Long> sizes = new HashMap<>();
        for (Path file : FileTrees.list(folder)) {
            String name = file.getFileName().toString();
            if (name.endsWith(TABLE_SUFFIX)) {
                sizes.put(name, file.toFile().length());
            }
        }
        return sizes;
    }

    /// Replaces the database, which must be closed, by the content of `checkpoint`.
    void replaceDatabase(Checkpoint checkpoint) throws IOException {
        FileTrees.syncAll(checkpoint.path());
        FileTrees.sync(snapshots());
        FileTrees.sync(root);
        var _ = beginNewDatabase(checkpoint);
        adoptNewDatabase();
        latest = describe(checkpoint);
    }

    /// Creates the database that is to replace the live one, and returns its folder.
    ///
    /// @param content the checkpoint to copy, or null to leave the folder empty
    Path beginNewDatabase(@Nullable Checkpoint content) throws IOException {
        discardNewDatabase();
        Files.createDirectory(databaseNew());
        for (Path file : content == null ? List.<Path>of() : content.files()) {
            Path target = databaseNew().resolve(file.getFileName());
            if (Checkpoint.isImmutable(file)) {
                // Never written again: one copy on disk serves both.
                Files.createLink(target, file);
            } else {
                Files.copy(file, target);
            }
        }
        return databaseNew();
    }

    void discardNewDatabase() throws IOException {
        FileTrees.delete(databaseNew());
    }

    /// Replaces the live database by the one from [#beginNewDatabase]. Both must be closed.
    void adoptNewDatabase() throws IOException {
        FileTrees.syncAll(databaseNew());
        FileTrees.delete(databaseOld());
        if (FileTrees.exists(database())) {
            Files.move(database(), databaseOld());
        }
        Files.move(databaseNew(), database());
        pretended = null;
        FileTrees.sync(root);
        FileTrees.delete(databaseOld());
    }

    private static SnapshotInfo describe(Checkpoint checkpoint) {
        List<FileInfo> files = new ArrayList<>();
        try {
            checkpoint.files().forEach(file -> files.add(new FileInfo(file, null)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new FileListSnapshotInfo(
                files,
                TermIndex.valueOf(checkpoint.position().term(), checkpoint.position().index()));
    }

    /// A complete checkpoint and the position of the last entry in it.
    record Checkpoint(Path path, LogPosition position) {
        private static final Pattern NAME = Pattern.compile("checkpoint-(\\d+)-(\\d+)");

        /// Returns the name of a checkpoint's folder.
        static String name(LogPosition position) {
            return "checkpoint-" + position.term() + "-" + position.index();
        }

        /// Returns the checkpoint in a folder that ends with an entry, whether or not it exists.
        static Checkpoint in(Path folder, TermIndex last) {
            LogPosition position = new LogPosition(last.getTerm(), last.getIndex());
            return new Checkpoint(folder.resolve(name(position)), position);
        }

        /// Returns the files that the database needs. RocksDB never reads its OPTIONS files again, so
        /// nothing verifies them, and a bad sector in one must not block a transfer.
        List<Path> files() throws IOException {
            try (Stream<Path> entries = Files.list(path)) {
                return entries.filter(file -> !file.toString().endsWith(DIGEST_SUFFIX))
                        .filter(file -> !file.getFileName().toString().startsWith("OPTIONS-"))
                        .toList();
            }
        }

        /// Verifies the checksums of all files, and that they hold the state that the name promises.
        ///
        /// @throws StorageException if the checkpoint is damaged or cannot be read
        void verify() {
            try (RocksStore copy = RocksStore.openReadOnly(path, StoreOptions.SMALLEST)) {
                copy.verify(_ -> {});
                long index = StoreMetadata.load(copy).index();
                if (index != position.index()) {
                    throw new DamagedFileException(path, "its state ends at entry " + index, null);
                }
            }
        }

        static List<Checkpoint> allIn(Path folder) throws IOException {
            List<Checkpoint> found = new ArrayList<>();
            for (Path entry : FileTrees.list(folder)) {
                Matcher name = NAME.matcher(entry.getFileName().toString());
                if (name.matches()) {
                    long term = Long.parseLong(name.group(1));
                    long index = Long.parseLong(name.group(2));
                    found.add(new Checkpoint(entry, new LogPosition(term, index)));
                }
            }
            return found;
        }

        /// Returns whether the file is of a kind that RocksDB never changes once it is written.
        static boolean isImmutable(Path file) {
            String name = file.getFileName().toString();
            return name.endsWith(TABLE_SUFFIX) || name.endsWith(".blob");
        }
    }
}
