package io.lattice.it.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Map;

/// Injects failing or hanging disk syncs into individual server processes. A small preloaded C
/// library intercepts `fsync`, `fdatasync` and `sync_file_range`. This requires gcc and a server
/// that calls libc, which Go programs such as etcd do not. Thread-safe.
public final class DiskFaults {
    private static final String NAME = "disk_fault";

    private final Path library;

    /// Options for the nodes' JVM; may be empty.
    private final String javaOptions;

    private DiskFaults(Path library, String javaOptions) {
        this.library = library;
        this.javaOptions = javaOptions;
    }

    /// The behavior of a disk sync while a fault is active.
    public enum Mode {
        /// Reports an I/O error, every time.
        FAIL("fail"),
        /// Reports an I/O error once, and passes from then on, as Linux does it.
        FAIL_ONCE("fail-once"),
        /// Doesn't return before the fault is healed.
        HANG("hang");

        private final String text;

        Mode(String text) {
            this.text = text;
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
        Path next = control(node).resolveSibling("disk-fault.next");
        try {
            Files.createDirectories(node.directory());
            Files.writeString(next, mode.text + " " + pattern + "\n");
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

    private static Path control(NodeSpec node) {
        return node.directory().resolve("disk-fault");
    }
}
