package org.apache.ratis.server.impl;

import java.util.Map;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.util.MemoizedSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/// Replaces Ratis' class of the same name, which keeps each entry that a follower appends on the
/// heap until the entry is applied. A follower that receives entries faster than it applies them
/// would run out of memory.
///
/// Lattice stores nothing in a follower's transaction context, so this class keeps no contexts. The
/// context is rebuilt from the log when the entry is applied. Thread-safe.
@NullMarked
class TransactionManager {
    TransactionManager(Object name) {}

    Map<TermIndex, MemoizedSupplier<TransactionContext>> getMap() {
        return Map.of();
    }

    @Nullable TransactionContext get(TermIndex entry) {
        return null;
    }

    TransactionContext computeIfAbsent(
            TermIndex entry, MemoizedSupplier<TransactionContext> context) {
        return context.get();
    }

    void remove(TermIndex entry) {
        // Nothing is kept.
    }
}
