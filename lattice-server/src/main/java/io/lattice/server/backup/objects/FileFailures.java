package io.lattice.server.backup.objects;

import com.google.common.base.Throwables;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.List;

/// Explains failures of file operations. Several of Java's exceptions name only the file.
public final class FileFailures {

    private FileFailures() {}

    /// Returns the cause of a failure, for a message that names the file itself.
    public static String reason(IOException failure) {
        return switch (failure) {
            case AccessDeniedException _ -> "Permission denied";
            case NoSuchFileException _ -> "No such file or directory";
            case FileAlreadyExistsException _ -> "File exists";
            case NotDirectoryException _ -> "Not a directory";
            case DirectoryNotEmptyException _ -> "Directory not empty";
            case FileSystemException e when e.getReason() != null -> e.getReason();
            default -> failure.getMessage() != null ? failure.getMessage() : failure.toString();
        };
    }

    /// Throws an exception that names an option and its path, if a failure is due to a full disk.
    public static void throwIfFull(Exception failure, String option, Path path) throws IOException {
        String text = String.valueOf(Throwables.getRootCause(failure).getMessage());
        for (String reason : List.of("No space left on device", "Disk quota exceeded")) {
            if (text.contains(reason)) {
                throw new IOException(
                        "%s: found %s, which ran full (%s); allowed a place with room for three times the stored data, plus 100 MB"
                                .formatted(option, path, reason),
                        failure);
            }
        }
    }
}
