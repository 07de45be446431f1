package io.lattice.statemachine.backup;

import io.lattice.proto.store.BackupMark;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.KeyspaceRecords;
import io.lattice.statemachine.mvcc.StoreMetadata;
import io.lattice.statemachine.storage.BlankChecksum;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.storage.WriteBuffer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.IntToLongFunction;
import java.util.stream.Stream;

/// Manages the on-disk store that a snapshot restore produces and that a new cluster starts from.
/// The store waits in the data directory until the node founds its Raft group together with other
/// nodes that restored the same state. Its folder then becomes the group's folder.
///
///     restored/db/       the store
///     restored/ORIGIN    the identifier of the state, equal on all nodes that restored the same
///                        snapshot with the same options
///     restored/TERM      the last term of the etcd member from which the state was taken over
///
/// Both files have a [BlankChecksum]. Only one thread at a time may use an instance.
public final class RestoredState {
    /// The folder in the data directory where the restored state waits.
    public static final String FOLDER = "restored";

    static final String UNFINISHED = ".tmp";
    private static final String GROUP_SUFFIX = ".group";
    private static final String ORIGIN = "ORIGIN";
    private static final String TERM = "TERM";
    private static final String DATABASE = "db";
    private static final String SOLE = "sole-";
    private static final String FORCED = "forced-";

    private final Path waiting;
    private final Path group;

    /// Creates a handle for the restored state of the Raft group that every cluster has.
    ///
    /// @param group the folder of the group that is to start from the state
    public RestoredState(Path dataDirectory, Path group) {
        this(dataDirectory, FOLDER, group);
    }

    private RestoredState(Path dataDirectory, String folder, Path group) {
        this.waiting = dataDirectory.resolve(folder);
        this.group = group;
    }

    /// Returns a handle for a state that has just been made, and whose group has no folder yet.
    public static RestoredState waitingIn(Path dataDirectory) {
        return new RestoredState(dataDirectory, dataDirectory.resolve(FOLDER));
    }

    /// Returns a handle for the restored state of an additional group that this node does not host.
    public static RestoredState waitingIn(Path dataDirectory, String group) {
        String folder = folderOfGroup(group);
        return new RestoredState(dataDirectory, folder, dataDirectory.resolve(folder));
    }

    /// Returns a handle for the state of an additional Raft group. `--force-new-cluster` names such
    /// a state after the group's folder. A restore names it after the group, because it does not
    /// know the new cluster's name, from which the folder's follows.
    public static RestoredState ofFurtherGroup(Path dataDirectory, String name, Path group) {
        String restored = folderOfGroup(name);
        return new RestoredState(
                dataDirectory,
                FileTrees.existsUnchecked(dataDirectory.resolve(restored))
                        ? restored
                        : FOLDER + "-" + group.getFileName(),
                group);
    }

    /// Returns the folder in the data directory where a restore leaves an additional Raft group.
    public static String folderOfGroup(String name) {
        return FOLDER + "-" + name + GROUP_SUFFIX;
    }

    /// Returns the name that a restore's file or folder has once it is complete.
    public static String finishedName(String name) {
        return name.endsWith(UNFINISHED)
                ? name.substring(0, name.length() - UNFINISHED.length())
                : name;
    }

    /// Returns whether a name is that of a folder which a finished restore leaves for any group.
    public static boolean isFolderOfRestore(String name) {
        return name.equals(FOLDER)
                || (name.startsWith(FOLDER + "-") && name.endsWith(GROUP_SUFFIX));
    }

    /// Returns whether a data directory holds a restored state of any group that is waiting to be
    /// used.
    public static boolean isAnyWaiting(Path dataDirectory) throws IOException {
        try (Stream<Path> entries = Files.list(dataDirectory)) {
            return entries.map(entry -> entry.getFileName().toString())
                    .anyMatch(name -> name.startsWith(FOLDER) && !name.endsWith(UNFINISHED));
        }
    }

