package io.lattice.statemachine.apply;

import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.CompactionRequest;
import io.lattice.proto.etcdserverpb.CompactionResponse;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.DeleteRangeResponse;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.PutResponse;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.store.BackupMark;
import io.lattice.statemachine.auth.TokenListener;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.lease.Lessor;
import io.lattice.statemachine.mvcc.EntryBatch;
import io.lattice.statemachine.mvcc.WriteTxn;
import io.lattice.statemachine.txn.KeyOperations;
import io.lattice.statemachine.txn.LeaseLookup;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.ResponseBudget;
import io.lattice.statemachine.txn.ResponseHeaders;
import io.lattice.statemachine.txn.TxnExecutor;
import org.jspecify.annotations.Nullable;

/// Applies one replicated command, such as a put, a transaction or a lease grant. It first checks
/// the fence, alarms and permissions, then adds the command's changes to the write batch of its log
/// entry.
///
/// One log entry can hold many commands, from different clients. A refused command changes nothing,
/// and the entry's other commands are still applied. Only the apply thread uses this class.
final class CommandApplier {
    private final LeaseLookup leases;
    private final LeaseOperations leaseOperations;
    private final AuthOperations authOperations;
    private final ImportOperations imports;
    private final AdoptionOperations adoptions;
    private final ResidenceOperations residences;
    private final AccessChecks access;
    private final ResponseHeaders headers;

    CommandApplier(Lessor lessor, ResponseHeaders headers, TokenListener tokens) {
        this.headers = headers;
        this.leases = lessor::exists;
        this.leaseOperations = new LeaseOperations(lessor, headers);
        this.authOperations = new AuthOperations(tokens, headers);
        this.imports = new ImportOperations(lessor, tokens);
        this.adoptions = new AdoptionOperations(lessor, imports);
        this.residences = new ResidenceOperations(lessor, imports, tokens);
        this.access = new AccessChecks(lessor);
    }

    /// Applies a command and returns its outcome. The result may be null if `wantsOutcome` is
    /// false.
    ///
    /// @param position the position of the log entry that contains the command
    /// @param room the size budget for the response
    @Nullable Outcome apply(
            EntryBatch batch,
            Command command,
            LogPosition position,
            boolean wantsOutcome,
            ResponseBudget room) {
        int keyspace = command.getKeyspace();
        long before = batch.keyspace(keyspace).revision();
        Outcome outcome = apply(batch, command, position, wantsOutcome, room, keyspace);
        return room.endCommand() && outcome instanceof Outcome.Applied
                ? new Outcome.Unanswered(before)
                : outcome;
    }

    private @Nullable Outcome apply(
            EntryBatch batch,
            Command command,
            LogPosition position,
            boolean wantsOutcome,
            ResponseBudget room,
            int keyspace) {
        Keyspace state = batch.keyspace(keyspace);
        Refusal forbidden = ResidenceOperations.fence(state, command);
        if (forbidden == null) {
            forbidden = ImportOperations.refusal(state, command);
        }
        if (forbidden == null) {
            forbidden = AlarmOperations.refusal(state.alarms(), command);
        }
        if (forbidden == null) {
            forbidden = access.refusal(batch, keyspace, command);
        }
        if (forbidden != null) {
            return new Outcome.Refused(forbidden);
        }
        return switch (command.getOperationCase()) {
            case PUT -> put(batch.begin(keyspace), command.getPut(), wantsOutcome, room);
            case DELETE_RANGE ->
                    delete(batch.begin(keyspace), command.getDeleteRange(), wantsOutcome, room);
            case TXN -> txn(batch.begin(keyspace), command.getTxn(), wantsOutcome, room);
            case COMPACT -> compact(batch, keyspace, command.getCompact());
            case LEASE_GRANT -> leaseOperations.grant(batch, keyspace, command.getLeaseGrant());
            case LEASE_REVOKE -> leaseOperations.revoke(batch, keyspace, command.getLeaseRevoke());
            case LEASE_RENEW ->
                    leaseOperations.renew(batch, keyspace, command.getLeaseRenew(), wantsOutcome);
            case ALARM -> AlarmOperations.apply(batch, keyspace, command.getAlarm(), headers);
            case LEASE_TICK -> leaseOperations.tick(batch, command.getLeaseTick(), position.term());
            case AUTH -> authOperations.apply(batch, keyspace, command.getAuth(), position.index());
            case BACKUP_MARK -> mark(batch, keyspace, command.getBackupMark());
            case IMPORT_STEP -> imports.apply(batch, keyspace, command.getImportStep());
            case ADOPTION_STEP ->
                    adoptions.apply(batch, keyspace, command.getAdoptionStep(), position.term());
            case RESIDENCE_STEP -> residences.apply(batch, keyspace, command.getResidenceStep());
            case CHANGE_MEMBERS ->
                    MemberOperations.change(
                            batch, command.getChangeMembers(), batch.keyspace(keyspace).revision());
            case PUBLISH_MEMBER -> {
                MemberOperations.publish(batch, command.getPublishMember());
                yield new Outcome.Applied(
                        command.getPublishMember(), batch.keyspace(keyspace).revision());
            }
            case RAISE_LEVEL -> {
                MemberOperations.raiseLevel(batch, command.getRaiseLevel().getLevel());
                yield new Outcome.Applied(
                        command.getRaiseLevel(), batch.keyspace(keyspace).revision());
            }
            case OPERATION_NOT_SET ->
                    throw new IllegalStateException(
                            "the Raft log holds a command that this version of Lattice does not know, so this node needs a newer version");
        };
    }

