package io.lattice.server.etcdflags;

import io.lattice.statemachine.backup.EtcdDirectory;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/// The layout of the directory that etcd's `--data-dir` option names. As in etcd, all state lies
/// below `member/`, so that removing it resets the member.
///
///     member/data/                    Lattice's store
///     member/wal/                     the Raft log, unless `--wal-dir` names another place
///     member/snap/db/                 a directory with a note, in the place of etcd's database
///     member/initial-cluster*         see [InitialMembers]
///
/// A directory of version 0.2.0 has these files at its top, and keeps that layout.
public final class DataFolder {
    static final String MEMBER = "member";

    private static final String STORE = "data";
    private static final String LOG = "wal";
    private static final String DATABASE = "snap/db";

    /// The subdirectory for Lattice's log in a `--wal-dir` that also holds etcd's log.
    private static final String LOG_BESIDE_ETCD = "lattice";

    private static final String NOTE_START = "This is not an etcd database";
    private static final String NOTE_REASON = "This member runs Lattice";

    private static final String NOTE_FILE = "README";

    private static final String NOTE =
            """
            %s, and a copy of it is not a backup.
            %s, which keeps its data in member/data and its log in member/wal.
            To make a backup, run: etcdctl snapshot save FILE
            In place of etcdutl defrag and hashkv, run: etcdctl defrag, etcdctl endpoint hashkv
            """
                    .formatted(NOTE_START, NOTE_REASON);

    private DataFolder() {}

    /// Returns the data directory: `--data-dir`, or by default `NAME.etcd`. Completes a takeover that
    /// was interrupted in its last step.
    ///
    /// @throws OptionException if it holds data of both etcd and Lattice
    static Path of(GivenOptions options, Path workingDirectory) throws OptionException {
        String name =
                options.has("data-dir") ? options.text("data-dir") : options.text("name") + ".etcd";
        Path folder = workingDirectory.resolve(name).normalize();
        try {
            DirectorySwap.finishInterrupted(folder);
            if (isOfEtcd(folder) && (isFlat(folder) || FileTrees.exists(store(folder)))) {
                throw OptionException.of(
                        "--data-dir contains both etcd's files, in %s, and Lattice's data, in %s, but may hold only one of them. Nothing was changed. To restore a snapshot, run etcdutl snapshot restore into an empty directory."
                                .formatted(folder.resolve(MEMBER), store(folder)));
            }
        } catch (IOException | UncheckedIOException e) {
            throw OptionException.of("cannot use --data-dir %s: %s".formatted(folder, e));
        }
        return folder;
    }

    /// Returns whether the directory holds the data of a real etcd.
    static boolean isOfEtcd(Path folder) throws IOException {
        Path database = database(folder);
        if (FileTrees.exists(database) && !FileTrees.isDirectory(database)) {
            return !isNote(database);
        }
        // A database that is copied to this path lands inside the directory.
        return EtcdDirectory.hasLog(folder.resolve(MEMBER).resolve(LOG))
                || FileTrees.list(database).stream()
                        .anyMatch(
                                file -> !String.valueOf(file.getFileName()).startsWith(NOTE_FILE));
    }

    /// Returns whether a file is the note, which versions up to 0.6.0 keep in the place of the database.
    private static boolean isNote(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            // Either sentence identifies the note, so a flipped bit does not make it a database.
            String start = new String(in.readNBytes(NOTE.length()), StandardCharsets.ISO_8859_1);
            return start.startsWith(NOTE_START) || start.contains(NOTE_REASON);
        }
    }

    /// Reads the files of the real etcd in a directory, or returns empty if it has none.
    ///
    /// @param log the directory that [#log] has returned
    /// @param live whether etcd may be running
    static Optional<EtcdDirectory> readEtcd(Path folder, Path log, boolean live)
            throws OptionException {
        try {
            if (!isOfEtcd(folder)) {
                return Optional.empty();
            }
            Path above = log.resolveSibling("");
            boolean isBeside = log.endsWith(LOG_BESIDE_ETCD) && EtcdDirectory.hasLog(above);
            Path own = isBeside ? above : log;
            return Optional.of(
                    live
                            ? EtcdDirectory.readLive(database(folder), own)
                            : EtcdDirectory.read(database(folder), own));
        } catch (IOException e) {
            throw OptionException.of(
                    "--data-dir: cannot migrate etcd's data in %s, so nothing was changed: %s"
                            .formatted(folder, e.getMessage()));
        }
    }

    private static Path database(Path folder) {
        return folder.resolve(MEMBER).resolve(DATABASE);
    }

    private static boolean isFlat(Path folder) {
        return Stream.of(
                        STORE + "/IDENTITY",
                        STORE + "/" + RestoredState.FOLDER,
                        InitialMembers.MEMBERS,
                        InitialMembers.TOKEN)
                .anyMatch(name -> FileTrees.existsUnchecked(folder.resolve(name)));
    }

    /// Returns the directory that holds the member's state.
    static Path home(Path folder) {
        return isFlat(folder) ? folder : folder.resolve(MEMBER);
    }

    /// Returns the directory of Lattice's store within the data directory.
    public static Path store(Path folder) {
        return home(folder).resolve(STORE);
    }

    /// Returns the data directory that has a given store.
    public static Path ofStore(Path store) {
        Path home = store.resolveSibling("");
        return home.endsWith(MEMBER) ? home.resolveSibling("") : home;
    }

    /// Returns the directory of the Raft log within the data directory.
    static Path log(Path folder) {
        return home(folder).resolve(LOG);
    }

    /// Returns the directory of the Raft log of a member that has `--wal-dir`. A log of etcd's that
    /// lies outside `member/` stays where it is, so Lattice's log goes into a subdirectory.
    static Path log(Path folder, Path walDirectory) throws OptionException {
        Path given = walDirectory.normalize();
        Path beside = given.resolve(LOG_BESIDE_ETCD);
        try {
            boolean isShared = FileTrees.isDirectory(beside) || EtcdDirectory.hasLog(given);
            return isShared && !given.startsWith(folder.resolve(MEMBER)) ? beside : given;
        } catch (IOException e) {
            throw OptionException.of("cannot use --wal-dir %s: %s".formatted(given, e));
        }
    }

    /// Creates the files by which other programs recognize a member that has state.
    public static void mark(Path folder) throws IOException {
        if (!isFlat(folder)) {
            FileTrees.createPrivateDirectory(folder);
            markHome(folder.resolve(MEMBER));
        }
    }

    /// Puts a directory in the place of etcd's database. A job that copies a file from there then fails, instead of
    /// saving something that cannot be restored.
    static void markHome(Path home) throws IOException {
        Path database = home.resolve(DATABASE);
        if (FileTrees.isFile(database) && isNote(database)) {
            Files.delete(database);
        }
        if (!FileTrees.isFile(database) && !FileTrees.exists(database.resolve(NOTE_FILE))) {
            FileTrees.createPrivateDirectory(home);
            FileTrees.createPrivateDirectory(home.resolve(LOG));
            FileTrees.createPrivateDirectory(database.resolveSibling(""));
            FileTrees.createPrivateDirectory(database);
            FileTrees.replace(database.resolve(NOTE_FILE), NOTE);
        }
    }
}
