package io.lattice.gateway.auth;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.Share;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.rpc.CommandResponder;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.Headers;
import io.lattice.gateway.rpc.LinearizableGate;
import io.lattice.gateway.rpc.Releasing;
import io.lattice.gateway.rpc.Reply;
import io.lattice.gateway.rpc.RequestLimits;
import io.lattice.gateway.rpc.WritePacer;
import io.lattice.proto.authpb.Permission;
import io.lattice.proto.authpb.Role;
import io.lattice.proto.authpb.User;
import io.lattice.proto.command.AuthCommand;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.AuthDisableRequest;
import io.lattice.proto.etcdserverpb.AuthDisableResponse;
import io.lattice.proto.etcdserverpb.AuthEnableRequest;
import io.lattice.proto.etcdserverpb.AuthEnableResponse;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthRoleAddRequest;
import io.lattice.proto.etcdserverpb.AuthRoleAddResponse;
import io.lattice.proto.etcdserverpb.AuthRoleDeleteRequest;
import io.lattice.proto.etcdserverpb.AuthRoleDeleteResponse;
import io.lattice.proto.etcdserverpb.AuthRoleGetRequest;
import io.lattice.proto.etcdserverpb.AuthRoleGetResponse;
import io.lattice.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.lattice.proto.etcdserverpb.AuthRoleGrantPermissionResponse;
import io.lattice.proto.etcdserverpb.AuthRoleListRequest;
import io.lattice.proto.etcdserverpb.AuthRoleListResponse;
import io.lattice.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.lattice.proto.etcdserverpb.AuthRoleRevokePermissionResponse;
import io.lattice.proto.etcdserverpb.AuthStatusRequest;
import io.lattice.proto.etcdserverpb.AuthStatusResponse;
import io.lattice.proto.etcdserverpb.AuthUserAddRequest;
import io.lattice.proto.etcdserverpb.AuthUserAddResponse;
import io.lattice.proto.etcdserverpb.AuthUserChangePasswordRequest;
import io.lattice.proto.etcdserverpb.AuthUserChangePasswordResponse;
import io.lattice.proto.etcdserverpb.AuthUserDeleteRequest;
import io.lattice.proto.etcdserverpb.AuthUserDeleteResponse;
import io.lattice.proto.etcdserverpb.AuthUserGetRequest;
import io.lattice.proto.etcdserverpb.AuthUserGetResponse;
import io.lattice.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.lattice.proto.etcdserverpb.AuthUserGrantRoleResponse;
import io.lattice.proto.etcdserverpb.AuthUserListRequest;
import io.lattice.proto.etcdserverpb.AuthUserListResponse;
import io.lattice.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import io.lattice.proto.etcdserverpb.AuthUserRevokeRoleResponse;
import io.lattice.proto.etcdserverpb.AuthenticateRequest;
import io.lattice.proto.etcdserverpb.AuthenticateResponse;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.txn.Caller;
import io.lattice.statemachine.txn.Permissions;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Implements etcd's `etcdserverpb.Auth` service, which manages users, roles and logins. Changes go
/// through the Raft log, and the caller's permission is checked when they are applied. Reads are
/// linearizable, as in etcd. Passwords are hashed here, before they are proposed.
final class AuthService extends AuthGrpc.AuthImplBase {
    private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

    /// The permission of the root role, regardless of what was granted to it.
    private static final Permission EVERYTHING =
            Permission.newBuilder()
                    .setPermType(Permission.Type.READWRITE)
                    .setRangeEnd(ZERO)
                    .build();

    /// Maximum length of a user name in UTF-8. Each of the user's tokens and leases stores the
    /// name.
    static final int NAME_BYTES_MAX = 512;

    /// Maximum length of a role name in UTF-8. The name is a key in a snapshot, and etcd cannot
    /// modify a longer key.
    private static final int ROLE_NAME_BYTES_MAX = 32_768;

    /// Upper bound on the memory of a user, role or permission, excluding its text.
    private static final int ENTRY_BYTES = 256;

    private static final Status PASSWORD_TOO_LONG =
            Status.UNKNOWN.withDescription(
                    "bcrypt: password length exceeds " + Passwords.BYTES_MAX + " bytes");

    private final GroupHandle group;
    private final Headers headers;
    private final LinearizableGate gate;
    private final RequestLimits limits;
    private final WritePacer writes;
    private final Passwords passwords;
    private final Login login;
    private final Pool memory;
    private final boolean refusesLockouts;

