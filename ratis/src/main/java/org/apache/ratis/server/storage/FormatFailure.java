package org.apache.ratis.server.storage;

import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;

/// Keeps the reason why a new log's directory could not be made. Ratis 3.3.0 logs it as a warning,
/// tries its other volumes, and fails without a cause. Lattice has only one volume.
@NullMarked
final class FormatFailure {
    private FormatFailure() {}

    /// Ratis calls this hook (`patches.txt`) instead of logging the warning.
    @SuppressWarnings("DoNotCallSuggester") // It is called so that it throws.
    static void raise(Logger unused, String message, Throwable cause) throws IOException {
        throw new IOException(message, cause);
    }
}
