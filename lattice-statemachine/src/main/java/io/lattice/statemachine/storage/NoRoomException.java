package io.lattice.statemachine.storage;

import java.io.IOException;

/// Signals that optional work was not begun, because it could not reserve its [DiskRoom].
public final class NoRoomException extends IOException {
    private static final long serialVersionUID = 1L;

    NoRoomException(String message) {
        super(message);
    }
}
