package io.lattice.statemachine.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.lattice.proto.command.AuthCommand;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.Requester;
import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Translates the requests in etcd's log, which are `InternalRaftRequest` messages, into Lattice's
/// commands. Both wrap the same public request messages, under different field numbers.
final class EtcdRequests {
    /// The field for etcd's v2 store. A bare v2 request has it too.
    static final int V2 = 2;

    /// The field with which a member publishes its name and client URLs.
    static final int MEMBER_ATTRIBUTES = 1301;

    private static final int HEADER = 100;
    private static final int HEADER_USER = 2;
    private static final int HEADER_AUTH_REVISION = 3;

    /// The fields that change no data: id and header, reads of keys, users and roles, lease
    /// checkpoints, logins, and the cluster's versions and member attributes.
    private static final Set<Integer> WITHOUT_DATA =
            Set.of(
                    1,
                    HEADER,
                    3,
                    11,
                    1013,
                    1102,
                    1106,
                    1107,
                    1202,
                    1012,
                    1300,
                    MEMBER_ATTRIBUTES,
                    1302,
                    9900);

    private static final Map<Integer, Integer> COMMAND_FIELDS =
            Map.of(
                    4, Command.PUT_FIELD_NUMBER,
                    5, Command.DELETE_RANGE_FIELD_NUMBER,
                    6, Command.TXN_FIELD_NUMBER,
                    7, Command.COMPACT_FIELD_NUMBER,
                    8, Command.LEASE_GRANT_FIELD_NUMBER,
                    9, Command.LEASE_REVOKE_FIELD_NUMBER,
                    10, Command.ALARM_FIELD_NUMBER);

    private static final Map<Integer, Integer> AUTH_FIELDS =
            Map.ofEntries(
                    Map.entry(1000, AuthCommand.ENABLE_FIELD_NUMBER),
                    Map.entry(1011, AuthCommand.DISABLE_FIELD_NUMBER),
                    Map.entry(1100, AuthCommand.USER_ADD_FIELD_NUMBER),
                    Map.entry(1101, AuthCommand.USER_DELETE_FIELD_NUMBER),
                    Map.entry(1103, AuthCommand.USER_CHANGE_PASSWORD_FIELD_NUMBER),
                    Map.entry(1104, AuthCommand.USER_GRANT_ROLE_FIELD_NUMBER),
                    Map.entry(1105, AuthCommand.USER_REVOKE_ROLE_FIELD_NUMBER),
                    Map.entry(1200, AuthCommand.ROLE_ADD_FIELD_NUMBER),
                    Map.entry(1201, AuthCommand.ROLE_DELETE_FIELD_NUMBER),
                    Map.entry(1203, AuthCommand.ROLE_GRANT_PERMISSION_FIELD_NUMBER),
                    Map.entry(1204, AuthCommand.ROLE_REVOKE_PERMISSION_FIELD_NUMBER));

    private EtcdRequests() {}

    /// Returns whether an entry may change keys, leases, alarms, users or roles.
    static boolean isWrite(EtcdWal.Entry entry) throws IOException {
        return entry.isRequest() && !operations(ProtoFields.parse(entry.data())).isEmpty();
    }

    private static Set<Integer> operations(ProtoFields request) {
        if (request.present().contains(V2)) {
            return Set.of();
        }
        Set<Integer> operations = new HashSet<>(request.present());
        operations.removeAll(WITHOUT_DATA);
        return operations;
    }

    /// Returns the command for an entry, or empty if the entry changes no data.
    ///
    /// @throws IOException if the request is damaged or of an unknown kind
    static Optional<Command.Builder> command(EtcdWal.Entry entry) throws IOException {
        ProtoFields request =
                ProtoFields.parse(entry.isRequest() ? entry.data() : ByteString.EMPTY);
        Set<Integer> operations = operations(request);
        if (operations.isEmpty()) {
            return Optional.empty();
        }
        int field = operations.iterator().next();
        Integer commandField = COMMAND_FIELDS.get(field);
        Integer authField = AUTH_FIELDS.get(field);
        Command.Builder command = Command.newBuilder();
        if (operations.size() == 1 && commandField != null) {
            set(command, commandField, request.bytes(field));
        } else if (operations.size() == 1 && authField != null) {
            AuthCommand.Builder auth = AuthCommand.newBuilder();
            set(auth, authField, request.bytes(field));
            command.setAuth(auth);
        } else {
            throw new IOException(
                    "entry %d of etcd's log has the fields %s, which etcd 3.7 does not have, so it is damaged or from a newer etcd"
                            .formatted(entry.index(), operations));
        }
        ProtoFields header = ProtoFields.parse(request.bytes(HEADER));
        if (header.number(HEADER_AUTH_REVISION) != 0) {
            command.setRequester(
                    Requester.newBuilder()
                            .setName(header.bytes(HEADER_USER).toStringUtf8())
                            .setAuthRevision(header.number(HEADER_AUTH_REVISION)));
        }
        return Optional.of(command);
    }

    private static void set(Message.Builder parent, int number, ByteString message)
            throws IOException {
        FieldDescriptor field = parent.getDescriptorForType().findFieldByNumber(number);
        parent.setField(field, parent.newBuilderForField(field).mergeFrom(message).build());
    }
}