    /// Returns whether this restored state exists and is waiting to be used.
    public boolean isWaiting() {
        return FileTrees.existsUnchecked(waiting);
    }

    /// A callback that creates the store of a restored state.
    ///
    /// @param <T> the type of the result that the callback returns
    @FunctionalInterface
    public interface Maker<T> {
        /// Creates the store in a directory that does not exist yet.
        T make(Path database) throws IOException;
    }

    /// Creates a restored state in a data directory. If that fails, no partial state is left.
    ///
    /// @param origin the identifier of the state; see [#origin(byte\[\], int, long)]
    public static <T> T make(Path dataDirectory, String origin, Maker<T> maker) throws IOException {
        return makeAt(dataDirectory.resolve(FOLDER), _ -> origin, maker);
    }

    /// Creates a restored state whose identifier is known only once its store exists.
    ///
    /// @param term the term above which the group's first leader has to be elected
    /// @param origin returns the identifier for the maker's result
    public static <T> T makeAfterTerm(
            Path dataDirectory, long term, Function<T, String> origin, Maker<T> maker)
            throws IOException {
        return makeAt(
                dataDirectory.resolve(FOLDER),
                origin,
                database -> {
                    FileTrees.write(
                            database.resolveSibling(TERM),
                            BlankChecksum.encode(Long.toString(term)));
                    return maker.make(database);
                });
    }

    /// Creates this restored state on disk. If that fails, no partial state is left.
    public <T> T make(String origin, Maker<T> maker) throws IOException {
        return makeAt(waiting, _ -> origin, maker);
    }

    /// Creates a restored state in a folder of a data directory. If that fails, no partial state is
    /// left.
    public static <T> T makeAt(Path waiting, Function<T, String> origin, Maker<T> maker)
            throws IOException {
        Path unfinished = unfinished(waiting);
        FileTrees.delete(unfinished);
        // The data directory may be a mount point that everyone can read.
        FileTrees.createPrivateDirectory(unfinished);
        boolean done = false;
        try {
            T made = maker.make(unfinished.resolve(DATABASE));
            FileTrees.write(unfinished.resolve(ORIGIN), BlankChecksum.encode(origin.apply(made)));
            FileTrees.syncAll(unfinished);
            Files.move(unfinished, waiting);
            FileTrees.sync(folderOf(waiting));
            done = true;
            return made;
        } finally {
            if (!done) {
                FileTrees.delete(unfinished);
            }
        }
    }

    /// Resets a store that is not open to index 0 in term 0: the first entry of a fresh log, in a
    /// term before that of any leader.
    ///
    /// @param keepMembers whether the replicated member list also holds for the fresh log
    public static void rewind(Path database, StoreOptions options, boolean keepMembers) {
        try (RocksStore store = RocksStore.open(database, options)) {
            WriteBuffer buffer = store.newBuffer();
            buffer.put(Family.META, KeyCodec.appliedPosition(), new byte[2 * Long.BYTES]);
            // Otherwise an entry of the fresh log with that index would count as partly applied.
            buffer.delete(Family.META, KeyCodec.entryPart());
            if (!keepMembers) {
                buffer.delete(Family.META, KeyCodec.agreedMembers());
            }
            // The new cluster may use revisions again, so its backups need timelines of their own.
            StoreMetadata stored = StoreMetadata.load(store);
            for (Keyspace keyspace : stored.keyspaces().all()) {
                if (!keyspace.backup().equals(BackupMark.getDefaultInstance())) {
                    buffer.put(
                            Family.META,
                            KeyCodec.backupMark(keyspace.id()),
                            descendantOf(keyspace, stored.featureLevel()).toByteArray());
                }
            }
            store.write(buffer);
            store.flush();
        }
    }

