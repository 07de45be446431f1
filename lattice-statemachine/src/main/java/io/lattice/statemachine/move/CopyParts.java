package io.lattice.statemachine.move;

import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.history.HistoryRecord;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.PortableChanges;
import io.lattice.statemachine.transfer.HistoryExport;
import io.lattice.statemachine.transfer.UserRecords;
import java.io.IOException;

/// Collects what a mover copies in one turn, and sends it to the target in parts that each become
/// one command. One part is in flight at a time.
final class CopyParts {
    /// The size of a part, unless it is a single record.
    private static final int PART_BYTES = 1 << 20;

    /// The least that a record or a lease counts as. This bounds the time that applying a part takes.
    private static final int ITEM_BYTES_MIN = 512;

    /// Applies a part in the target.
    @FunctionalInterface
    interface Sender {
        Residence send(ResidenceStep.Copy part) throws IOException, InterruptedException;
    }

    private final Sender sender;
    private ResidenceStep.Copy.Builder part = ResidenceStep.Copy.newBuilder();
    private int partBytes;
    private long sentBytes;
    private Residence target;

    /// Creates an empty collection.
    ///
    /// @param target the residence that the target has after its Arrive step
    CopyParts(Residence target, Sender sender) {
        this.target = target;
        this.sender = sender;
    }

    /// Returns the last change that the target has. At a boundary its sub-revision is the highest.
    Revision position() {
        return new Revision(target.getChangeRevision(), target.getChangeSub());
    }

    /// Returns the size of all parts that were sent.
    long sentBytes() {
        return sentBytes;
    }

    /// Adds a record, unless it is a change that the target has already.
    void add(HistoryRecord record) throws IOException, InterruptedException {
        if (!record.hasChange()
                || PortableChanges.revision(record.getChange()).compareTo(position()) > 0) {
            makeRoom(Math.max(ITEM_BYTES_MIN, record.getSerializedSize()));
            part.addRecords(record);
        }
    }

    void addLease(long id, long ttlSeconds, long leftMs) throws IOException, InterruptedException {
        makeRoom(ITEM_BYTES_MIN);
        part.addLeaseIds(id).addLeaseTtls(ttlSeconds).addLeaseLeftMs(leftMs);
    }

    private void makeRoom(int bytes) throws IOException, InterruptedException {
        if (partBytes > 0 && partBytes + bytes > PART_BYTES) {
            send();
        }
        partBytes += bytes;
    }

    /// Sends the part that completes the copy of a frozen keyspace. The compact revision travels
    /// with the backup's hold, so that the target drops no history that the backup needs.
    void sendLast(Keyspace frozen) throws IOException, InterruptedException {
        if (frozen.auth() != AuthState.EMPTY) {
            add(HistoryRecord.newBuilder().setUsers(UserRecords.record(frozen.auth())).build());
        }
        // A restore finds the tenant's group in its newest segment, so even an idle tenant needs
        // one.
        BackupMark mark = frozen.backup();
        if (mark.getHeld()) {
            mark = mark.toBuilder().setRequests(mark.getRequests() + 1).build();
        }
        part.addRecords(HistoryExport.boundary(frozen.revision(), frozen.compactRevision()))
                .getLastBuilder()
                .setBackup(mark)
                .addAllAlarms(frozen.alarms());
        send();
    }

    /// Sends what was added.
    void send() throws IOException, InterruptedException {
        target = sender.send(part.setImports(target.getImports()).build());
        sentBytes += partBytes;
        part = ResidenceStep.Copy.newBuilder();
        partBytes = 0;
    }
}
