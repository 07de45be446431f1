package io.lattice.statemachine.storage;

import java.io.IOException;
import java.nio.file.Path;

/// Words the refusal of a file in a node's directories whose content is not what the node wrote.
public final class DamagedFile {
    /// What an operator does about any such file.
    public static final String PROCEDURE = "See \"A damaged file\" in docs/troubleshooting.md";

    /// Signals that a file can be read, but does not hold what was written.
    public static final class RefusedException extends IOException {
        private static final long serialVersionUID = 1L;

        private RefusedException(String message) {
            super(message);
        }
    }

    private DamagedFile() {}

    /// Returns the exception for a file that does not match its checksum.
    public static IOException mismatch(Path file) {
        return refusal(file, "it does not match its checksum");
    }

    /// Returns an exception that names the file, the finding and the procedure.
    public static IOException refusal(Path file, String finding) {
        return new RefusedException("%s is damaged: %s. %s".formatted(file, finding, PROCEDURE));
    }
}
