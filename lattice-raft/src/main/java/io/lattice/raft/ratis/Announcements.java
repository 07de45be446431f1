package io.lattice.raft.ratis;

import io.lattice.statemachine.apply.LogPosition;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;

/// Remembers which entries the leader has announced to its followers. A follower may commit those before the leader does
/// ([AnnouncedCommit]), so every read index has to cover them. Thread-safe.
public final class Announcements {
    private volatile BooleanSupplier allowed = () -> false;
    private volatile OfTerm latest = new OfTerm(0, Map.of());

    private record OfTerm(long term, Map<String, Long> indexes) {}

    /// Sets the test of whether the leader may announce entries.
    public void allowIf(BooleanSupplier test) {
        allowed = test;
    }

    /// Records an announcement before it is sent. Returns false if it must not be sent, or says nothing new.
    synchronized boolean add(String follower, LogPosition stored) {
        Map<String, Long> earlier = of(stored.term());
        if (stored.term() < latest.term
                || stored.index() <= earlier.getOrDefault(follower, -1L)
                || !allowed.getAsBoolean()) {
            return false;
        }
        Map<String, Long> indexes = new HashMap<>(earlier);
        indexes.put(follower, stored.index());
        latest = new OfTerm(stored.term(), indexes);
        return true;
    }

    /// Returns the last index that each follower was announced in a term. The map never changes.
    Map<String, Long> of(long term) {
        OfTerm known = latest;
        return known.term == term ? known.indexes : Map.of();
    }
}
