package io.lattice.server.adoption;

import com.google.protobuf.ByteString;
import io.lattice.proto.command.AdoptionStep;
import io.lattice.proto.history.HistoryRecord;
import io.lattice.proto.history.KeyChange;
import io.lattice.proto.history.LeaseTtl;
import io.lattice.proto.history.Users;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.PortableChanges;
import io.lattice.statemachine.transfer.HistoryExport;
import io.lattice.statemachine.transfer.UserRecords;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;

/// Appends etcd's records to the copy, in parts that each become one command. Once the first copy is complete, it
/// skips what the copy has, and refuses changes that do not continue it. One thread uses a writer until it fails.
final class CopyWriter {

    /// The size from which a part is sent. Each record counts [#RECORD_BYTES] more, which bounds the time to apply it.
    static final int PART_BYTES = 1 << 20;

    private static final int RECORD_BYTES = 256;

    private final AdoptedTenant tenant;
    private final AdoptionResources resources;
    private final IntPredicate overQuota;
    private final long importer = new SecureRandom().nextLong();
    private final List<HistoryRecord> part = new ArrayList<>();
    private final List<Long> endedLeases = new ArrayList<>();

    /// Whether the records up to the next boundary follow a gap.
    private boolean bridging;

    private Residence residence;
    private Revision last;
    private long partBytes;

    CopyWriter(AdoptedTenant tenant, AdoptionResources resources, IntPredicate overQuota) {
        this.tenant = tenant;
        this.resources = resources;
        this.overQuota = overQuota;
        Keyspace state = tenant.state();
        this.residence = state.residence();
        this.last = new Revision(residence.getChangeRevision(), residence.getChangeSub());
        this.bridging = state.isBridging();
    }

    boolean isCopied() {
        return residence.getCopied();
    }

    /// Returns whether the records so far end with a boundary.
    boolean isAtBoundary() {
        return last.sub() == Integer.MAX_VALUE;
    }

    /// Returns the revision of the last change or boundary.
    long revision() {
        return last.main();
    }

    /// Returns the newest revision of which all changes were added.
    long completeRevision() {
        return isAtBoundary() ? last.main() : last.main() - 1;
    }

    /// Returns whether a compaction may have removed changes that the copy lacks. It may remove some of its own revision.
    boolean hasMissed(long compactRevision) {
        return isCopied() && (bridging || compactRevision > completeRevision());
    }

    /// Lets the records up to the next boundary leave out revisions.
    void beginGap() {
        bridging = true;
    }

    /// Adds the deletion of a key to the first revision that is not complete.
    void delete(ByteString key) throws IOException, InterruptedException {
        Revision at = new Revision(completeRevision() + 1, isAtBoundary() ? 0 : last.sub() + 1);
        change(PortableChanges.of(at, KeyValue.newBuilder().setKey(key).build(), true));
    }

    /// Adds a record. A boundary is applied, with all records before it, when this method returns.
    void add(HistoryRecord record) throws IOException, InterruptedException {
        switch (record.getKindCase()) {
            case CHANGE -> change(record.getChange());
            case BOUNDARY ->
                    boundary(
                            record.getBoundary().getRevision(),
                            record.getBoundary().getCompactRevision());
            case USERS -> users(record.getUsers());
            case LEASE -> lease(record.getLease().getId(), record.getLease().getTtl());
            case TIME, KIND_NOT_SET ->
                    throw new IllegalArgumentException(
                            "internal error: unexpected record of the kind "
                                    + record.getKindCase());
        }
    }

    void change(KeyChange change) throws IOException, InterruptedException {
        Revision at = PortableChanges.revision(change);
        if (isCopied() && at.compareTo(last) <= 0) {
            return;
        }
        if (isCopied() && !bridging && at.main() > last.main() + 1) {
            throw new SourceException(
                    SourceException.Remedy.SNAPSHOT,
                    "etcd's watch skipped changes: it sent revision %d when %d was next. Lattice continues from a snapshot."
                            .formatted(at.main(), last.main() + 1));
        }
        int bytes = change.getKey().size() + change.getValue().size();
        if (bytes > resources.requestBytes()) {
            throw new SourceException(
                    SourceException.Remedy.CONFIGURE,
                    "etcd has a key and value of %d bytes at revision %d, which exceeds Lattice's limit of %d. Raise limits.request_bytes."
                            .formatted(bytes, at.main(), resources.requestBytes()));
        }
        append(HistoryRecord.newBuilder().setChange(change).build(), at.main() > last.main());
        last = at;
    }

    void lease(long id, long ttlSeconds) throws IOException, InterruptedException {
        append(
                HistoryRecord.newBuilder()
                        .setLease(LeaseTtl.newBuilder().setId(id).setTtl(ttlSeconds))
                        .build(),
                isAtBoundary());
    }

    void endLeases(List<Long> ids) {
        endedLeases.addAll(ids);
    }

    /// Replaces the users and roles if they are others.
    void users(Users users) throws IOException, InterruptedException {
        if (users.getSerializedSize() > FeatureLevel.SMALL_COMMAND_BYTES_MAX) {
            throw new SourceException(
                    SourceException.Remedy.CONFIGURE,
                    "etcd's users and roles take %d bytes, but Lattice can copy at most %d. Delete the users and roles that you do not need in etcd."
                            .formatted(
                                    users.getSerializedSize(),
                                    FeatureLevel.SMALL_COMMAND_BYTES_MAX));
        }
        if (!users.equals(UserRecords.record(tenant.state().auth()))) {
            append(HistoryRecord.newBuilder().setUsers(users).build(), true);
        }
    }

    /// Ends the records with a state that etcd has had, and sends them unless they change nothing.
    ///
    /// @param compactRevision ignored while it is ahead of the copy
    void boundary(long revision, long compactRevision) throws IOException, InterruptedException {
        long compacted = compactRevision <= revision ? compactRevision : Revision.NEVER_COMPACTED;
        if (isAtBoundary()
                && part.isEmpty()
                && endedLeases.isEmpty()
                && compacted <= tenant.state().compactRevision()) {
            return;
        }
        part.add(HistoryExport.boundary(revision, compacted));
        last = new Revision(revision, Integer.MAX_VALUE);
        send();
        bridging = false;
    }

    /// Sends what was added since the last boundary. All changes of their revisions must be among that.
    void flush() throws IOException, InterruptedException {
        boundary(last.main(), Revision.NEVER_COMPACTED);
    }

    /// Adds a record, after sending the part if it is full. The copy stays readable if the part can end with a boundary.
    private void append(HistoryRecord record, boolean afterRevision)
            throws IOException, InterruptedException {
        int bytes = record.getSerializedSize() + RECORD_BYTES;
        if (!part.isEmpty() && partBytes + bytes > PART_BYTES) {
            if (isCopied() && !bridging && afterRevision) {
                flush();
            } else {
                send();
            }
        }
        part.add(record);
        partBytes += bytes;
    }

    /// Sends the added records, if there are any.
    void send() throws IOException, InterruptedException {
        if (part.isEmpty()) {
            return;
        }
        if (overQuota.test(tenant.keyspace())) {
            throw SourceException.overQuota(tenant.name());
        }
        AdoptionStep.Append.Builder append =
                AdoptionStep.Append.newBuilder().addAllEndedLeases(endedLeases);
        append.setBridgesGap(bridging);
        append.getPartBuilder()
                .setImports(residence.getImports())
                .setImporter(importer)
                .addAllRecords(part);
        residence = tenant.apply(AdoptionStep.newBuilder().setAppend(append));
        part.clear();
        endedLeases.clear();
        partBytes = 0;
    }
}