    private @Nullable Outcome put(
            WriteTxn txn, PutRequest request, boolean wantsOutcome, ResponseBudget room) {
        if (request.getLease() != 0 && !leases.exists(txn.keyspace(), request.getLease())) {
            return new Outcome.Refused(Refusal.LEASE_NOT_FOUND);
        }
        PutResponse.Builder response = wantsOutcome ? PutResponse.newBuilder() : null;
        Refusal refusal = KeyOperations.put(txn, request, headers, response, room);
        if (refusal != null) {
            return new Outcome.Refused(refusal);
        }
        txn.commit();
        return response == null ? null : new Outcome.Applied(response.build(), txn.revision());
    }

    private @Nullable Outcome delete(
            WriteTxn txn, DeleteRangeRequest request, boolean wantsOutcome, ResponseBudget room) {
        DeleteRangeResponse.Builder response =
                wantsOutcome ? DeleteRangeResponse.newBuilder() : null;
        KeyOperations.delete(txn, request, headers, response, room);
        txn.commit();
        return response == null ? null : new Outcome.Applied(response.build(), txn.revision());
    }

    private @Nullable Outcome txn(
            WriteTxn txn, TxnRequest request, boolean wantsOutcome, ResponseBudget room) {
        Outcome outcome =
                TxnExecutor.write(txn, request, leases, wantsOutcome ? headers : null, room);
        switch (outcome) {
            case Outcome.Applied _, Outcome.Unanswered _ -> txn.commit();
            case Outcome.Refused _ -> txn.abort();
        }
        return wantsOutcome || outcome instanceof Outcome.Refused ? outcome : null;
    }

    private Outcome compact(EntryBatch batch, int keyspace, CompactionRequest request) {
        Keyspace before = batch.keyspace(keyspace);
        if (request.getRevision() <= before.compactRevision()) {
            return new Outcome.Refused(Refusal.COMPACTED);
        }
        if (request.getRevision() > before.revision()) {
            return new Outcome.Refused(Refusal.FUTURE_REVISION);
        }
        batch.compact(keyspace, request.getRevision());
        CompactionResponse response =
                CompactionResponse.newBuilder().setHeader(headers.at(before.revision())).build();
        return new Outcome.Applied(response, before.revision());
    }

    /// Replaces the backup mark if the proposer has seen the current one. A hold cannot bring back
    /// history that may already have left the disk.
    private static Outcome mark(EntryBatch batch, int keyspace, BackupMark mark) {
        Keyspace before = batch.keyspace(keyspace);
        if (mark.getVersion() != before.backup().getVersion() + 1
                || (mark.getHeld() && mark.getRevision() < before.releasedRevision())) {
            return new Outcome.Refused(Refusal.STALE_BACKUP_MARK);
        }
        batch.setBackup(keyspace, mark);
        return new Outcome.Applied(mark, before.revision());
    }
}