    /// Raises the revisions in a store that is not open, and marks the history below them as compacted. It leaves out the
    /// keyspaces that are unused, or are being imported or moved.
    ///
    /// @param bumps returns the amount for a keyspace, which may be 0
    public static void raise(Path database, StoreOptions options, IntToLongFunction bumps)
            throws IOException {
        try (RocksStore store = RocksStore.open(database, options)) {
            WriteBuffer buffer = store.newBuffer();
            for (Keyspace keyspace : StoreMetadata.load(store).keyspaces().all()) {
                if (keyspace.isServing()
                        && !keyspace.isUnused()
                        && !keyspace.residence().getMove().getRunning()) {
                    KeyspaceRecords.write(
                            buffer,
                            keyspace,
                            KeyspaceRestore.raised(keyspace, bumps.applyAsLong(keyspace.id())));
                }
            }
            store.write(buffer);
            store.flush();
        }
    }

    /// Returns a mark without a timeline that remembers from which backup the data descends, and how much of it the
    /// keyspace has.
    public static BackupMark descendantOf(Keyspace keyspace, int featureLevel) {
        BackupMark mark = keyspace.backup();
        BackupMark.Builder next = BackupMark.newBuilder().addAllSetbacks(mark.getSetbacksList());
        if (!mark.getTimeline().isEmpty()) {
            boolean unmarked = keyspace.hasUnsavedChanges() || mark.getAttempts().getCount() > 0;
            next.getSourceBuilder()
                    .setTimeline(mark.getTimeline())
                    .setKeyId(mark.getBase().getKeyId())
                    .setSequence(mark.getSequence() + (unmarked ? 1 : 0))
                    .setForcedRevision(
                            featureLevel >= FeatureLevel.KNOWN_AGES ? keyspace.revision() : 0);
        } else if (mark.hasSource()) {
            next.setSource(mark.getSource());
        }
        return next.build();
    }

    /// Returns the folders that a finished restore has left in a directory. The first group's is the last.
    public static List<Path> foldersIn(Path directory) throws IOException {
        return FileTrees.list(directory).stream()
                .filter(entry -> isFolderOfRestore(String.valueOf(entry.getFileName())))
                .sorted(Comparator.reverseOrder())
                .toList();
    }

    /// Returns the names of the groups that a finished restore has left in a directory.
    public static List<String> groupsIn(Path directory, String firstGroup) throws IOException {
        return foldersIn(directory).stream()
                .map(folder -> String.valueOf(folder.getFileName()))
                .map(name ->
                        name.equals(FOLDER)
                                ? firstGroup
                                : name.substring(
                                        FOLDER.length() + 1, name.length() - GROUP_SUFFIX.length()))
                .toList();
    }

    /// Moves the output of a restore into a data directory, if there is any. The next call completes an interrupted one.
    ///
    /// @param directory the directory into which the snapshot or the backup was restored
    /// @param companion the name of a file that a restore may have left beside the states
    public static void moveInto(Path directory, Path dataDirectory, String companion)
            throws IOException {
        List<Path> output = new ArrayList<>(foldersIn(directory));
        if (output.isEmpty()) {
            return;
        }
        if (FileTrees.exists(directory.resolve(companion))) {
            output.addFirst(directory.resolve(companion));
        }
        FileTrees.createPrivateDirectory(dataDirectory);
        for (Path entry : output) {
            Files.move(entry, dataDirectory.resolve(String.valueOf(entry.getFileName())));
            FileTrees.sync(dataDirectory);
        }
    }

    /// Returns the identifier of the state that [KeyspaceRestore] builds from a snapshot with the
    /// given options.
    ///
    /// @param digest the digest of the snapshot's contents
    public static String origin(byte[] digest, int keyspace, long bump) {
        MessageDigest name = SnapshotFile.sha256();
        name.update(digest);
        name.update(
                ByteBuffer.allocate(Integer.BYTES + Long.BYTES)
                        .putInt(keyspace)
                        .putLong(bump)
                        .array());
        return HexFormat.of().formatHex(name.digest());
    }

    /// Returns the identifier of the restored state that the group starts or has started from on
    /// this node. Returns an empty string if there is no such state.
    public String origin() throws IOException {
        return read(ORIGIN).orElse("");
    }

