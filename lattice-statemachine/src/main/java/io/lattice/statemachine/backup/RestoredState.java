package io.lattice.statemachine.backup;

import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Objects;
import java.util.stream.Stream;

/// A store made of a snapshot, which a new cluster begins with. It waits in the data directory until the node founds its group with others that
/// have the same, and becomes the group's folder then:
///
///     restored/db/       the store
///     restored/ORIGIN    what names it: the same on all nodes that restored the same snapshot in the same way
///
/// Used by one thread at a time.
public final class RestoredState {
    /// Where it waits, below the data directory.
    public static final String FOLDER = "restored";

    private static final String UNFINISHED = ".tmp";
    private static final String ORIGIN = "ORIGIN";
    private static final String DATABASE = "db";

    private final Path waiting;
    private final Path group;

    /// Creates the state of the group that every cluster has.
    ///
    /// @param group folder of the group that is to begin with it
    public RestoredState(Path dataDirectory, Path group) {
        this(dataDirectory, FOLDER, group);
    }

    private RestoredState(Path dataDirectory, String folder, Path group) {
        this.waiting = dataDirectory.resolve(folder);
        this.group = group;
    }

    /// Returns the state of a further group, which only `--force-new-cluster` makes.
    public static RestoredState ofFurtherGroup(Path dataDirectory, Path group) {
        return new RestoredState(dataDirectory, FOLDER + "-" + group.getFileName(), group);
    }

    /// Returns whether a data directory has a state of any group that is waiting to be used.
    public static boolean isAnyWaiting(Path dataDirectory) throws IOException {
        try (Stream<Path> entries = Files.list(dataDirectory)) {
            return entries.map(entry -> entry.getFileName().toString())
                    .anyMatch(name -> name.startsWith(FOLDER) && !name.endsWith(UNFINISHED));
        }
    }

    /// Returns whether it is waiting to be used.
    public boolean isWaiting() {
        return Files.exists(waiting);
    }

    /// Makes a store.
    ///
    /// @param <T> what it tells
    @FunctionalInterface
    public interface Maker<T> {
        /// Makes it in a directory that doesn't exist yet.
        T make(Path database) throws IOException;
    }

    /// Makes one. If that fails, nothing of it is left.
    ///
    /// @param origin what names it, see [#origin(byte\[\], int, long)]
    public static <T> T make(Path dataDirectory, String origin, Maker<T> maker) throws IOException {
        return makeAt(dataDirectory.resolve(FOLDER), origin, maker);
    }

    /// Makes this one. If that fails, nothing of it is left.
    public <T> T make(String origin, Maker<T> maker) throws IOException {
        return makeAt(waiting, origin, maker);
    }

    private static <T> T makeAt(Path waiting, String origin, Maker<T> maker) throws IOException {
        Path unfinished = unfinished(waiting);
        FileTrees.delete(unfinished);
        Files.createDirectories(unfinished);
        boolean done = false;
        try {
            T made = maker.make(unfinished.resolve(DATABASE));
            Files.writeString(unfinished.resolve(ORIGIN), origin);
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

    /// The name of what [KeyspaceRestore] makes of a snapshot.
    ///
    /// @param digest of its contents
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

    /// What names the state that the group begins or has begun with on this node; empty if that is nothing restored.
    public String origin() throws IOException {
        for (Path folder : new Path[] {waiting, group}) {
            if (Files.exists(folder.resolve(ORIGIN))) {
                return Files.readString(folder.resolve(ORIGIN), StandardCharsets.UTF_8).strip();
            }
        }
        return "";
    }

    /// Makes it the group's, if it isn't yet. Before the group has a log.
    public void take() throws IOException {
        if (Files.exists(waiting)) {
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

    /// Undoes a [#take] after which the node crashed, because it joins the group instead of founding it.
    /// Before the group has a log.
    public void putBack() throws IOException {
        if (Files.exists(group.resolve(ORIGIN)) && !isWaiting()) {
            Files.move(group, waiting);
            FileTrees.sync(folderOf(group));
            FileTrees.sync(folderOf(waiting));
        }
    }

    /// Deletes the waiting state, once the node has another whole copy. A crash leaves all of it or none.
    public void discard() throws IOException {
        FileTrees.delete(unfinished(waiting));
        if (isWaiting()) {
            Files.move(waiting, unfinished(waiting));
            FileTrees.sync(folderOf(waiting));
            FileTrees.delete(unfinished(waiting));
        }
    }
}
