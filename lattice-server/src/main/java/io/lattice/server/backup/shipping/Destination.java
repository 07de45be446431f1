package io.lattice.server.backup.shipping;

import io.lattice.server.backup.objects.ObjectStore;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// The object store of a node. It is opened at its first use, and again after that has failed.
/// It is never closed, because a call to it may hang when the process ends. Thread-safe.
final class Destination {

    /// Opens the object store.
    interface Opener {
        ObjectStore open() throws IOException;
    }

    private final Opener opener;
    private @Nullable ObjectStore store;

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
}
