package io.lattice.server.backup.objects;

import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Decides who can use what is created below the root of a [FolderStore]. Only the owner can,
/// unless the root is shared: it has the set-group-ID bit, or its group may write to it. That group
/// then has the same access everywhere below, whatever the umask.
///
/// @param groupBits the part of the root's mode that is passed on
record FolderAccess(Path root, int groupId, int groupBits) {

    private static final String MODE = "unix:mode";
    private static final String GROUP = "unix:gid";
    private static final int SET_GROUP_ID = 02000;
    private static final int GROUP_ALL = 070;
    private static final int GROUP_READ = 040;
    private static final int GROUP_WRITE = 020;

    /// Reads the access to a root, which it creates if need be.
    static FolderAccess of(Path root) throws IOException {
        FileTrees.createPrivateDirectory(root);
        int mode = (int) Files.getAttribute(root, MODE);
        boolean shared = (mode & (SET_GROUP_ID | GROUP_WRITE)) != 0;
        return new FolderAccess(
                root, (int) Files.getAttribute(root, GROUP), shared ? mode & GROUP_ALL : 0);
    }

    /// Creates a folder below the root, and its missing parents.
    void createFolder(Path folder) throws IOException {
        if (!folder.equals(root) && !Files.isDirectory(folder)) {
            createFolder(folder.resolveSibling(""));
            FileTrees.createPrivateDirectory(folder);
            grant(folder, groupBits);
        }
    }

    /// Lets the group read a file.
    void share(Path file) throws IOException {
        grant(file, groupBits & GROUP_READ);
    }

    private void grant(Path path, int bits) throws IOException {
        int mode = (int) Files.getAttribute(path, MODE);
        if ((mode & bits) != bits && (int) Files.getAttribute(path, GROUP) == groupId) {
            Files.setAttribute(path, MODE, mode | bits);
        }
    }
}
