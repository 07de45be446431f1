package io.lattice.statemachine.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.lattice.proto.store.Sweep;
import io.lattice.proto.store.SweepList;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.StorageException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The immutable list of unfinished sweeps. A sweep is a deletion, of a range or of a revoked
/// lease's keys, that covers more keys than one log entry should write. [SweepStep] writes the
/// sweeps in order, a limited number of keys at a time. For readers and watchers, however, all the
/// keys are deleted at the sweep's revision. This class determines which stored records are hidden
/// in that way.
///
/// A record belongs to the first sweep that covers it and is newer than it. If a key is put again
/// before its sweep reaches it, the put first writes the pending deletion. This early deletion has
/// a temporary sub-revision, [#EARLY_SUB] or higher, until the sweep reaches the key and assigns
/// the final one. Reads at older revisions therefore return the same results as if the sweep had
/// been written at once. [SweepKeys] lists the keys that remain.
public final class Sweeps {
    static final Sweeps NONE = new Sweeps(List.of(), 0);

    /// The first temporary sub-revision. It is above the sub-revisions of all regular changes.
    static final int EARLY_SUB = 1 << 30;

    private final List<Sweep> all;
    private final long stepped;

    /// The key range of each sweep, by its index in `all`, or null for the sweep of a lease.
    private final @Nullable KeyRange[] ranges;

    private Sweeps(List<Sweep> all, long stepped) {
        this.all = all;
        this.stepped = stepped;
        this.ranges = new KeyRange[all.size()];
        Arrays.setAll(ranges, i -> rangeOf(all.get(i)));
    }

    private static @Nullable KeyRange rangeOf(Sweep sweep) {
        return sweep.getUpper().isEmpty()
                ? null
                : KeyRange.between(sweep.getLower().toByteArray(), sweep.getUpper().toByteArray());
    }

    static Sweeps decode(byte[] stored) {
        try {
            SweepList list = SweepList.parseFrom(stored);
            return new Sweeps(list.getSweepsList(), list.getStepped());
        } catch (InvalidProtocolBufferException e) {
            throw new StorageException(
                    "the store is damaged: its record of unfinished deletions does not parse", e);
        }
    }

    byte[] encode() {
        return SweepList.newBuilder().addAllSweeps(all).setStepped(stepped).build().toByteArray();
    }

    /// Returns whether there are no unfinished sweeps.
    public boolean isEmpty() {
        return all.isEmpty();
    }

    /// Returns all unfinished sweeps in revision order.
    public List<Sweep> all() {
        return all;
    }

    /// Returns the index of the latest log entry that was preceded by a step, or that itself
    /// started or changed a sweep.
    public long stepped() {
        return stepped;
    }

    /// Returns whether the first version of Lattice would misread a store with these sweeps.
    boolean areUnknownToFirstFormat() {
        for (Sweep sweep : all) {
            if (!sweep.getUpper().isEmpty() || sweep.getEarly() > 0) {
                return true;
            }
        }
        return false;
    }

    Sweeps with(Sweep begun) {
        List<Sweep> more = new ArrayList<>(all);
        more.add(begun);
        return new Sweeps(List.copyOf(more), stepped);
    }

    /// Returns a copy in which the sweep at an index is replaced, or removed if `after` is null.
    Sweeps with(int place, @Nullable Sweep after) {
        List<Sweep> changed = new ArrayList<>(all);
        if (after == null) {
            changed.remove(place);
        } else {
            changed.set(place, after);
        }
        return new Sweeps(List.copyOf(changed), stepped);
    }

    /// Returns these sweeps without those of a keyspace.
    Sweeps without(int keyspace) {
        return concern(keyspace)
                ? new Sweeps(
                        all.stream().filter(sweep -> sweep.getKeyspace() != keyspace).toList(),
                        stepped)
                : this;
    }

    /// Returns a copy that allows no more steps before the given entry. Otherwise a process that
    /// restarts after applying part of the entry would run steps that other replicas do not run.
    Sweeps steppedBefore(long entry) {
        return new Sweeps(all, entry);
    }

    boolean concern(int keyspace) {
        for (Sweep sweep : all) {
            if (sweep.getKeyspace() == keyspace) {
                return true;
            }
        }
        return false;
    }

    boolean concernLeases(int keyspace) {
        for (Sweep sweep : all) {
            if (sweep.getKeyspace() == keyspace && sweep.getUpper().isEmpty()) {
                return true;
            }
        }
        return false;
    }

    /// Returns the number of keys that a keyspace's sweeps up to a revision have yet to process.
    long leftAt(int keyspace, long revision) {
        long left = 0;
        for (Sweep sweep : all) {
            if (sweep.getKeyspace() == keyspace && sweep.getRevision() <= revision) {
                left += sweep.getLeft();
            }
        }
        return left;
    }

    /// Returns the index of the sweep that hides a stored record, or -1 if the record is visible.
    ///
    /// @param record the record or its header
    /// @param revision the main revision of the read
    int hiding(byte[] key, byte[] record, long revision) {
        for (int i = 0; i < ranges.length; i++) {
            Sweep sweep = all.get(i);
            KeyRange range = ranges[i];
            if (sweep.getRevision() <= revision
                    && RecordCodec.modRevision(record) < sweep.getRevision()
                    && sweep.getKeyspace() == KeyCodec.keyspaceOf(key)
                    && (range != null
                            ? range.contains(key)
                            : sweep.getLease() == RecordCodec.lease(record))) {
                return i;
            }
        }
        return -1;
    }

    boolean hide(byte[] key, byte[] record, long revision) {
        return hiding(key, record, revision) >= 0;
    }

    /// Returns the part of a range that the range sweep at index `place` has not reached yet.
    /// Returns null if there is no such part, or if the sweep is newer than `revision`.
    @Nullable KeyRange leftWithin(int place, KeyRange range, long revision) {
        Sweep sweep = all.get(place);
        KeyRange swept = ranges[place];
        if (swept == null || sweep.getRevision() > revision) {
            return null;
        }
        byte[] lower = higher(range.lower(), next(sweep, swept.lower()));
        byte[] upper =
                Arrays.compareUnsigned(range.upper(), swept.upper()) < 0
                        ? range.upper()
                        : swept.upper();
        KeyRange left = KeyRange.between(lower, upper);
        return left.isEmpty() ? null : left;
    }

    /// Returns whether the range sweep at index `place` has yet to reach a key.
    boolean hasBefore(int place, byte[] key) {
        KeyRange swept = ranges[place];
        return swept != null
                && swept.contains(key)
                && Arrays.compareUnsigned(next(all.get(place), key), key) <= 0;
    }

    private static byte[] higher(byte[] one, byte[] other) {
        return Arrays.compareUnsigned(one, other) >= 0 ? one : other;
    }

    /// Returns the key at which a sweep resumes.
    ///
    /// @param first the key to return if the sweep has not processed any key yet
    static byte[] next(Sweep sweep, byte[] first) {
        ByteString last = sweep.getLast();
        if (last.isEmpty()) {
            return first;
        }
        byte[] next = new byte[last.size() + 1];
        last.copyTo(next, 0);
        return next;
    }

    /// Returns the revision up to which history may be removed when a keyspace (one tenant's keys)
    /// is compacted at `revision`. The result stays below the keyspace's first unfinished sweep.
    public long droppable(int keyspace, long revision) {
        for (Sweep sweep : all) {
            if (sweep.getKeyspace() == keyspace && sweep.getRevision() <= revision) {
                return sweep.getRevision() - 1;
            }
        }
        return revision;
    }
}
