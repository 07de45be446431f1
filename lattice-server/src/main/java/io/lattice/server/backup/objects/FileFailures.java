package io.lattice.server.backup.objects;

import com.google.common.base.Throwables;
import com.google.common.collect.Iterables;
import java.io.IOException;
import java.io.UncheckedIOException;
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
    /// The system's texts for a disk without room.
    private static final List<String> FULL =
            List.of("No space left on device", "Disk quota exceeded");

    /// The system's texts for a disk that fails.
    private static final List<String> FAILING =
            List.of("Input/output error", "Read-only file system");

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

    /// Returns a clause with the places that may have caused a failure, if its description blames a
    /// disk and names none of them. Java gives no file for a failed read, write or fsync.
    ///
    /// This method links no lambda, because it runs on the way to a fatal exit.
    public static String advice(String description, Path one, Path other) {
        if (description.contains(one.toString()) || description.contains(other.toString())) {
            return "";
        }
        for (String reason : Iterables.concat(FULL, FAILING)) {
            if (description.contains(reason)) {
                return "; check the disks of %s and %s".formatted(one, other);
            }
        }
        return "";
    }

    /// Throws an exception that names an option and its path, if a failure is due to a full disk,
    /// or to a failing disk that it does not name.
    public static void throwIfOfDisk(Exception failure, String option, Path path)
            throws IOException {
        Throwable checked = failure instanceof UncheckedIOException ? failure.getCause() : failure;
        if (checked != null && FAILING.contains(String.valueOf(checked.getMessage()))) {
            throw new IOException(
                    "%s: the disk of %s has failed (%s)"
                            .formatted(option, path, checked.getMessage()),
                    failure);
        }
        String text = String.valueOf(Throwables.getRootCause(failure).getMessage());
        for (String reason : FULL) {
            if (text.contains(reason)) {
                throw new IOException(
                        "%s: the disk of %s is full (%s). Free some space or choose another place: it needs room for three times the stored data, plus 100 MB."
                                .formatted(option, path, reason),
                        failure);
            }
        }
    }
}
