package io.lattice.server.adoption;

import io.grpc.StatusRuntimeException;
import io.lattice.proto.authpb.Role;
import io.lattice.proto.authpb.User;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthRoleGetRequest;
import io.lattice.proto.etcdserverpb.AuthUserGetRequest;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.txn.Refusal;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Asks etcd whether single users still have the permissions that the copy knows. Their certificates can then renew leases
/// while the changed users are being copied. It remembers one answer for each user of the copy. Thread-safe.
final class KeptAccess {
    // Guarded by this.
    private Map<String, Boolean> answers = new ConcurrentHashMap<>();
    private long answeredRevision;

    /// Returns whether a user has lost neither its account nor a permission at a revision of etcd's users.
    boolean test(SourceMember member, long authRevision, AuthState copied, String name) {
        User user = copied.user(name);
        if (user == null) {
            return false;
        }
        return answersAt(authRevision).computeIfAbsent(name, _ -> ask(member, copied, user));
    }

    private synchronized Map<String, Boolean> answersAt(long authRevision) {
        if (authRevision != answeredRevision) {
            answers = new ConcurrentHashMap<>();
            answeredRevision = authRevision;
        }
        return answers;
    }

    private static boolean ask(SourceMember member, AuthState copied, User user) {
        try {
            List<String> roles =
                    member.call(
                                    AuthGrpc.getUserGetMethod(),
                                    AuthUserGetRequest.newBuilder()
                                            .setNameBytes(user.getName())
                                            .build())
                            .getRolesList();
            return roles.contains(AuthState.ROOT)
                    || user.getRolesList().stream()
                            .allMatch(role ->
                                    roles.contains(role) && stillGrants(member, copied.role(role)));
        } catch (StatusRuntimeException e) {
            if (SourceMember.is(e, Refusal.USER_NOT_FOUND)) {
                return false;
            }
            throw e;
        }
    }

    private static boolean stillGrants(SourceMember member, @Nullable Role copied) {
        return copied == null
                || Set.copyOf(
                                member.call(
                                                AuthGrpc.getRoleGetMethod(),
                                                AuthRoleGetRequest.newBuilder()
                                                        .setRoleBytes(copied.getName())
                                                        .build())
                                        .getPermList())
                        .containsAll(copied.getKeyPermissionList());
    }
}