    /// Creates the service for a Raft group.
    ///
    /// @param gate makes reads linearizable
    /// @param memory bounds the bytes of users, roles and permissions
    /// @param refusesLockouts whether [Lockouts] are refused
    AuthService(
            GroupHandle group,
            Headers headers,
            LinearizableGate gate,
            RequestLimits limits,
            WritePacer writes,
            Tokens tokens,
            Passwords passwords,
            Pool memory,
            boolean refusesLockouts) {
        this.refusesLockouts = refusesLockouts;
        this.memory = memory;
        this.group = group;
        this.headers = headers;
        this.gate = gate;
        this.limits = limits;
        this.writes = writes;
        this.passwords = passwords;
        this.login = new Login(group, headers, gate, tokens, passwords);
    }

    @Override
    public void authenticate(
            AuthenticateRequest request, StreamObserver<AuthenticateResponse> observer) {
        login.begin(Tenant.current(), request, new Reply<>(observer));
    }

    /// Responds from the current auth state after a linearizable read barrier.
    private <A> void read(StreamObserver<A> observer, Function<Reading, A> reading) {
        Reply<A> reply = new Reply<>(observer);
        int keyspace = Tenant.current().keyspace();
        Caller caller = Credentials.current();
        gate.await(
                () ->
                        reply.guard(() -> {
                            Reading found;
                            try (ReadView view = group.store().view()) {
                                found =
                                        new Reading(
                                                view.auth(keyspace),
                                                headers.at(view.revision(keyspace)),
                                                caller);
                            }
                            reply.ok(reading.apply(found));
                        }),
                reply::fail);
    }

    /// The auth state that a read is served from, with the response header and the caller.
    private record Reading(AuthState auth, ResponseHeader header, Caller caller) {
        /// Refuses the read unless the caller has the root role or is otherwise allowed.
        ///
        /// @param others tests the names of users that are allowed without the root role
        void requireRootOr(Predicate<String> others) {
            Permissions permissions = caller.permissions(auth);
            Refusal refusal = permissions.root();
            if (refusal != null && !others.test(permissions.requester().name())) {
                throw new RefusalException(refusal);
            }
        }

        void requireRoot() {
            requireRootOr(_ -> false);
        }
    }

    /// Returns the auth status to any caller. If the call carries a token, it must be valid.
    @Override
    public void authStatus(AuthStatusRequest request, StreamObserver<AuthStatusResponse> observer) {
        read(
                observer,
                at -> {
                    var _ = at.caller.permissions(at.auth);
                    return AuthStatusResponse.newBuilder()
                            .setHeader(at.header)
                            .setEnabled(at.auth.enabled())
                            .setAuthRevision(at.auth.revision())
                            .build();
                });
    }

    @Override
    public void userGet(AuthUserGetRequest request, StreamObserver<AuthUserGetResponse> observer) {
        read(
                observer,
                at -> {
                    at.requireRootOr(name -> name.equals(request.getName()));
                    User user = at.auth.user(request.getName());
                    if (user == null) {
                        throw new RefusalException(Refusal.USER_NOT_FOUND);
                    }
                    return AuthUserGetResponse.newBuilder()
                            .setHeader(at.header)
                            .addAllRoles(user.getRolesList())
                            .build();
                });
    }

    @Override
    public void userList(
            AuthUserListRequest request, StreamObserver<AuthUserListResponse> observer) {
        read(
                observer,
                at -> {
                    at.requireRoot();
                    AuthUserListResponse.Builder response =
                            AuthUserListResponse.newBuilder().setHeader(at.header);
                    at.auth.users().forEach(user -> response.addUsersBytes(user.getName()));
                    return response.build();
                });
    }

    @Override
    public void roleGet(AuthRoleGetRequest request, StreamObserver<AuthRoleGetResponse> observer) {
        read(
                observer,
                at -> {
                    at.requireRootOr(name -> hasRole(at.auth, name, request.getRole()));
                    Role role = at.auth.role(request.getRole());
                    if (role == null) {
                        throw new RefusalException(Refusal.ROLE_NOT_FOUND);
                    }
                    AuthRoleGetResponse.Builder response =
                            AuthRoleGetResponse.newBuilder().setHeader(at.header);
                    return request.getRole().equals(AuthState.ROOT)
                            ? response.addPerm(EVERYTHING).build()
                            : response.addAllPerm(role.getKeyPermissionList()).build();
                });
    }

