package io.lattice.server.backup.objects;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Thrown when an object is missing, damaged or cannot be decrypted. Unlike with other failures of
/// a store, trying again does not help, and other objects may be readable.
public class BadObjectException extends IOException {

    private static final long serialVersionUID = 1L;

    /// Creates the exception.
    ///
    /// @param problem continues a sentence that begins with the path, such as "is missing"
    public BadObjectException(String path, String problem, @Nullable Throwable cause) {
        super(path + " " + problem, cause);
    }

    /// Creates the exception without a cause.
    public BadObjectException(String path, String problem) {
        this(path, problem, null);
    }
}
