package io.lattice.server.adoption;

import com.google.common.base.Suppliers;
import io.grpc.StatusRuntimeException;
import io.lattice.proto.authpb.Role;
import io.lattice.proto.authpb.User;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.txn.Refusal;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/// Asks etcd what the copy's users have kept up to a later revision of its users. They can then renew leases while the
/// changes are being copied. It remembers the answers. Thread-safe.
final class KeptAccess {
    private final SourceMember member;
    private final AuthState copied;
    private final long authRevision;
    private final Map<String, Boolean> permissions = new ConcurrentHashMap<>();
    private final Supplier<Boolean> passwords;

    KeptAccess(SourceMember member, AuthState copied, long authRevision) {
        this.member = member;
        this.copied = copied;
        this.authRevision = authRevision;
        this.passwords =
                Suppliers.memoize(
                        () -> new VisibleChanges(member, copied).keepPasswords(authRevision));
    }

    boolean isAbout(AuthState users, long revision) {
        return users.equals(copied) && revision == authRevision;
    }

    /// Returns whether certainly no password has changed. The member must have the copy's history.
    boolean keepsPasswords() {
        return passwords.get();
    }

    /// Returns whether a user has lost neither its account nor a permission.
    boolean keepsPermissions(String name) {
        User user = copied.user(name);
        return user != null && permissions.computeIfAbsent(name, _ -> ask(user));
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
