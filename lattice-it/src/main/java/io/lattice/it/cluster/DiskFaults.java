package io.lattice.it.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// Makes the file operations of individual server processes fail or hang, and records them. A
/// preloaded C library intercepts the calls. This requires gcc and a server that calls libc, which
/// Go programs such as etcd do not. Thread-safe.
public final class DiskFaults {
    private static final String NAME = "disk_fault";

    private final Path library;

    /// Options for the nodes' JVM; may be empty.
    private final String javaOptions;

    private DiskFaults(Path library, String javaOptions) {
        this.library = library;
        this.javaOptions = javaOptions;
    }

    /// The behavior of an operation while a fault is active.
    public enum Mode {
        /// Reports an I/O error, every time.
        FAIL("fail"),
        /// Reports an I/O error once, and passes from then on, as Linux does it.
        FAIL_ONCE("fail-once"),
        /// Transfers only half of its bytes, once.
        SHORT("short"),
        /// Finds the disk full, as every later creation and write does. A write still
        /// stores half of its bytes. Each folder in the node's directory counts as a disk.
        FILL("fill"),
        /// A read reports an I/O error, and so does every later read of its first byte. Other bytes
        /// and other files stay readable.
        BAD_SECTOR("bad-sector"),
        /// Passes, and is only added to the journal.
        RECORD("record"),
        /// Doesn't return before the fault is healed.
        HANG("hang");

        private final String text;

        Mode(String text) {
            this.text = text;
        }
    }

    /// What a process does to a file or a folder.
    public enum Operation {
        CREATE,
        /// Opens a file or a folder without creating it.
        OPEN,
        /// Asks for the existence, the attributes or the real path of a file, or for its disk's space.
        STAT,
        /// Reads one entry of a folder.
        LIST,
        MMAP,
        WRITE,
        FSYNC,
        RENAME,
        LINK,
        UNLINK,
        /// Changes the size, or reserves space.
        TRUNCATE,
        READ,
        /// Matches every operation.
        ANY;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /// An operation that has met a fault or was recorded.
    ///
    /// @param file the destination, if the operation has two paths
    public record Access(Operation operation, Path file) {
        private static Access parse(String line) {
            int space = line.indexOf(' ');
            return new Access(
                    Operation.valueOf(line.substring(0, space).toUpperCase(Locale.ROOT)),
                    Path.of(line.substring(space + 1)));
        }
    }

    /// Compiles the library into `folder`.
    ///
    /// @throws IllegalStateException with gcc's output, if compilation fails
    public static DiskFaults create(Path folder) {
        return new DiskFaults(Preloaded.compile(NAME, folder), "");
    }

    /// Returns a copy whose nodes declare a hung disk lost after `limit`, instead of the default of
    /// one minute.
    public DiskFaults hungAfter(Duration limit) {
        return new DiskFaults(library, "-Dlattice.disk-hung-ms=" + limit.toMillis());
    }

    /// Returns the environment variables that the node's process needs.
    Map<String, String> environment(NodeSpec node) {
        return Map.of(
                "LD_PRELOAD",
                library.toString(),
                "LATTICE_IT_DISK_FAULT",
                control(node).toString(),
                "JAVA_TOOL_OPTIONS",
                javaOptions);
    }

    /// Injects a fault into subsequent syncs of the node's files that match `pattern`, replacing
    /// any earlier fault of the node.
    ///
    /// @param pattern a shell pattern for absolute paths, in which `*` matches slashes too
    public void inject(NodeSpec node, Mode mode, String pattern) {
        inject(node, mode, Operation.FSYNC, pattern);
    }

    /// Injects a fault into one operation on the node's files, and empties the node's journal.
    ///
    /// @param pattern a pattern for absolute paths, as `disk_fault.c` describes it
    public void inject(NodeSpec node, Mode mode, Operation operation, String pattern) {
        inject(node, mode, operation, 1, pattern);
    }

    /// Injects a fault that lets some matching operations pass first.
    ///
    /// @param occurrence the number of the first matching operation that meets the fault, from 1
    public void inject(
            NodeSpec node, Mode mode, Operation operation, int occurrence, String pattern) {
        Path next = control(node).resolveSibling("disk-fault.next");
        try {
            Files.createDirectories(node.directory());
            Files.writeString(journalFile(node), "");
            Files.writeString(control(node).resolveSibling("disk-fault.count"), "");
            Files.writeString(
                    next, "%s %s %d %s\n".formatted(mode.text, operation, occurrence, pattern));
            Files.move(next, control(node), StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Removes the node's disk fault.
    public void heal(NodeSpec node) {
        try {
            Files.deleteIfExists(control(node));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns the operations that the latest fault has met so far, in their order.
    public List<Access> journal(NodeSpec node) {
        try {
            String text = Files.readString(journalFile(node));
            // The node may be writing the last line.
            String whole = text.substring(0, text.lastIndexOf('\n') + 1);
            return whole.lines().map(Access::parse).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Path journalFile(NodeSpec node) {
        return node.directory().resolve("disk-fault.journal");
    }

    private static Path control(NodeSpec node) {
        return node.directory().resolve("disk-fault");
    }
}
