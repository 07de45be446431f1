package io.lattice.statemachine.mvcc;

/// A `current` key with one of its records, as a scan has found it. See [RecordCodec].
public final class KeyRecord {
    private final byte[] key;
    private final byte[] record;

    public KeyRecord(byte[] key, byte[] record) {
        this.key = key;
        this.record = record;
    }

    public byte[] key() {
        return key;
    }

    public byte[] record() {
        return record;
    }
}
