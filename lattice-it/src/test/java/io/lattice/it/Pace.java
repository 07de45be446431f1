package io.lattice.it;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// For clients that go on while a test waits for something else. Without a pause they would take the processors from what is waited for.
public final class Pace {
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

    private Pace() {}

    /// Between two requests.
    public static void keep() {
        LockSupport.parkNanos(PAUSE_NANOS);
    }
}
