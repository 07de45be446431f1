package io.lattice.statemachine.apply;

import com.google.protobuf.ByteString;
import io.lattice.proto.authpb.User;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.ImportStep;
import io.lattice.proto.history.Boundary;
import io.lattice.proto.history.HistoryRecord;
import io.lattice.proto.history.KeyChange;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.TokenListener;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.lease.Lessor;
import io.lattice.statemachine.mvcc.EntryBatch;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.transfer.HistoryOrder;
import io.lattice.statemachine.transfer.HistoryReplay;
import io.lattice.statemachine.transfer.UserRecords;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Applies the steps that copy a history into a keyspace, and keeps clients' commands away from the
/// keyspace meanwhile. An empty keyspace arrives, takes records, and is opened. The outcome of each
/// step is the keyspace's [Residence].
///
/// Repeating a step changes nothing, so an importer may retry when it has got no response. Only the
/// apply thread uses this class.
final class ImportOperations {

    /// The limit on the length of a residence's source and position.
    private static final int TEXT_CHARS_MAX = 512;

    private final Lessor lessor;
    private final TokenListener tokens;

    ImportOperations(Lessor lessor, TokenListener tokens) {
        this.lessor = lessor;
        this.tokens = tokens;
    }

    /// Returns the reason to refuse a command for a keyspace that is being imported or is closed, or null.
    static @Nullable Refusal refusal(Keyspace keyspace, Command command) {
        if (!keyspace.isArriving() && !keyspace.isClosedCopy()) {
            return null;
        }
        Refusal arriving = keyspace.isAdopting() ? Refusal.ADOPTING : Refusal.ARRIVING;
        Refusal closed = keyspace.isClosedCopy() ? Refusal.COPY_CANCELLED : arriving;
        return switch (command.getOperationCase()) {
            case PUT, DELETE_RANGE, TXN, COMPACT, LEASE_GRANT, LEASE_REVOKE -> closed;
            case BACKUP_MARK -> keyspace.isFollowing() || keyspace.isClosedCopy() ? null : closed;
            // Opening the copy would let two stores accept writes.
            case IMPORT_STEP -> keyspace.isAdopting() ? closed : null;
            // The imported users protect the keyspace at once, so the importer may have to log in.
            case AUTH -> command.getAuth().hasLogin() ? null : closed;
            case LEASE_RENEW,
                    ALARM,
                    ADOPTION_STEP,
                    RESIDENCE_STEP,
                    PUBLISH_MEMBER,
                    CHANGE_MEMBERS,
                    RAISE_LEVEL,
                    LEASE_TICK,
                    OPERATION_NOT_SET ->
                    null;
        };
    }

    Outcome apply(EntryBatch batch, int keyspace, ImportStep step) {
        Refusal refusal =
                switch (step.getStepCase()) {
                    case ARRIVE -> arrive(batch, batch.keyspace(keyspace), step.getArrive());
                    case APPEND -> append(batch, batch.keyspace(keyspace), step.getAppend());
                    case OPEN -> open(batch, batch.keyspace(keyspace), step.getOpen());
                    case CURRENT_SECOND ->
                            noteCurrent(batch, batch.keyspace(keyspace), step.getCurrentSecond());
                    case STEP_NOT_SET -> Refusal.BAD_IMPORT;
                };
        Keyspace after = batch.keyspace(keyspace);
        return refusal == null
                ? new Outcome.Applied(after.residence(), after.revision())
                : new Outcome.Refused(refusal);
    }

    private static @Nullable Refusal noteCurrent(EntryBatch batch, Keyspace before, long second) {
        if (batch.featureLevel() < FeatureLevel.KNOWN_AGES) {
            return Refusal.BAD_IMPORT;
        }
        if (before.isArriving() && before.residence().getCopied()) {
            batch.setResidence(
                    before.id(), before.residence().toBuilder().setCurrentSecond(second).build());
        }
        return null;
    }

    @Nullable Refusal arrive(EntryBatch batch, Keyspace before, ImportStep.Arrive arrive) {
        String source = arrive.getSource();
        if (isMalformed(arrive)) {
            return Refusal.BAD_IMPORT;
        }
        Residence known = before.residence();
        if (before.isArriving()) {
            return arriveAgain(batch, before, arrive);
        }
        if (known.getMove().getRunning()) {
            return Refusal.IMPORT_CONFLICT;
        }
        if (!before.isUnused()
                || before.compactRevision() != Revision.NEVER_COMPACTED
                || lessor.count(before.id()) > 0) {
            return Refusal.NOT_EMPTY;
        }
        // The imported revisions do not continue a backup of the empty keyspace.
        batch.setBackup(
                before.id(),
                BackupMark.newBuilder().setVersion(before.backup().getVersion() + 1).build());
        batch.setResidence(
                before.id(),
                Residence.newBuilder()
                        .setState(Residence.State.ARRIVING)
                        .setSince(known.getSince())
                        .setTenantId(known.getTenantId())
                        .setMove(known.getMove())
                        .setSource(source)
                        .setPosition(arrive.getPosition())
                        .build());
        return null;
    }

