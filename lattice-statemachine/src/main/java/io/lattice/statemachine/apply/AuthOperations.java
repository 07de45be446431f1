package io.lattice.statemachine.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.lattice.proto.authpb.Permission;
import io.lattice.proto.authpb.Role;
import io.lattice.proto.authpb.User;
import io.lattice.proto.command.AuthCommand;
import io.lattice.proto.command.Login;
import io.lattice.proto.etcdserverpb.AuthDisableResponse;
import io.lattice.proto.etcdserverpb.AuthEnableResponse;
import io.lattice.proto.etcdserverpb.AuthRoleAddResponse;
import io.lattice.proto.etcdserverpb.AuthRoleDeleteResponse;
import io.lattice.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.lattice.proto.etcdserverpb.AuthRoleGrantPermissionResponse;
import io.lattice.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.lattice.proto.etcdserverpb.AuthRoleRevokePermissionResponse;
import io.lattice.proto.etcdserverpb.AuthUserAddRequest;
import io.lattice.proto.etcdserverpb.AuthUserAddResponse;
import io.lattice.proto.etcdserverpb.AuthUserChangePasswordRequest;
import io.lattice.proto.etcdserverpb.AuthUserChangePasswordResponse;
import io.lattice.proto.etcdserverpb.AuthUserDeleteResponse;
import io.lattice.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.lattice.proto.etcdserverpb.AuthUserGrantRoleResponse;
import io.lattice.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import io.lattice.proto.etcdserverpb.AuthUserRevokeRoleResponse;
import io.lattice.proto.etcdserverpb.AuthenticateResponse;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.TokenListener;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.EntryBatch;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.ResponseHeaders;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;

/// Applies the commands of etcd's Auth service: logins, changes to users and roles, and enabling or
/// disabling authentication. The caller has already checked the requester's permission. Only the
/// apply thread uses this class.
final class AuthOperations {
    /// The size limit for the users and roles of one keyspace (tenant). They are all held in
    /// memory, and every change copies them.
    private static final long BYTES_MAX = 16 << 20;

    private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

    private static final Comparator<ByteString> KEY_ORDER =
            ByteString.unsignedLexicographicalComparator();

    private static final Comparator<Permission> PERMISSION_ORDER =
            Comparator.comparing(Permission::getKey, KEY_ORDER)
                    .thenComparing(Permission::getRangeEnd, KEY_ORDER);

    private final TokenListener tokens;
    private final ResponseHeaders headers;

    AuthOperations(TokenListener tokens, ResponseHeaders headers) {
        this.tokens = tokens;
        this.headers = headers;
    }

    /// The result of an auth command: either the resulting state or a refusal.
    private sealed interface Change {
        record To(AuthState after) implements Change {}

        record Refused(Refusal refusal) implements Change {}
    }

    private static Change to(AuthState after) {
        return new Change.To(after);
    }

    private static Change refused(Refusal refusal) {
        return new Change.Refused(refusal);
    }

    /// Applies an auth command and returns its outcome.
    ///
    /// @param index the index of the log entry that contains the command
    Outcome apply(EntryBatch batch, int keyspace, AuthCommand command, long index) {
        Keyspace before = batch.keyspace(keyspace);
        if (command.hasLogin()) {
            return login(before, command.getLogin(), index);
        }
        return switch (change(before.auth(), command)) {
            case Change.Refused(var refusal) -> new Outcome.Refused(refusal);
            case Change.To(var after) -> {
                if (after != before.auth()) {
                    if (after.bytes() > BYTES_MAX && after.bytes() > before.auth().bytes()) {
                        yield new Outcome.Refused(Refusal.NO_SPACE);
                    }
                    batch.setAuth(keyspace, after);
                    takeTokens(keyspace, command);
                }
                long revision = before.revision();
                yield new Outcome.Applied(response(command, headers.at(revision)), revision);
            }
        };
    }

    private Outcome login(Keyspace keyspace, Login login, long index) {
        AuthState auth = keyspace.auth();
        if (!auth.enabled()) {
            return new Outcome.Refused(Refusal.AUTH_NOT_ENABLED);
        }
        if (auth.revision() != login.getAuthRevision()) {
            return new Outcome.Refused(Refusal.OLD_AUTH_REVISION);
        }
        String token = login.getTokenPrefix() + "." + index;
        tokens.given(keyspace.id(), login.getUser(), token);
        return new Outcome.Applied(
                AuthenticateResponse.newBuilder()
                        .setHeader(headers.at(keyspace.revision()))
                        .setToken(token)
                        .build(),
                keyspace.revision());
    }

