package io.lattice.server.adoption;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.lattice.proto.authpb.Role;
import io.lattice.proto.authpb.User;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthRoleListRequest;
import io.lattice.proto.etcdserverpb.AuthUserListRequest;
import io.lattice.statemachine.auth.AuthState;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Finds out without a snapshot that no password has changed since etcd's users were copied. Each change takes one auth
/// revision. If the visible additions and deletions account for all revisions, none is left for a password.
record VisibleChanges(SourceMember member, AuthState copied) {

    /// The limit on the users and roles that one attempt reads, because each takes an entry in etcd's log.
    private static final int READS_MAX = 200;

    /// A script may make its next change while the last one is being counted.
    private static final int ATTEMPTS = 5;

    /// Returns whether every password is certainly unchanged up to a revision of etcd's users.
    boolean keepPasswords(long authRevision) {
        long revision = authRevision;
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            long counted = count(revision - copied.revision());
            long latest = member.authStatus().getAuthRevision();
            if (latest == revision) {
                return counted == revision - copied.revision();
            }
            revision = latest;
        }
        return false;
    }

    /// Counts changes until it has enough. Revocations do not count, because one deletion can cause many.
    private long count(long enough) {
        Set<String> users =
                Set.copyOf(
                        member.call(
                                        AuthGrpc.getUserListMethod(),
                                        AuthUserListRequest.getDefaultInstance())
                                .getUsersList());
        Set<String> roles =
                Set.copyOf(
                        member.call(
                                        AuthGrpc.getRoleListMethod(),
                                        AuthRoleListRequest.getDefaultInstance())
                                .getRolesList());
        Set<String> copiedUsers = names(copied.users().stream().map(User::getName));
        Set<String> copiedRoles = names(copied.roles().stream().map(Role::getName));
        long counted = Sets.symmetricDifference(users, copiedUsers).size();
        counted += Sets.symmetricDifference(roles, copiedRoles).size();

        // New users and roles come first, because most grants are theirs.
        Deque<IntSupplier> grants = new ArrayDeque<>();
        users.forEach(name ->
                (copiedUsers.contains(name) ? grants : grants.reversed())
                        .addLast(() -> newRoles(name)));
        roles.forEach(name ->
                (copiedRoles.contains(name) ? grants : grants.reversed())
                        .addLast(() -> newPermissions(name)));
        for (int reads = 0; reads < READS_MAX && counted < enough && !grants.isEmpty(); reads++) {
            counted += grants.remove().getAsInt();
        }
        return counted;
    }

    private static Set<String> names(Stream<ByteString> names) {
        return names.map(ByteString::toStringUtf8).collect(Collectors.toSet());
    }

    private int newRoles(String name) {
        User before = Objects.requireNonNullElse(copied.user(name), User.getDefaultInstance());
        return Sets.difference(member.roles(name), Set.copyOf(before.getRolesList())).size();
    }

    private int newPermissions(String name) {
        if (name.equals(AuthState.ROOT)) {
            // etcd shows a permission for this role that nobody has granted.
            return 0;
        }
        Role before = Objects.requireNonNullElse(copied.role(name), Role.getDefaultInstance());
        return Sets.difference(member.permissions(name), Set.copyOf(before.getKeyPermissionList()))
                .size();
    }
}