    private @Nullable Refusal arriveAgain(
            EntryBatch batch, Keyspace before, ImportStep.Arrive arrive) {
        Residence.Builder after = before.residence().toBuilder();
        if (!after.getSource().equals(arrive.getSource())
                || !after.getPosition().equals(arrive.getPosition())) {
            if (!arrive.getReplace() || batch.featureLevel() < FeatureLevel.IDENTITIES) {
                return Refusal.IMPORT_CONFLICT;
            }
            beginDiscarding(after).setSource(arrive.getSource()).setPosition(arrive.getPosition());
        }
        if (after.getDiscarding()) {
            discardSome(batch, before, after);
            batch.setResidence(before.id(), after.build());
        }
        return null;
    }

    /// Makes a residence forget its copy, which [#discardSome] then deletes.
    static Residence.Builder beginDiscarding(Residence.Builder residence) {
        return excludeImporters(residence)
                .clearChangeRevision()
                .clearChangeSub()
                .clearWhole()
                .clearCopied()
                .clearCurrentSecond()
                .setDiscarding(true);
    }

    /// Makes the next part of every running importer fail, because it continues another state.
    private static Residence.Builder excludeImporters(Residence.Builder residence) {
        return residence.setImports(residence.getImports() + 1).clearImporter();
    }

    /// Deletes a bounded part of a copy, and notes the progress in `residence`.
    void discardSome(EntryBatch batch, Keyspace before, Residence.Builder residence) {
        int keyspace = before.id();
        lessor.dropAll(batch, keyspace);
        byte[] last = batch.eraseKeys(keyspace, residence.getErasedKey().toByteArray());
        if (last == null) {
            batch.erase(keyspace);
            batch.setBackup(keyspace, before.backup());
            tokens.takenAll(keyspace);
            residence.clearDiscarding().clearErasedKey();
        } else {
            residence.setErasedKey(ByteString.copyFrom(last));
        }
    }

    static boolean isMalformed(ImportStep.Arrive arrive) {
        return arrive.getSource().isEmpty()
                || isLong(arrive.getSource())
                || isLong(arrive.getPosition());
    }

    private static boolean isLong(String text) {
        return text.length() > TEXT_CHARS_MAX;
    }

    @Nullable Refusal append(EntryBatch batch, Keyspace before, ImportStep.Append append) {
        Residence known = before.residence();
        if (!before.isArriving()) {
            return Refusal.NOT_ARRIVING;
        }
        if (known.getDiscarding()) {
            return Refusal.IMPORT_CONFLICT;
        }
        if (append.getImports() != known.getImports()) {
            boolean repeated =
                    append.getImports() == known.getImports() - 1
                            && append.getImporter() == known.getImporter();
            return repeated ? null : Refusal.IMPORT_CONFLICT;
        }
        Residence.Builder after = known.toBuilder().setImporter(append.getImporter());
        if (isLong(append.getPosition())
                || !append(batch, before, append.getRecordsList(), after)) {
            return Refusal.BAD_IMPORT;
        }
        if (!append.getPosition().isEmpty()) {
            after.setPosition(append.getPosition());
        }
        batch.setResidence(before.id(), after.build());
        return null;
    }

    /// Stores records as the next import, and notes the progress in `residence`. Returns false and
    /// changes nothing unless the records continue the keyspace's history.
    boolean append(
            EntryBatch batch,
            Keyspace before,
            List<HistoryRecord> records,
            Residence.Builder residence) {
        HistoryOrder order =
                new HistoryOrder(
                        new Revision(residence.getChangeRevision(), residence.getChangeSub()),
                        before.revision());
        if (!records.stream().allMatch(order::accepts)) {
            return false;
        }
        residence.setImports(residence.getImports() + 1);
        // Only the copy of a running etcd has watchers. They get whole revisions directly.
        boolean told =
                before.isFollowing()
                        && !before.isIncomplete()
                        && !before.isBridging()
                        && !records.isEmpty()
                        && records.getLast().hasBoundary();
        if (before.isFollowing() && !told) {
            batch.leaveUntold(KeyRange.all(before.id()));
        }
        for (HistoryRecord record : records) {
            store(batch, before.id(), record, residence, told);
            residence.setWhole(record.hasBoundary());
        }
        return true;
    }

