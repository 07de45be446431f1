package io.lattice.server.etcdflags;

import java.nio.file.Files;
import java.nio.file.Path;

/// The folder that etcd calls the data directory.
final class DataFolder {
    /// What an etcd has in its own.
    private static final String OF_ETCD = "member/snap";

    private DataFolder() {}

    /// Which it is.
    ///
    /// @throws OptionException if it is a real etcd's; nothing in it has been touched
    static Path of(GivenOptions options, Path workingDirectory) throws OptionException {
        String name =
                options.has("data-dir") ? options.text("data-dir") : options.text("name") + ".etcd";
        Path folder = workingDirectory.resolve(name).normalize();
        if (Files.exists(folder.resolve(OF_ETCD))) {
            throw OptionException.of(
                    """
                    --data-dir: found the data of an etcd in %1$s; allowed data of Lattice, or none. It was not touched.
                    To move the data to Lattice, run etcd on it again, stop all writers, and restore a snapshot into a new directory:
                        etcdctl snapshot save FILE && lattice snapshot restore FILE --data-dir NEW
                    Only if etcd was stopped cleanly, with SIGTERM and after its last write, does its database have every write. It can then take the snapshot's place:
                        lattice snapshot restore %1$s/%2$s/db --skip-hash-check --data-dir NEW
                    An etcd that was killed or crashed has its newest writes only in its log.
                    Restore the same file on all members, and keep %1$s until the new cluster serves the data.\
                    """
                            .formatted(folder, OF_ETCD));
        }
        return folder;
    }

    /// Where the store lies in it.
    static Path store(Path folder) {
        return folder.resolve("data");
    }
}