    private static boolean hasRole(AuthState auth, String name, String role) {
        User user = auth.user(name);
        return user != null && user.getRolesList().contains(role);
    }

    @Override
    public void roleList(
            AuthRoleListRequest request, StreamObserver<AuthRoleListResponse> observer) {
        read(
                observer,
                at -> {
                    at.requireRoot();
                    AuthRoleListResponse.Builder response =
                            AuthRoleListResponse.newBuilder().setHeader(at.header);
                    at.auth.roles().forEach(role -> response.addRolesBytes(role.getName()));
                    return response.build();
                });
    }

    @Override
    public void authEnable(AuthEnableRequest request, StreamObserver<AuthEnableResponse> observer) {
        propose(observer, AuthCommand.newBuilder().setEnable(request));
    }

    @Override
    public void authDisable(
            AuthDisableRequest request, StreamObserver<AuthDisableResponse> observer) {
        propose(observer, AuthCommand.newBuilder().setDisable(request));
    }

    @Override
    public void userAdd(AuthUserAddRequest request, StreamObserver<AuthUserAddResponse> observer) {
        Status refusal = refusal(request.getName());
        if (refusal != null) {
            new Reply<>(observer).fail(refusal);
            return;
        }
        // Only the server may set the hash, so a value from the client is discarded.
        AuthUserAddRequest.Builder kept = request.toBuilder().clearPassword().clearHashedPassword();
        if (request.getOptions().getNoPassword()) {
            propose(observer, AuthCommand.newBuilder().setUserAdd(kept));
        } else {
            hash(
                    observer,
                    request.getPassword(),
                    hash -> AuthCommand.newBuilder().setUserAdd(kept.setHashedPassword(hash)));
        }
    }

    /// Returns the status that refuses a user name as too long, or null if the name is acceptable.
    static @Nullable Status refusal(String name) {
        int bytes = name.getBytes(StandardCharsets.UTF_8).length;
        return bytes <= NAME_BYTES_MAX
                ? null
                : Status.INVALID_ARGUMENT.withDescription(
                        "lattice: the user name is too long: it has %d bytes, and the limit is %d"
                                .formatted(bytes, NAME_BYTES_MAX));
    }

    /// Changes a user's password. After a change to the empty password, no password matches.
    @Override
    public void userChangePassword(
            AuthUserChangePasswordRequest request,
            StreamObserver<AuthUserChangePasswordResponse> observer) {
        Status refusal = refusal(request.getName());
        if (refusal != null) {
            new Reply<>(observer).fail(refusal);
            return;
        }
        AuthUserChangePasswordRequest.Builder kept =
                request.toBuilder().clearPassword().clearHashedPassword();
        if (request.getPassword().isEmpty()) {
            propose(observer, AuthCommand.newBuilder().setUserChangePassword(kept));
        } else {
            hash(
                    observer,
                    request.getPassword(),
                    hash ->
                            AuthCommand.newBuilder()
                                    .setUserChangePassword(kept.setHashedPassword(hash)));
        }
    }

    /// Hashes a password and proposes a command that contains the hash. An unauthorized caller is
    /// refused first, because hashing is expensive.
    private <A> void hash(
            StreamObserver<A> observer, String password, Function<String, AuthCommand.Builder> of) {
        Reply<A> reply = new Reply<>(observer);
        if (password.getBytes(StandardCharsets.UTF_8).length > Passwords.BYTES_MAX) {
            reply.fail(PASSWORD_TOO_LONG);
            return;
        }
        Context context = Context.current();
        int keyspace = Tenant.current().keyspace();
        Caller caller = Credentials.current();
        Runnable hashing =
                context.wrap(() -> {
                    String hash = passwords.hash(password);
                    propose(reply, of.apply(base64(hash)));
                });
        gate.awaitApplied(
                () ->
                        reply.guard(() -> {
                            Refusal refusal = caller.permissions(group.auth(keyspace)).root();
                            if (refusal == null) {
                                passwords.run(keyspace, reply, hashing);
                            } else {
                                reply.fail(ErrorMapper.status(refusal));
                            }
                        }),
                reply::fail);
    }

