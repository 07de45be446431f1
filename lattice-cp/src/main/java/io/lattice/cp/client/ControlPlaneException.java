package io.lattice.cp.client;

import java.io.IOException;

/// Thrown when no endpoint of the control plane gives a usable response. The message describes the
/// failure of each endpoint that was tried.
public final class ControlPlaneException extends IOException {
    private static final long serialVersionUID = 1L;

    ControlPlaneException(String message, Throwable cause) {
        super(message, cause);
    }
}
