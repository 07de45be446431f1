package io.lattice.cli.backup.undo;

import com.google.protobuf.ByteString;
import io.lattice.proto.mvccpb.KeyValue;
import org.jspecify.annotations.Nullable;

/// One key of a plan or of a result. Only a write has a value, a lease and a guard.
///
/// @param lease the lease to attach the key to, or 0
/// @param guard the `mod_revision` that the key must still have; 0 if it must still be absent
record KeyStep(Verdict verdict, ByteString key, ByteString value, long lease, long guard) {
    /// Returns the write that gives a key its wanted state. Null stands for an absent key.
    static KeyStep write(ByteString key, @Nullable KeyValue wanted, @Nullable KeyValue live) {
        long guard = live == null ? 0 : live.getModRevision();
        if (wanted == null) {
            return new KeyStep(Verdict.DELETE, key, ByteString.EMPTY, 0, guard);
        }
        Verdict verdict = live == null ? Verdict.RESTORE : Verdict.REVERT;
        return new KeyStep(verdict, key, wanted.getValue(), wanted.getLease(), guard);
    }

    /// Returns a step that only notes a key.
    KeyStep as(Verdict other) {
        return new KeyStep(other, key, ByteString.EMPTY, 0, 0);
    }

    /// Returns whether a key has the state that this write would give it.
    boolean isReachedBy(@Nullable KeyValue live) {
        return verdict == Verdict.DELETE
                ? live == null
                : live != null && live.getLease() == lease && live.getValue().equals(value);
    }
}