    /// Invalidates the tokens that a change revokes.
    private void takeTokens(int keyspace, AuthCommand command) {
        switch (command.getOperationCase()) {
            case DISABLE -> tokens.takenAll(keyspace);
            case USER_DELETE -> tokens.taken(keyspace, command.getUserDelete().getName());
            case USER_CHANGE_PASSWORD ->
                    tokens.taken(keyspace, command.getUserChangePassword().getName());
            case ENABLE,
                    USER_ADD,
                    USER_GRANT_ROLE,
                    USER_REVOKE_ROLE,
                    ROLE_ADD,
                    ROLE_DELETE,
                    ROLE_GRANT_PERMISSION,
                    ROLE_REVOKE_PERMISSION,
                    LOGIN,
                    OPERATION_NOT_SET -> {
                // Existing tokens remain valid.
            }
        }
    }

    private static Change change(AuthState auth, AuthCommand command) {
        return switch (command.getOperationCase()) {
            case ENABLE -> enable(auth);
            case DISABLE -> to(auth.enabled() ? auth.disable() : auth);
            case USER_ADD -> addUser(auth, command.getUserAdd());
            case USER_DELETE -> deleteUser(auth, command.getUserDelete().getName());
            case USER_CHANGE_PASSWORD -> changePassword(auth, command.getUserChangePassword());
            case USER_GRANT_ROLE -> grantRole(auth, command.getUserGrantRole());
            case USER_REVOKE_ROLE -> revokeRole(auth, command.getUserRevokeRole());
            case ROLE_ADD -> addRole(auth, command.getRoleAdd().getName());
            case ROLE_DELETE -> deleteRole(auth, command.getRoleDelete().getRole());
            case ROLE_GRANT_PERMISSION -> grantPermission(auth, command.getRoleGrantPermission());
            case ROLE_REVOKE_PERMISSION ->
                    revokePermission(auth, command.getRoleRevokePermission());
            case LOGIN, OPERATION_NOT_SET ->
                    throw new IllegalStateException(
                            "the Raft log holds a change of users that this version of Lattice does not know, so this node needs a newer version");
        };
    }

    private static Change enable(AuthState auth) {
        if (auth.enabled()) {
            return to(auth);
        }
        User root = auth.user(AuthState.ROOT);
        if (root == null) {
            return refused(Refusal.NO_ROOT_USER);
        }
        return root.getRolesList().contains(AuthState.ROOT)
                ? to(auth.enable())
                : refused(Refusal.NO_ROOT_ROLE);
    }

    private static Change addUser(AuthState auth, AuthUserAddRequest request) {
        if (request.getName().isEmpty()) {
            return refused(Refusal.USER_EMPTY);
        }
        if (auth.user(request.getName()) != null) {
            return refused(Refusal.USER_EXISTS);
        }
        return to(
                auth.with(
                        User.newBuilder()
                                .setName(ByteString.copyFromUtf8(request.getName()))
                                .setPassword(hash(request.getHashedPassword()))
                                .setOptions(request.getOptions())
                                .build()));
    }

    /// Decodes a password hash. It arrives as Base64 text, because etcd replicates it that way.
    private static ByteString hash(String base64) {
        return ByteString.copyFrom(Base64.getDecoder().decode(base64));
    }

    private static Change deleteUser(AuthState auth, String name) {
        if (auth.enabled() && name.equals(AuthState.ROOT)) {
            return refused(Refusal.INVALID_AUTH_MANAGEMENT);
        }
        return auth.user(name) == null
                ? refused(Refusal.USER_NOT_FOUND)
                : to(auth.withoutUser(name));
    }

    private static Change changePassword(AuthState auth, AuthUserChangePasswordRequest request) {
        User user = auth.user(request.getName());
        if (user == null) {
            return refused(Refusal.USER_NOT_FOUND);
        }
        ByteString password =
                user.getOptions().getNoPassword()
                        ? ByteString.EMPTY
                        : hash(request.getHashedPassword());
        return to(auth.with(user.toBuilder().setPassword(password).build()));
    }

    private static Change grantRole(AuthState auth, AuthUserGrantRoleRequest request) {
        User user = auth.user(request.getUser());
        if (user == null) {
            return refused(Refusal.USER_NOT_FOUND);
        }
        String role = request.getRole();
        // The root role does not have to exist: it has all permissions anyway.
        if (!role.equals(AuthState.ROOT) && auth.role(role) == null) {
            return refused(Refusal.ROLE_NOT_FOUND);
        }
        if (user.getRolesList().contains(role)) {
            return to(auth);
        }
        List<String> roles = new ArrayList<>(user.getRolesList());
        roles.add(role);
        roles.sort(AuthState.NAME_ORDER);
        return to(auth.with(user.toBuilder().clearRoles().addAllRoles(roles).build()));
    }