    /// Returns the term above which the group's first leader has to be elected. It is 0 unless the
    /// state was taken over from etcd.
    public long term() throws IOException {
        return read(TERM).map(Long::parseLong).orElse(0L);
    }

    /// Replaces the identifier of the waiting state.
    public void rename(String origin) throws IOException {
        FileTrees.replace(waiting.resolve(ORIGIN), BlankChecksum.encode(origin));
    }

    /// Returns a new identifier for the state of a forced recovery.
    public static String forcedOrigin() {
        return FORCED + UUID.randomUUID();
    }

    /// Returns whether this state waits, and comes from a restore as opposed to the node's own data.
    public boolean isWaitingRestore() throws IOException {
        return isWaiting() && !origin().startsWith(FORCED);
    }

    /// Returns a new identifier for a state with which one node bootstraps its group alone. The other members join it.
    public static String soleOrigin() {
        return SOLE + UUID.randomUUID();
    }

    /// Returns whether an identifier comes from [#soleOrigin].
    public static boolean isSole(String origin) {
        return origin.startsWith(SOLE);
    }

    /// Returns the directory of the waiting state's store.
    public Path database() {
        return waiting.resolve(DATABASE);
    }

    /// Returns the revision of each keyspace in the waiting state.
    public Map<Integer, Long> revisions() {
        try (RocksStore store = RocksStore.openReadOnly(database(), StoreOptions.defaults())) {
            Map<Integer, Long> revisions = new HashMap<>();
            StoreMetadata.load(store)
                    .keyspaces()
                    .all()
                    .forEach(keyspace -> revisions.put(keyspace.id(), keyspace.revision()));
            return revisions;
        }
    }

    /// Adds the checksums to the files of an earlier version.
    public void addChecksums() throws IOException {
        for (String name : List.of(ORIGIN, TERM)) {
            Path file = file(name);
            byte[] content = FileTrees.read(file);
            if (content != null && !BlankChecksum.isPresent(content)) {
                FileTrees.replace(file, BlankChecksum.encode(read(name).orElseThrow()));
            }
        }
    }

    private Path file(String name) throws IOException {
        return (FileTrees.exists(waiting) ? waiting : group).resolve(name);
    }

    private Optional<String> read(String name) throws IOException {
        Path file = file(name);
        byte[] content = FileTrees.read(file);
        return content == null
                ? Optional.empty()
                : Optional.of(
                        new String(BlankChecksum.decode(file, content), StandardCharsets.UTF_8)
                                .strip());
    }

    /// Moves the waiting state, if there is one, to the group's folder. Call this before the group
    /// has a Raft log.
    public void take() throws IOException {
        if (FileTrees.exists(waiting)) {
            FileTrees.createDirectories(folderOf(group));
            Files.move(waiting, group);
            FileTrees.sync(folderOf(group));
            FileTrees.sync(folderOf(waiting));
        }
    }

    private static Path folderOf(Path path) {
        return Objects.requireNonNull(path.toAbsolutePath().getParent());
    }

    private static Path unfinished(Path waiting) {
        return waiting.resolveSibling(waiting.getFileName() + UNFINISHED);
    }

    /// Undoes a [#take] that was followed by a crash, for a node that joins the group instead of
    /// founding it. Call this before the group has a Raft log.
    public void putBack() throws IOException {
        if (FileTrees.exists(group.resolve(ORIGIN)) && !isWaiting()) {
            Files.move(group, waiting);
            FileTrees.sync(folderOf(group));
            FileTrees.sync(folderOf(waiting));
        }
    }

    /// Deletes the waiting state. Call this once the node has another complete copy. A crash leaves
    /// either the whole state or none of it.
    public void discard() throws IOException {
        FileTrees.delete(unfinished(waiting));
        if (isWaiting()) {
            Files.move(waiting, unfinished(waiting));
            FileTrees.sync(folderOf(waiting));
            FileTrees.delete(unfinished(waiting));
        }
    }
}