    private static String base64(String hash) {
        return Base64.getEncoder().encodeToString(hash.getBytes(StandardCharsets.US_ASCII));
    }

    @Override
    public void userDelete(
            AuthUserDeleteRequest request, StreamObserver<AuthUserDeleteResponse> observer) {
        propose(observer, AuthCommand.newBuilder().setUserDelete(request));
    }

    @Override
    public void userGrantRole(
            AuthUserGrantRoleRequest request, StreamObserver<AuthUserGrantRoleResponse> observer) {
        propose(observer, AuthCommand.newBuilder().setUserGrantRole(request));
    }

    @Override
    public void userRevokeRole(
            AuthUserRevokeRoleRequest request,
            StreamObserver<AuthUserRevokeRoleResponse> observer) {
        propose(observer, AuthCommand.newBuilder().setUserRevokeRole(request));
    }

    @Override
    public void roleAdd(AuthRoleAddRequest request, StreamObserver<AuthRoleAddResponse> observer) {
        int bytes = request.getNameBytes().size();
        if (bytes > ROLE_NAME_BYTES_MAX) {
            new Reply<>(observer)
                    .fail(
                            Status.INVALID_ARGUMENT.withDescription(
                                    "lattice: the role name is too long: it has %d bytes, and the limit is %d"
                                            .formatted(bytes, ROLE_NAME_BYTES_MAX)));
            return;
        }
        propose(observer, AuthCommand.newBuilder().setRoleAdd(request));
    }

    @Override
    public void roleDelete(
            AuthRoleDeleteRequest request, StreamObserver<AuthRoleDeleteResponse> observer) {
        propose(observer, AuthCommand.newBuilder().setRoleDelete(request));
    }

    @Override
    public void roleGrantPermission(
            AuthRoleGrantPermissionRequest request,
            StreamObserver<AuthRoleGrantPermissionResponse> observer) {
        propose(observer, AuthCommand.newBuilder().setRoleGrantPermission(request));
    }

    @Override
    public void roleRevokePermission(
            AuthRoleRevokePermissionRequest request,
            StreamObserver<AuthRoleRevokePermissionResponse> observer) {
        propose(observer, AuthCommand.newBuilder().setRoleRevokePermission(request));
    }

    private <A> void propose(StreamObserver<A> observer, AuthCommand.Builder change) {
        Reply<A> reply = new Reply<>(observer);
        reply.guard(() -> propose(reply, change));
    }

    private <A> void propose(Reply<A> reply, AuthCommand.Builder change) {
        if (!locksOut(change)) {
            submit(reply, change);
            return;
        }
        // This node may not have applied the user that was just added through another.
        Runnable recheck =
                Context.current()
                        .wrap(() -> {
                            if (locksOut(change)) {
                                reply.fail(Lockouts.REFUSAL);
                            } else {
                                submit(reply, change);
                            }
                        });
        gate.awaitApplied(() -> reply.guard(recheck), reply::fail);
    }

    /// A caller without the role root gets etcd's refusal instead, and learns nothing about the users.
    private boolean locksOut(AuthCommand.Builder change) {
        AuthState auth = group.auth(Tenant.current().keyspace());
        return refusesLockouts
                && Lockouts.locksOut(auth, change.build(), Credentials.certifiedUser())
                && Credentials.current().permissions(auth).root() == null;
    }

    private <A> void submit(Reply<A> reply, AuthCommand.Builder change) {
        Tenant tenant = Tenant.current();
        Command.Builder command = tenant.route().command().setAuth(change);
        Credentials.sign(command, group.auth(tenant.keyspace()));
        if (limits.isTooLarge(command.getAuth().getSerializedSize())) {
            throw new RefusalException(Refusal.REQUEST_TOO_LARGE);
        }
        CommandResponder<A> answer = new CommandResponder<>(reply);
        if (!grows(command.getAuth())) {
            writes.propose(command.build(), answer);
            return;
        }
        Share share = memory.of(tenant.keyspace());
        long bytes = ENTRY_BYTES + (long) command.getAuth().getSerializedSize();
        share.take(bytes);
        Runnable release = () -> share.release(bytes);
        writes.propose(command.build(), reply, new Releasing(release, answer), release);
    }

    private static boolean grows(AuthCommand change) {
        return change.hasUserAdd()
                || change.hasUserGrantRole()
                || change.hasRoleAdd()
                || change.hasRoleGrantPermission();
    }
}
