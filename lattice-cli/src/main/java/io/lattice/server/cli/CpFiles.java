package io.lattice.server.cli;

import io.lattice.cp.document.ManifestFiles;
import io.lattice.cp.document.Problem;
import io.lattice.raft.files.TextFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/// Reads manifest files (JSON descriptions of tenants and Raft groups) for the `lattice cp`
/// commands, and prints the problems found in them.
final class CpFiles {
    private CpFiles() {}

    /// Reads the files and combines them into one manifest.
    ///
    /// @throws IOException if a file cannot be read; the message says which and why
    static ManifestFiles read(List<Path> files) throws IOException {
        ManifestFiles manifest = new ManifestFiles();
        for (Path file : files) {
            try {
                manifest.add(file.toString(), TextFiles.read(file, StandardCharsets.UTF_8));
            } catch (NoSuchFileException e) {
                throw new IOException(file + ": no such file", e);
            } catch (CharacterCodingException e) {
                throw new IOException(file + ": the file is not valid UTF-8", e);
            } catch (IOException e) {
                throw new IOException(file + ": cannot read the file: " + e.getMessage(), e);
            }
        }
        return manifest;
    }

    /// Prints problems, and returns the exit code.
    static int report(List<Problem> problems, PrintWriter err) {
        problems.forEach(err::println);
        err.printf("lattice: the manifest has %d problem(s)%n", problems.size());
        return Main.MISUSED;
    }
}
