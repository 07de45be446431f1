package io.lattice.server.backup.objects;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;

/// Explains failures of file operations. Several of Java's exceptions name only the file.
public final class FileFailures {

    private FileFailures() {}

    /// Returns the cause of a failure, for a message that names the file itself.
    public static String reason(IOException failure) {
        return switch (failure) {
            case AccessDeniedException _ -> "Permission denied";
            case NoSuchFileException _ -> "No such file or directory";
            case FileSystemException e when e.getReason() != null -> e.getReason();
            default -> failure.getMessage() != null ? failure.getMessage() : failure.toString();
        };
    }
}
