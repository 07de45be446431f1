package io.lattice.cli.backup.undo;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.BitSet;
import java.util.stream.LongStream;

/// Some keys that have been deleted, and which of them a later revision deleted again. It keeps
/// only a fingerprint of 8 bytes for each key, because a revision can delete millions.
final class DeletedKeys {
    private final long[] fingerprints;
    private final BitSet again = new BitSet();

    /// Takes the [#fingerprint]s of the deleted keys.
    DeletedKeys(LongStream fingerprints) {
        this.fingerprints = fingerprints.sorted().toArray();
    }

    static long fingerprint(ByteString key) {
        return Hashing.sipHash24().hashBytes(key.asReadOnlyByteBuffer()).asLong();
    }

    boolean isEmpty() {
        return fingerprints.length == 0;
    }

    /// Notes a later deletion, of any key.
    void noteLaterDeletion(ByteString key) {
        int index = indexOf(key);
        if (index >= 0) {
            again.set(index);
        }
    }

    boolean wasDeletedAgain(ByteString key) {
        int index = indexOf(key);
        return index >= 0 && again.get(index);
    }

    private int indexOf(ByteString key) {
        return Arrays.binarySearch(fingerprints, fingerprint(key));
    }
}