    private static Change revokeRole(AuthState auth, AuthUserRevokeRoleRequest request) {
        String name = request.getName();
        String role = request.getRole();
        if (auth.enabled() && name.equals(AuthState.ROOT) && role.equals(AuthState.ROOT)) {
            return refused(Refusal.INVALID_AUTH_MANAGEMENT);
        }
        User user = auth.user(name);
        if (user == null) {
            return refused(Refusal.USER_NOT_FOUND);
        }
        return user.getRolesList().contains(role)
                ? to(auth.with(AuthState.withoutRole(user, role)))
                : refused(Refusal.ROLE_NOT_GRANTED);
    }

    private static Change addRole(AuthState auth, String name) {
        if (name.isEmpty()) {
            return refused(Refusal.ROLE_EMPTY);
        }
        return auth.role(name) != null
                ? refused(Refusal.ROLE_EXISTS)
                : to(auth.with(Role.newBuilder().setName(ByteString.copyFromUtf8(name)).build()));
    }

    private static Change deleteRole(AuthState auth, String name) {
        if (auth.enabled() && name.equals(AuthState.ROOT)) {
            return refused(Refusal.INVALID_AUTH_MANAGEMENT);
        }
        return auth.role(name) == null
                ? refused(Refusal.ROLE_NOT_FOUND)
                : to(auth.withoutRole(name));
    }

    private static Change grantPermission(AuthState auth, AuthRoleGrantPermissionRequest request) {
        if (!request.hasPerm()) {
            return refused(Refusal.PERMISSION_NOT_GIVEN);
        }
        Permission given = request.getPerm();
        if (!isRange(given.getKey(), given.getRangeEnd())) {
            return refused(Refusal.INVALID_AUTH_MANAGEMENT);
        }
        Role role = auth.role(request.getName());
        if (role == null) {
            return refused(Refusal.ROLE_NOT_FOUND);
        }
        List<Permission> permissions = new ArrayList<>(role.getKeyPermissionList());
        permissions.removeIf(known -> isSameRange(known, given.getKey(), given.getRangeEnd()));
        permissions.add(given);
        permissions.sort(PERMISSION_ORDER);
        return to(auth.with(withPermissions(role, permissions)));
    }

    private static boolean isRange(ByteString key, ByteString rangeEnd) {
        return !key.isEmpty()
                && (rangeEnd.isEmpty()
                        || rangeEnd.equals(ZERO)
                        || KEY_ORDER.compare(key, rangeEnd) < 0);
    }

    private static boolean isSameRange(Permission known, ByteString key, ByteString rangeEnd) {
        return known.getKey().equals(key) && known.getRangeEnd().equals(rangeEnd);
    }

    private static Role withPermissions(Role role, List<Permission> permissions) {
        return role.toBuilder().clearKeyPermission().addAllKeyPermission(permissions).build();
    }

    private static Change revokePermission(
            AuthState auth, AuthRoleRevokePermissionRequest request) {
        Role role = auth.role(request.getRole());
        if (role == null) {
            return refused(Refusal.ROLE_NOT_FOUND);
        }
        List<Permission> permissions = new ArrayList<>(role.getKeyPermissionList());
        return permissions.removeIf(
                        known -> isSameRange(known, request.getKey(), request.getRangeEnd()))
                ? to(auth.with(withPermissions(role, permissions)))
                : refused(Refusal.PERMISSION_NOT_GRANTED);
    }

    private static Message response(AuthCommand command, ResponseHeader header) {
        return switch (command.getOperationCase()) {
            case ENABLE -> AuthEnableResponse.newBuilder().setHeader(header).build();
            case DISABLE -> AuthDisableResponse.newBuilder().setHeader(header).build();
            case USER_ADD -> AuthUserAddResponse.newBuilder().setHeader(header).build();
            case USER_DELETE -> AuthUserDeleteResponse.newBuilder().setHeader(header).build();
            case USER_CHANGE_PASSWORD ->
                    AuthUserChangePasswordResponse.newBuilder().setHeader(header).build();
            case USER_GRANT_ROLE ->
                    AuthUserGrantRoleResponse.newBuilder().setHeader(header).build();
            case USER_REVOKE_ROLE ->
                    AuthUserRevokeRoleResponse.newBuilder().setHeader(header).build();
            case ROLE_ADD -> AuthRoleAddResponse.newBuilder().setHeader(header).build();
            case ROLE_DELETE -> AuthRoleDeleteResponse.newBuilder().setHeader(header).build();
            case ROLE_GRANT_PERMISSION ->
                    AuthRoleGrantPermissionResponse.newBuilder().setHeader(header).build();
            case ROLE_REVOKE_PERMISSION ->
                    AuthRoleRevokePermissionResponse.newBuilder().setHeader(header).build();
            case LOGIN, OPERATION_NOT_SET ->
                    throw new IllegalStateException("internal error: no change of users or roles");
        };
    }
}
