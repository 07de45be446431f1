package io.lattice.statemachine.mvcc;

import io.lattice.proto.history.KeyChange;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.keyspace.Revision;

/// Converts between stored records and [KeyChange], the form in which backups and imports carry a
/// change.
public final class PortableChanges {

    private PortableChanges() {}

    /// Returns the revision of a change.
    public static Revision revision(KeyChange change) {
        return new Revision(change.getRevision(), change.getSub());
    }

    /// Returns a stored change, without the TTL of its lease. No bytes are copied.
    public static KeyChange.Builder of(Revision at, byte[] key, byte[] record) {
        KeyChange.Builder change =
                KeyChange.newBuilder()
                        .setRevision(at.main())
                        .setSub(at.sub())
                        .setKey(RecordCodec.userKey(key));
        return RecordCodec.isTombstone(record)
                ? change.setDeleted(true)
                : change.setValue(RecordCodec.value(record))
                        .setCreateRevision(RecordCodec.createRevision(record))
                        .setVersion(RecordCodec.version(record))
                        .setLease(RecordCodec.lease(record));
    }

    /// Returns the change that a record or an event of etcd describes.
    public static KeyChange of(Revision at, KeyValue record, boolean deleted) {
        KeyChange.Builder change =
                KeyChange.newBuilder()
                        .setRevision(at.main())
                        .setSub(at.sub())
                        .setKey(record.getKey());
        return deleted
                ? change.setDeleted(true).build()
                : change.setValue(record.getValue())
                        .setCreateRevision(record.getCreateRevision())
                        .setVersion(record.getVersion())
                        .setLease(record.getLease())
                        .build();
    }

    /// Returns whether a store can hold the change.
    public static boolean isValid(KeyChange change) {
        return change.getRevision() > Revision.EMPTY
                && change.getRevision() <= Revision.RESTORED_MAX
                && change.getSub() >= 0
                && change.getSub() < Sweeps.EARLY_SUB
                && !change.getKey().isEmpty()
                && (change.getDeleted()
                        ? change.getLease() == 0
                        : change.getVersion() > 0
                                && change.getCreateRevision() > 0
                                && change.getCreateRevision() <= change.getRevision());
    }

    /// Returns the record that a change writes, or [RecordCodec#TOMBSTONE] for a deletion.
    public static byte[] record(KeyChange change) {
        return change.getDeleted()
                ? RecordCodec.TOMBSTONE
                : RecordCodec.encode(
                        change.getCreateRevision(),
                        revision(change),
                        change.getVersion(),
                        change.getLease(),
                        change.getValue());
    }
}
