package io.lattice.cli.backup.undo;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Items that are read one by one, because they may not fit into memory together.
@FunctionalInterface
interface Sequence<T> extends AutoCloseable {
    /// Returns the next item, or null after the last one.
    @Nullable T next() throws IOException, InterruptedException;

    @Override
    default void close() {}
}
