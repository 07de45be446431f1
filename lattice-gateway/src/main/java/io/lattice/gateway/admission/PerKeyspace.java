package io.lattice.gateway.admission;

import com.google.common.collect.MapMaker;
import java.util.Map;
import java.util.function.Function;

/// Gives all callers the same object for a keyspace, for as long as one of them refers to it.
/// Tenants that have left therefore take no memory. Thread-safe.
///
/// @param <T> a type that has no state worth keeping once nothing refers to it
public final class PerKeyspace<T> {
    private final Map<Integer, T> known = new MapMaker().weakValues().makeMap();
    private final Function<Integer, T> create;

    /// Creates an empty table.
    ///
    /// @param create makes the object of a keyspace, and has no side effects
    public PerKeyspace(Function<Integer, T> create) {
        this.create = create;
    }

    /// Returns the object of a keyspace.
    public T of(int keyspace) {
        return known.computeIfAbsent(keyspace, create);
    }
}
