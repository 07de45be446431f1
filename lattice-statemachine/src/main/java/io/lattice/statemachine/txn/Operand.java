package io.lattice.statemachine.txn;

import com.google.protobuf.ByteString;
import io.lattice.proto.etcdserverpb.Compare;
import io.lattice.proto.etcdserverpb.Compare.CompareTarget;
import io.lattice.statemachine.mvcc.RecordCodec;
import org.jspecify.annotations.Nullable;

/// One side of a transaction's compare: either a key's value, or a number (version, create
/// revision, mod revision or lease id), depending on the compare's target.
record Operand(long number, ByteString value) implements Comparable<Operand> {
    private static final Operand ZERO = of(0);

    /// Returns the operand that a compare carries.
    static Operand given(Compare compare) {
        return switch (compare.getTarget()) {
            case VALUE -> new Operand(0, compare.getValue());
            case VERSION -> of(compare.getVersion());
            case CREATE -> of(compare.getCreateRevision());
            case MOD -> of(compare.getModRevision());
            case LEASE -> of(compare.getLease());
            case UNRECOGNIZED -> ZERO;
        };
    }

    /// Returns the operand that a record has for a target. A missing record counts as zero.
    static Operand stored(CompareTarget target, byte @Nullable [] record) {
        if (record == null) {
            return ZERO;
        }
        return switch (target) {
            case VALUE -> new Operand(0, RecordCodec.value(record));
            case VERSION -> of(RecordCodec.version(record));
            case CREATE -> of(RecordCodec.createRevision(record));
            case MOD -> of(RecordCodec.modRevision(record));
            case LEASE -> of(RecordCodec.lease(record));
            case UNRECOGNIZED -> ZERO;
        };
    }

    private static Operand of(long number) {
        return new Operand(number, ByteString.EMPTY);
    }

    @Override
    public int compareTo(Operand other) {
        int order = Long.compare(number, other.number);
        return order != 0 || (value.isEmpty() && other.value.isEmpty())
                ? order
                : ByteString.unsignedLexicographicalComparator().compare(value, other.value);
    }
}
