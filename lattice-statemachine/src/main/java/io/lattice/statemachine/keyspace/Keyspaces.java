package io.lattice.statemachine.keyspace;

import io.lattice.statemachine.auth.AuthState;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.BiConsumer;

/// An immutable map from keyspace id to [Keyspace] (one tenant's revisions, alarms, users and
/// roles), as of one applied log entry. It is a sorted array, because it is copied for every log
/// entry and searched for every read.
public final class Keyspaces {
    /// The state before anything has been written.
    public static final Keyspaces NONE = new Keyspaces(new Keyspace[0]);

    private final Keyspace[] sortedById;

    private Keyspaces(Keyspace[] sortedById) {
        this.sortedById = sortedById;
    }

    /// Returns the keyspace with the given id, or an empty one if it has never been written to.
    public Keyspace get(int id) {
        int at = find(id);
        return at >= 0 ? sortedById[at] : Keyspace.empty(id);
    }

    /// Returns a copy in which the given keyspace is added or replaced.
    public Keyspaces with(Keyspace keyspace) {
        int at = find(keyspace.id());
        if (at >= 0) {
            Keyspace[] copy = sortedById.clone();
            copy[at] = keyspace;
            return new Keyspaces(copy);
        }
        int insertAt = -at - 1;
        Keyspace[] copy = Arrays.copyOf(sortedById, sortedById.length + 1);
        System.arraycopy(sortedById, insertAt, copy, insertAt + 1, sortedById.length - insertAt);
        copy[insertAt] = keyspace;
        return new Keyspaces(copy);
    }

    /// Returns the keyspaces that have been written to, ordered by id.
    public Iterable<Keyspace> all() {
        return Arrays.asList(sortedById);
    }

    /// Passes the earlier and the present state of each keyspace that was added or replaced since
    /// an earlier version of this map.
    public void forEachChanged(Keyspaces earlier, BiConsumer<Keyspace, Keyspace> changed) {
        boolean aligned = earlier.sortedById.length == sortedById.length;
        for (int i = 0; i < sortedById.length; i++) {
            Keyspace now = sortedById[i];
            Keyspace old = aligned ? earlier.sortedById[i] : earlier.get(now.id());
            if (!Objects.equals(old, now)) {
                changed.accept(old, now);
            }
        }
    }

    /// Returns whether a user or role was ever created in any keyspace.
    public boolean haveUsers() {
        for (Keyspace keyspace : sortedById) {
            if (keyspace.auth() != AuthState.EMPTY) {
                return true;
            }
        }
        return false;
    }

    private int find(int id) {
        int low = 0;
        int high = sortedById.length - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int order = Integer.compareUnsigned(sortedById[middle].id(), id);
            if (order == 0) {
                return middle;
            }
            if (order < 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return -low - 1;
    }
}