    private void store(
            EntryBatch batch,
            int keyspace,
            HistoryRecord record,
            Residence.Builder residence,
            boolean told) {
        switch (record.getKindCase()) {
            case CHANGE -> {
                KeyChange change = record.getChange();
                if (change.getLeaseTtl() > 0) {
                    lessor.importLease(batch, keyspace, change.getLease(), change.getLeaseTtl());
                }
                batch.importChange(keyspace, change, told);
                residence.setChangeRevision(change.getRevision()).setChangeSub(change.getSub());
            }
            case TIME -> batch.importTime(keyspace, record.getTime());
            case LEASE ->
                    lessor.importLease(
                            batch, keyspace, record.getLease().getId(), record.getLease().getTtl());
            case USERS -> replaceUsers(batch, keyspace, UserRecords.state(record.getUsers()));
            case BOUNDARY -> {
                Boundary boundary = record.getBoundary();
                batch.raiseRevision(keyspace, boundary.getRevision());
                if (boundary.getCompactRevision() > batch.keyspace(keyspace).compactRevision()) {
                    batch.compact(keyspace, boundary.getCompactRevision());
                }
                // No later change may belong to the boundary's revision.
                residence
                        .setChangeRevision(boundary.getRevision())
                        .setChangeSub(Integer.MAX_VALUE)
                        .setCopied(true);
            }
            case KIND_NOT_SET ->
                    throw new IllegalStateException(
                            "internal error: a record of the imported history is empty");
        }
    }

    /// A login outlasts the change unless its user or its password is gone, as in etcd.
    private void replaceUsers(EntryBatch batch, int keyspace, AuthState after) {
        AuthState before = batch.keyspace(keyspace).auth();
        batch.setAuth(keyspace, after);
        if (!before.enabled() || !after.enabled()) {
            tokens.takenAll(keyspace);
            return;
        }
        for (User user : before.users()) {
            String name = user.getName().toStringUtf8();
            User kept = after.user(name);
            if (kept == null || !kept.getPassword().equals(user.getPassword())) {
                tokens.taken(keyspace, name);
            }
        }
    }

    private @Nullable Refusal open(EntryBatch batch, Keyspace before, ImportStep.Open open) {
        Residence known = before.residence();
        if (!before.isArriving()) {
            return known.getSource().isEmpty() ? Refusal.NOT_ARRIVING : null;
        }
        boolean drops = batch.featureLevel() >= FeatureLevel.IDENTITIES;
        boolean dropsRevision = drops && open.getDropUnfinishedRevision() && known.getCopied();
        boolean dropsLeases = drops && open.getDropUnusedLeases();
        if (!known.getWhole() && !dropsRevision) {
            return Refusal.IMPORT_INCOMPLETE;
        }
        long bump = open.getBump();
        if (bump < 0
                || isLong(open.getFollowedSource())
                || before.revision() > Revision.RESTORED_MAX - bump) {
            return Refusal.BAD_IMPORT;
        }
        int keyspace = before.id();
        if ((dropsRevision || dropsLeases) && batch.hasChangedResidence(keyspace)) {
            // Both need the stored keys, so they wait for the step's repetition.
            return null;
        }
        if (!known.getWhole()) {
            dropSomeChanges(batch, keyspace, known);
            return null;
        }
        if (dropsLeases) {
            lessor.dropUnused(batch, keyspace);
        }
        if (!open.getFollowedSource().isEmpty()
                && batch.featureLevel() >= FeatureLevel.SAVED_ADOPTIONS) {
            batch.setResidence(keyspace, before.asStoppedCopyOf(open.getFollowedSource()));
            return null;
        }
        if (bump > 0) {
            batch.raiseRevision(keyspace, before.revision() + bump);
            batch.compact(keyspace, before.revision() + bump);
        }
        serve(batch, keyspace, known.toBuilder(), batch.leaseClock().deadlineMs(0));
        return null;
    }

    /// Lets an imported keyspace serve, and starts the TTLs of its leases at a time of the lease clock.
    void serve(EntryBatch batch, int keyspace, Residence.Builder residence, long leasesFromMs) {
        lessor.startImported(batch, keyspace, leasesFromMs);
        batch.setResidence(keyspace, residence.setState(Residence.State.SERVING).build());
    }

    /// Takes one step back towards the end of the revision before the last. After the first copy,
    /// the end of each revision is a state that the source had.
    private void dropSomeChanges(EntryBatch batch, int keyspace, Residence known) {
        Residence.Builder after = excludeImporters(known.toBuilder()).setWhole(true);
        if (known.getChangeSub() != Integer.MAX_VALUE) {
            int sub =
                    batch.dropImported(
                            keyspace,
                            new Revision(known.getChangeRevision(), known.getChangeSub()),
                            lease -> {
                                if (!lessor.exists(keyspace, lease)) {
                                    lessor.importLease(
                                            batch,
                                            keyspace,
                                            lease,
                                            HistoryReplay.UNKNOWN_TTL_SECONDS);
                                }
                            });
            after.setChangeSub(sub).setWhole(sub < 0);
        }
        batch.setResidence(keyspace, after.build());
    }
}
