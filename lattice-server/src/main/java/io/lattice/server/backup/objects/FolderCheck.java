package io.lattice.server.backup.objects;

import static java.nio.file.attribute.PosixFilePermission.GROUP_WRITE;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_WRITE;
import static java.nio.file.attribute.PosixFilePermission.OWNER_WRITE;

import io.lattice.server.time.Durations;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/// Finds out whether this process could write a backup to a location. It looks only at folders. A share that hangs
/// is a problem like any other, and does not block the caller. Thread-safe.
public final class FolderCheck {

    /// The longest wait for the file system, while a leader waits for the result.
    public static final Duration SHARING_TIME_MAX = Duration.ofSeconds(2);

    /// An automounted share may take a while at its first use.
    private static final Duration WRITING_TIME_MAX = Duration.ofSeconds(30);

    /// A check that hangs keeps its thread. Further checks fail once there are this many.
    private static final int THREADS_MAX = 32;

    private static final String ROOT = "root";

    private final @Nullable Location location;
    private final Semaphore threads = new Semaphore(THREADS_MAX);

    /// Creates the check.
    ///
    /// @param location null if there is no backup
    public FolderCheck(@Nullable Location location) {
        this.location = location;
    }

    /// Returns why this process can neither write the folder nor create it, or an empty string. It leaves nothing behind.
    /// The folder's parent must exist, because a missing one means a mistyped path or a share that is not mounted.
    public String writingProblem() throws InterruptedException {
        return writingProblem(
                System.getProperty("user.name"),
                folder -> {
                    var _ = new FolderStore(folder).clock();
                });
    }

    /// Does the same for a node that is yet to be started. If root asks, its own rights say nothing: the node runs as the
    /// owner of its data directory.
    public String writingProblemOfNode(Path dataDirectory) throws InterruptedException {
        UserPrincipal user;
        try {
            user = Files.getOwner(FolderStore.nearestExisting(dataDirectory));
        } catch (IOException unknownOwner) {
            return writingProblem();
        }
        return ROOT.equals(System.getProperty("user.name")) && !ROOT.equals(user.getName())
                ? writingProblem(user.getName(), folder -> requireMayWrite(user, folder))
                : writingProblem();
    }

    /// Refuses only what is certain, because the user's groups are not known.
    private static void requireMayWrite(UserPrincipal user, Path folder) throws IOException {
        PosixFileAttributes found = Files.readAttributes(folder, PosixFileAttributes.class);
        Set<PosixFilePermission> writers =
                found.owner().equals(user)
                        ? Set.of(OWNER_WRITE)
                        : Set.of(GROUP_WRITE, OTHERS_WRITE);
        if (!found.isDirectory() || Collections.disjoint(found.permissions(), writers)) {
            throw new IOException(
                    "cannot write to %s: %s"
                            .formatted(
                                    folder,
                                    found.isDirectory() ? "Permission denied" : "Not a directory"));
        }
    }

    private interface Trial {
        void run(Path folder) throws IOException;
    }

    private String writingProblem(String user, Trial trial) throws InterruptedException {
        if (!(location instanceof Location.Folder(var root))) {
            return "";
        }
        String problem =
                within(
                        WRITING_TIME_MAX,
                        () -> {
                            try {
                                Path existing = FolderStore.nearestExisting(root);
                                trial.run(existing);
                                Path parent = root.toAbsolutePath().resolveSibling("");
                                return existing.startsWith(parent)
                                        ? ""
                                        : "cannot create the backup's folder, because %s does not exist. Check the path's spelling"
                                                .formatted(parent);
                            } catch (FileSystemException e) {
                                return "cannot write to %s: %s"
                                        .formatted(e.getFile(), FileFailures.reason(e));
                            } catch (IOException e) {
                                return FileFailures.reason(e);
                            }
                        });
        return problem.isEmpty()
                ? ""
                : "user %s %s. Mount the backup's share, and make %s writable for the user that runs the node."
                        .formatted(user, problem, root);
    }

    /// Returns why this process could not continue the backup that another node writes, or an empty string.
    ///
    /// @param witness the path of an object which that node has written. A file server is always asked about a name
    ///     that is new to its client, whereas a listing may come from a cache
    public String sharingProblem(String witness) throws InterruptedException {
        if (!(location instanceof Location.Folder(var root))) {
            return "";
        }
        Path file = root.resolve(witness);
        return within(
                SHARING_TIME_MAX,
                () -> {
                    if (!Files.exists(file)) {
                        return "cannot see the backup in " + root;
                    }
                    return Files.isWritable(root) && Files.isWritable(file.resolveSibling(""))
                            ? ""
                            : "cannot write to " + root;
                });
    }

    private String within(Duration limit, Callable<String> check) throws InterruptedException {
        String silent =
                "gets no response from %s within %s".formatted(location, Durations.format(limit));
        if (!threads.tryAcquire()) {
            return silent;
        }
        FutureTask<String> result = new FutureTask<>(check);
        Thread.ofPlatform()
                .name("lattice-backup-check")
                .daemon()
                .start(() -> {
                    result.run();
                    threads.release();
                });
        try {
            return result.get(limit.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            return silent;
        } catch (ExecutionException e) {
            throw new IllegalStateException("the check of " + location + " failed", e);
        }
    }
}
