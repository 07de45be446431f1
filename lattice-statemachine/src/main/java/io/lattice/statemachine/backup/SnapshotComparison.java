package io.lattice.statemachine.backup;

import com.google.protobuf.ByteString;
import io.lattice.proto.history.KeyChange;
import io.lattice.proto.store.HashComparison;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.PortableChanges;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.KeyspaceHash;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;

/// Compares etcd's snapshot with a copy of its history, by record or by hash. The snapshot may be compacted
/// further than the copy. The memory does not depend on their size. One thread uses an instance once.
public final class SnapshotComparison {
    private static final int WINDOW_RECORDS = 20_000;

    private final ReadView copy;
    private final int keyspace;
    private final long compacted;
    private final KeySink ended;

    /// The snapshot's records after [#compared] that are still to be found in the copy.
    private final Map<Revision, Expected> window = new HashMap<>();

    private Revision compared = new Revision(0, 0);
    private boolean equal = true;

    /// Receives keys.
    @FunctionalInterface
    public interface KeySink {
        void accept(ByteString key) throws IOException;
    }

    /// A record of the snapshot.
    ///
    /// @param mayBeGarbage whether a compaction may have yet to remove it
    private record Expected(long checksum, boolean mayBeGarbage) {}

    private SnapshotComparison(ReadView copy, int keyspace, long compacted, KeySink ended) {
        this.copy = copy;
        this.keyspace = keyspace;
        this.compacted = compacted;
        this.ended = ended;
    }

    /// Returns whether both have the same changes up to the copy's last one, apart from what is compacted.
    ///
    /// @param ended receives the copy's live keys whose records the snapshot's compaction has removed
    public static boolean matches(
            SnapshotExport snapshot,
            ReadView copy,
            int keyspace,
            BooleanSupplier stopped,
            KeySink ended)
            throws IOException {
        Residence residence = copy.keyspaces().get(keyspace).residence();
        Revision last = new Revision(residence.getChangeRevision(), residence.getChangeSub());
        boolean settled = snapshot.isSettled();
        SnapshotComparison comparison =
                new SnapshotComparison(copy, keyspace, snapshot.compactRevision(), ended);
        var _ =
                snapshot.changes(record -> {
                    if (stopped.getAsBoolean()) {
                        throw new InterruptedIOException("the comparison was stopped");
                    }
                    if (PortableChanges.revision(record.getChange()).compareTo(last) <= 0) {
                        comparison.expect(record.getChange(), settled);
                    }
                });
        comparison.compareUpTo(last);
        return comparison.equal && !snapshot.wasBumpedAfter(last.main());
    }

    /// Returns the HashKV of both at a revision, as if the copy were compacted like the snapshot.
    public static HashComparison.Builder hashes(
            SnapshotExport snapshot,
            ReadView copy,
            int keyspace,
            long revision,
            BooleanSupplier stopped)
            throws IOException {
        long compacted = snapshot.compactRevision();
        boolean settled = snapshot.isSettled();
        if (copy.compactRevision(keyspace) > Math.max(Revision.EMPTY, compacted)) {
            throw new IOException(
                    "the hashes cannot be compared, because etcd is compacted only up to revision %d, but Lattice's copy up to revision %d"
                            .formatted(compacted, copy.compactRevision(keyspace)));
        }
        KeyspaceHash theirs = KeyspaceHash.ofOriginal(copy, keyspace, revision, compacted, stopped);
        var _ =
                snapshot.changes(record -> {
                    if (record.getChange().getRevision() <= revision) {
                        theirs.addOriginal(record.getChange(), settled);
                    }
                });
        return HashComparison.newBuilder()
                .setRevision(revision)
                .setOwnHash(KeyspaceHash.of(copy, keyspace, revision, compacted, stopped))
                .setSourceHash(theirs.value());
    }

    private void expect(KeyChange change, boolean settled) throws IOException {
        Revision at = PortableChanges.revision(change);
        boolean mayBeGarbage = at.main() <= compacted && (change.getDeleted() || !settled);
        window.put(at, new Expected(checksum(change), mayBeGarbage));
        if (window.size() == WINDOW_RECORDS) {
            compareUpTo(at);
        }
    }

    private void compareUpTo(Revision end) throws IOException {
        try {
            copy.passChanges(
                    keyspace,
                    compared.main(),
                    end.main(),
                    (at, key, record) -> {
                        if (at.compareTo(compared) > 0 && at.compareTo(end) <= 0) {
                            compare(at, key, PortableChanges.of(at, key, record).build());
                        }
                        return at.compareTo(end) < 0;
                    });
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        equal &= window.values().stream().allMatch(Expected::mayBeGarbage);
        window.clear();
        compared = end;
    }

    private void compare(Revision at, byte[] key, KeyChange own) {
        if (own.getDeleted() && at.main() <= compacted) {
            return;
        }
        Expected theirs = window.remove(at);
        if (theirs != null || at.main() > compacted) {
            equal &= theirs != null && theirs.checksum() == checksum(own);
            // A record that has outlived the compaction cannot have been superseded before it.
            if (theirs != null && at.main() <= compacted && !theirs.mayBeGarbage()) {
                equal &= copy.keyspace(keyspace).isLive(at, key, compacted);
            }
        } else if (copy.keyspace(keyspace).isLive(at, key, copy.revision(keyspace))) {
            try {
                ended.accept(own.getKey());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private static long checksum(KeyChange change) {
        CRC32C crc = new CRC32C();
        crc.update(change.toByteArray());
        return crc.getValue();
    }
}
