package io.lattice.statemachine.backup;

import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.bbolt.BoltFile;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.storage.KeyCodec;
import java.io.IOException;
import java.security.MessageDigest;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Set;

/// Counts the live keys in an etcd snapshot without holding the keys in memory. It adds one for
/// each creation and subtracts one for each deletion. In the part of the history that is fully
/// compacted, each remaining key has exactly one record.
///
/// That does not work for a compaction that was in progress when the snapshot was taken, because
/// only some of its records are gone. Up to that compaction's revision, live keys are therefore
/// tracked in a set of digests. If the set outgrows its share of the heap, the keys are partitioned
/// by digest, and the history is read again for each further partition.
final class LivingKeys {
    /// The limit on digests in memory. Each takes about 80 bytes, and they may use a quarter of the
    /// heap.
    static final int HELD_MAX = (int) Math.min(1 << 28, Runtime.getRuntime().maxMemory() / 4 / 80);

    private final SnapshotFile.Meta meta;
    private final int heldMax;
    private final Set<Digest> held = new HashSet<>();
    private final ArrayDeque<Part> left = new ArrayDeque<>();
    private Part part = new Part(0, 0);
    private long revision;
    private long settled;

    /// The first 128 bits of a key's SHA-256. In practice they identify the key as reliably as the
    /// key itself.
    private record Digest(long one, long other) {
        static Digest of(byte[] key) {
            MessageDigest sha256 = SnapshotFile.sha256();
            byte[] digest = sha256.digest(key);
            return new Digest(KeyCodec.getLong(digest, 0), KeyCodec.getLong(digest, Long.BYTES));
        }
    }

    /// A partition of the keys: those whose digest has the given value in the masked bits.
    private record Part(long mask, long value) {
        boolean has(Digest digest) {
            return (digest.one & mask) == value;
        }

        /// Returns one half of this partition.
        Part half(boolean second) {
            long bit = mask + 1;
            return new Part(mask | bit, second ? value | bit : value);
        }
    }

    /// Creates a counter for one snapshot.
    ///
    /// @param heldMax the maximum number of key digests to hold in memory
    LivingKeys(SnapshotFile.Meta meta, int heldMax) {
        this.meta = meta;
        this.heldMax = heldMax;
    }

    /// Adds one record of the history. Records must be added in revision order.
    void add(byte[] key, byte[] value) throws IOException {
        revision = EtcdSchema.revision(key).main();
        if (value.length == 0) {
            return;
        }
        boolean deletion = EtcdSchema.isDeletion(key);
        if (isUnsettled(revision)) {
            hold(EtcdSchema.record(key, value), deletion);
        } else if (revision <= meta.finished()) {
            settled += deletion ? 0 : 1;
        } else if (deletion) {
            settled--;
        } else if (EtcdSchema.record(key, value).getVersion() == 1) {
            settled++;
        }
    }

    private boolean isUnsettled(long main) {
        return meta.scheduled() > meta.finished() && main <= meta.scheduled();
    }

    private void hold(KeyValue record, boolean deletion) {
        Digest digest = Digest.of(record.getKey().toByteArray());
        if (!part.has(digest)) {
            return;
        }
        if (deletion) {
            held.remove(digest);
            return;
        }
        held.add(digest);
        while (held.size() > heldMax) {
            left.push(part.half(true));
            part = part.half(false);
            held.removeIf(it -> !part.has(it));
        }
    }

    /// Returns the latest revision that was added.
    long revision() {
        return revision;
    }

    /// Returns the number of live keys. Call this after all records have been added.
    ///
    /// @param database the database from which to read the history again if necessary
    long count(BoltFile database) throws IOException {
        long count = settled + held.size();
        while (!left.isEmpty()) {
            part = left.pop();
            held.clear();
            database.read(
                    EtcdSchema.KEY,
                    (key, value) -> {
                        Revision at = EtcdSchema.revision(key);
                        if (value.length > 0 && isUnsettled(at.main())) {
                            hold(EtcdSchema.record(key, value), EtcdSchema.isDeletion(key));
                        }
                    });
            count += held.size();
        }
        return count;
    }
}
