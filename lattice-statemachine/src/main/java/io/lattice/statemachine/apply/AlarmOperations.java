package io.lattice.statemachine.apply;

import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmResponse;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.EntryBatch;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RequestChecks;
import io.lattice.statemachine.txn.ResponseHeaders;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Activates and deactivates a tenant's etcd alarms (NOSPACE and CORRUPT), and decides which
/// commands the active alarms forbid. NOSPACE forbids puts, transactions that contain a put, and
/// lease grants. CORRUPT forbids puts, deletions, transactions, compactions, lease grants and lease
/// revocations.
///
/// Alarms are replicated, so every replica refuses the same commands. Only the apply thread uses
/// this class.
final class AlarmOperations {
    /// The limit on active alarms. It is needed because clients may raise alarms for any member id.
    private static final int ALARMS_MAX = 64;

    private static final Comparator<AlarmMember> ORDER =
            Comparator.comparingInt(AlarmMember::getAlarmValue)
                    .thenComparing(AlarmMember::getMemberID, Long::compareUnsigned);

    private AlarmOperations() {}

    /// Returns the reason to refuse a command under the given alarms, or null if there is none. As
    /// in etcd, NOSPACE forbids commands that store more data, and CORRUPT forbids all writes.
    static @Nullable Refusal refusal(List<AlarmMember> alarms, Command command) {
        if (alarms.isEmpty()) {
            return null;
        }
        if (stands(alarms, AlarmType.CORRUPT) && writes(command)) {
            return Refusal.CORRUPT;
        }
        return stands(alarms, AlarmType.NOSPACE) && stores(command) ? Refusal.NO_SPACE : null;
    }

    private static boolean stands(List<AlarmMember> alarms, AlarmType type) {
        return alarms.stream().anyMatch(alarm -> alarm.getAlarm() == type);
    }

    private static boolean stores(Command command) {
        return switch (command.getOperationCase()) {
            case PUT, LEASE_GRANT -> true;
            case TXN -> RequestChecks.hasPut(command.getTxn());
            case IMPORT_STEP -> command.getImportStep().hasAppend();
            case DELETE_RANGE,
                    COMPACT,
                    LEASE_REVOKE,
                    LEASE_RENEW,
                    ALARM,
                    AUTH,
                    BACKUP_MARK,
                    RESIDENCE_STEP,
                    ADOPTION_STEP,
                    PUBLISH_MEMBER,
                    CHANGE_MEMBERS,
                    RAISE_LEVEL,
                    LEASE_TICK,
                    OPERATION_NOT_SET ->
                    false;
        };
    }

    private static boolean writes(Command command) {
        return switch (command.getOperationCase()) {
            case PUT, DELETE_RANGE, TXN, COMPACT, LEASE_GRANT, LEASE_REVOKE, IMPORT_STEP -> true;
            case LEASE_RENEW,
                    ALARM,
                    AUTH,
                    BACKUP_MARK,
                    RESIDENCE_STEP,
                    ADOPTION_STEP,
                    PUBLISH_MEMBER,
                    CHANGE_MEMBERS,
                    RAISE_LEVEL,
                    LEASE_TICK,
                    OPERATION_NOT_SET ->
                    false;
        };
    }

    /// Applies an alarm request. The response lists the alarms that it queried or affected.
    static Outcome apply(
            EntryBatch batch, int keyspace, AlarmRequest request, ResponseHeaders headers) {
        Keyspace before = batch.keyspace(keyspace);
        AlarmMember subject =
                AlarmMember.newBuilder()
                        .setMemberID(request.getMemberID())
                        // Clients may send alarm types that this version does not know.
                        .setAlarmValue(request.getAlarmValue())
                        .build();
        boolean stands = before.alarms().contains(subject);
        AlarmResponse.Builder response =
                AlarmResponse.newBuilder().setHeader(headers.at(before.revision()));
        switch (request.getAction()) {
            case GET -> response.addAllAlarms(matching(before.alarms(), request.getAlarm()));
            case ACTIVATE -> {
                if (stands) {
                    response.addAlarms(subject);
                } else if (before.alarms().size() >= ALARMS_MAX) {
                    return new Outcome.Refused(Refusal.TOO_MANY_REQUESTS);
                } else if (request.getAlarm() == AlarmType.NOSPACE
                        || request.getAlarm() == AlarmType.CORRUPT) {
                    batch.setAlarms(keyspace, with(before.alarms(), subject));
                    response.addAlarms(subject);
                }
            }
            case DEACTIVATE -> {
                if (stands) {
                    batch.setAlarms(keyspace, without(before.alarms(), subject));
                    response.addAlarms(subject);
                }
            }
            case UNRECOGNIZED -> {
                // An unknown action has no effect.
            }
        }
        return new Outcome.Applied(response.build(), before.revision());
    }

    private static List<AlarmMember> matching(List<AlarmMember> alarms, AlarmType type) {
        return alarms.stream()
                .filter(alarm -> type == AlarmType.NONE || alarm.getAlarm() == type)
                .toList();
    }

    private static List<AlarmMember> with(List<AlarmMember> alarms, AlarmMember added) {
        List<AlarmMember> all = new ArrayList<>(alarms);
        all.add(added);
        all.sort(ORDER);
        return all;
    }

    private static List<AlarmMember> without(List<AlarmMember> alarms, AlarmMember removed) {
        return alarms.stream().filter(alarm -> !alarm.equals(removed)).toList();
    }
}
