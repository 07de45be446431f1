package io.lattice.cli.support;

import io.lattice.statemachine.storage.FileTrees;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/// A ZIP file that only its owner can read. It is deleted again unless it was finished. Not thread-safe.
final class BundleArchive implements Closeable {
    private final Path file;
    private final ZipOutputStream zip;
    private String entry = "";
    private boolean finished;

    /// Creates the file, which must not exist.
    BundleArchive(Path file) throws IOException {
        FileTrees.createPrivateFile(file);
        this.file = file;
        this.zip =
                new ZipOutputStream(
                        new BufferedOutputStream(
                                Files.newOutputStream(file, StandardOpenOption.WRITE)));
    }

    /// Returns the name of one of a node's files. The node has chosen its name, so it must not lead out of the archive.
    static String ofNode(String node, String name) {
        return "nodes/" + node.replaceAll("[^\\w.-]|^\\.", "_") + "/" + name;
    }

    /// Adds text to the entry that was written last, or begins another entry with it.
    void append(String name, String text) throws IOException {
        if (!name.equals(entry)) {
            entry = name;
            zip.putNextEntry(new ZipEntry(name));
        }
        zip.write(text.getBytes(StandardCharsets.UTF_8));
    }

    void finish() throws IOException {
        zip.close();
        finished = true;
    }

    @Override
    public void close() throws IOException {
        if (!finished) {
            try (var _ = zip) {
                Files.deleteIfExists(file);
            }
        }
    }
}
