package io.lattice.cli.console;

import java.io.IOException;
import java.net.HttpURLConnection;
import org.jspecify.annotations.Nullable;

/// Thrown when the console refuses a call of its page without asking the cluster.
final class CallRefusedException extends IOException {
    private static final long serialVersionUID = 1L;

    private final int status;

    CallRefusedException(int status, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.status = status;
    }

    /// Returns the refusal of a request that is wrong.
    static CallRefusedException bad(String message, @Nullable Throwable cause) {
        return new CallRefusedException(HttpURLConnection.HTTP_BAD_REQUEST, message, cause);
    }

    /// Returns the HTTP status.
    int status() {
        return status;
    }
}
