package io.lattice.statemachine.backup;

import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// Recognizes a directory whose restore is still running or was killed. A node must not start on it, because it
/// would serve an empty store, or leave files that keep the restore from being repeated.
public final class UnfinishedRestore {
    /// The folder that exists from the start of a restore to its end.
    public static final String MARK = "restoring.tmp";

    /// All folders that show an unfinished restore. Earlier versions have restored a snapshot without the mark.
    public static final List<String> FOLDERS =
            List.of(MARK, RestoredState.FOLDER + RestoredState.UNFINISHED);

    private UnfinishedRestore() {}

    /// Throws if a directory holds an unfinished restore. A node that has run before may go on, because it
    /// uses such a folder itself when it discards a restored state.
    ///
    /// @param dataDirectory the node's data directory, which is that directory or lies below it
    public static void requireNone(Path directory, Path dataDirectory) throws IOException {
        if (FileTrees.exists(dataDirectory.resolve("IDENTITY"))) {
            return;
        }
        for (String name : FOLDERS) {
            if (FileTrees.exists(directory.resolve(name))) {
                throw new IOException(
                        "there is an unfinished restore in %s. Wait for the restore to finish, or run it again if it was interrupted."
                                .formatted(directory.resolve(name)));
            }
        }
    }
}
