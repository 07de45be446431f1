package io.lattice.server.adoption;

import io.grpc.StatusRuntimeException;
import io.lattice.proto.authpb.Role;
import io.lattice.proto.authpb.User;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.txn.Refusal;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Asks etcd what the copy's users have kept up to a later revision of its users. They can then renew leases while the
/// changes are being copied. It remembers the answers. Thread-safe.
final class KeptAccess {
    private final SourceMember member;
    private final AuthState copied;
    private final VisibleChanges changes;

    /// The last answer about each user of the copy.
    private final Map<String, Answer> answers = new ConcurrentHashMap<>();

    private record Answer(long authRevision, boolean kept) {}

    KeptAccess(SourceMember member, AuthState copied) {
        this.member = member;
        this.copied = copied;
        this.changes = new VisibleChanges(member, copied);
    }

    boolean isAbout(AuthState users) {
        return users.equals(copied);
    }

    /// Returns whether certainly no password has changed. The member must have the copy's history.
    boolean keepsPasswords(long authRevision) {
        return changes.keepPasswords(authRevision);
    }

    /// Returns whether a user has lost neither its account nor a permission.
    boolean keepsPermissions(long authRevision, String name) {
        User user = copied.user(name);
        return user != null
                && answers.compute(
                                name,
                                (_, last) ->
                                        last != null && last.authRevision() >= authRevision
                                                ? last
                                                : new Answer(authRevision, ask(user)))
                        .kept();
    }

    private boolean ask(User user) {
        try {
            Set<String> roles = member.roles(user.getName().toStringUtf8());
            return roles.contains(AuthState.ROOT)
                    || user.getRolesList().stream()
                            .allMatch(role -> roles.contains(role) && stillGrants(role));
        } catch (StatusRuntimeException e) {
            if (SourceMember.is(e, Refusal.USER_NOT_FOUND)) {
                return false;
            }
            throw e;
        }
    }

    private boolean stillGrants(String name) {
        Role role = copied.role(name);
        return role == null || member.permissions(name).containsAll(role.getKeyPermissionList());
    }
}
