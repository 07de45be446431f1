package io.lattice.server.backup.shipping;

import io.lattice.server.backup.objects.ObjectStore;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// The object store of a node. It is opened at its first use, and again after that has failed.
/// Thread-safe.
final class Destination implements AutoCloseable {

    /// Opens the object store.
    interface Opener {
        ObjectStore open() throws IOException;
    }

    private final Opener opener;
    private @Nullable ObjectStore store;
    private volatile boolean closed;

    Destination(Opener opener) {
        this.opener = opener;
    }

    /// Returns the open store. This may block.
    synchronized ObjectStore store() throws IOException {
        if (store == null) {
            store = opener.open();
        }
        return store;
    }

    boolean isClosed() {
        return closed;
    }

    /// Tells the threads to give up. The store stays open, because a call to it may hang and the
    /// process is about to end.
    @Override
    public void close() {
        closed = true;
    }
}
