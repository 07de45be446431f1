package io.lattice.server.recovery;

import com.google.common.collect.Iterables;
import com.google.common.hash.Hashing;
import com.google.protobuf.Message;
import io.lattice.proto.history.KeyChange;
import io.lattice.proto.history.TimeMark;
import io.lattice.proto.recovery.Fingerprint;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.PortableChanges;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.TimeMarks;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/// Collects fingerprints of one tenant's revisions, from a store or from a backup. Two histories that have made the same
/// changes under the same revision in the same second count as equal up to there. Not thread-safe.
public final class Fingerprints {
    /// These bound the work of one survey of a group. Its tenants share them.
    private static final int REVISIONS_MAX = 20_000;

    private static final long BYTES_MAX = 256L << 20;

    private static final int ENDS_MAX = 32;
    private static final int REVISIONS_PER_END = 1_000;
    private static final int CHANGES_PER_REVISION = 16;

    private final Map<Long, Fingerprint> found = new HashMap<>();
    private long bytes;

    /// Reads the fingerprints of some revisions, and of as many before each as the bounds allow.
    ///
    /// @param tenants the number of tenants that share the bounds
    public static Map<Long, Fingerprint> read(
            ReadView view, int keyspace, Collection<Long> ends, int tenants) {
        Fingerprints read = new Fingerprints();
        int depth = Math.clamp(REVISIONS_MAX / tenants, 1, REVISIONS_PER_END);
        try (TimeMarks marks = new TimeMarks(view.stored(), keyspace)) {
            for (int back = 0; back < depth && read.bytes < BYTES_MAX / tenants; back++) {
                for (long end : Iterables.limit(ends, ENDS_MAX)) {
                    read.add(view, marks, keyspace, end - back);
                }
            }
        }
        return read.found;
    }

    private void add(ReadView view, TimeMarks marks, int keyspace, long revision) {
        long compacted = view.compactRevision(keyspace);
        if (revision <= Revision.EMPTY
                || revision < compacted
                || revision > view.revision(keyspace)
                || found.containsKey(revision)) {
            return;
        }
        TimeMark mark = marks.of(revision);
        long second = mark == null ? 0 : mark.getSecond();
        found.put(revision, Fingerprint.newBuilder().setSecond(second).build());
        // A compaction removes some changes of its own revision, and each replica does that at
        // another time.
        if (revision > compacted) {
            view.passChanges(
                    keyspace,
                    revision,
                    revision,
                    (at, key, record) -> {
                        add(PortableChanges.of(at, key, record).build(), second);
                        return at.sub() + 1 < CHANGES_PER_REVISION;
                    });
        }
    }

    /// Adds a change. Each must be added once.
    ///
    /// @param second when it was made, or 0 if that is not known
    public void add(KeyChange change, long second) {
        if (change.getSub() < CHANGES_PER_REVISION) {
            bytes += change.getSerializedSize();
            long earlier =
                    found.getOrDefault(change.getRevision(), Fingerprint.getDefaultInstance())
                            .getChanges();
            found.put(
                    change.getRevision(),
                    Fingerprint.newBuilder()
                            .setSecond(second)
                            .setChanges(earlier + hash(change.toBuilder().clearLeaseTtl().build()))
                            .build());
        }
    }

    /// Returns the fingerprints by revision.
    public Map<Long, Fingerprint> found() {
        return found;
    }

    /// Returns the hash of a message that has no maps.
    public static long hash(Message message) {
        return Hashing.sha256().hashBytes(message.toByteArray()).asLong();
    }
}
