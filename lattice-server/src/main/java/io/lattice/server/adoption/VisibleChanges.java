package io.lattice.server.adoption;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.lattice.proto.authpb.Role;
import io.lattice.proto.authpb.User;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthRoleListRequest;
import io.lattice.proto.etcdserverpb.AuthUserListRequest;
import io.lattice.statemachine.auth.AuthState;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Finds out without a snapshot that no password has changed since etcd's users were copied. Each change takes one auth
/// revision. If the visible additions and deletions account for all revisions, none is left for a password.
/// Thread-safe.
final class VisibleChanges {

    /// The limit on the users and roles that one attempt reads, because each takes an entry in etcd's log.
    private static final int READS_MAX = 200;

    /// A script may make its next change while the last one is being counted.
    private static final int ATTEMPTS = 5;

    private final SourceMember member;
    private final AuthState copied;

    // Guarded by this. The new grants are ordered by their last change, because a script tends
    // to change the same subjects next.
    private final SequencedMap<Subject, Integer> grants = new LinkedHashMap<>();
    private long explainedRevision;
    private long unexplainedRevision;

    /// A user or a role.
    private record Subject(String name, boolean isUser) {}

    VisibleChanges(SourceMember member, AuthState copied) {
        this.member = member;
        this.copied = copied;
    }

    /// Returns whether every password is certainly unchanged up to a revision of etcd's users.
    synchronized boolean keepPasswords(long authRevision) {
        long revision = authRevision;
        for (int attempt = 0;
                attempt < ATTEMPTS
                        && authRevision > Math.max(explainedRevision, unexplainedRevision);
                attempt++) {
            long counted = count(revision - copied.revision());
            long latest = member.authStatus().getAuthRevision();
            if (counted == latest - copied.revision()) {
                explainedRevision = latest;
            } else if (latest == revision) {
                unexplainedRevision = latest;
            }
            revision = latest;
        }
        return authRevision <= explainedRevision;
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

        grants.keySet().removeIf(known -> !(known.isUser() ? users : roles).contains(known.name()));
        users.forEach(name -> enlist(new Subject(name, true), copiedUsers));
        roles.forEach(name -> enlist(new Subject(name, false), copiedRoles));
        counted += grants.values().stream().mapToLong(Integer::longValue).sum();

        Iterator<Subject> unread = grants.keySet().stream().limit(READS_MAX).toList().iterator();
        while (counted < enough && unread.hasNext()) {
            counted += read(unread.next());
        }
        return counted;
    }

    private void enlist(Subject subject, Set<String> copiedNames) {
        if (grants.putIfAbsent(subject, 0) == null && !copiedNames.contains(subject.name())) {
            grants.putFirst(subject, 0);
        }
    }

    /// Returns the number of a subject's new grants that were not known yet.
    private int read(Subject subject) {
        int found = subject.isUser() ? newRoles(subject.name()) : newPermissions(subject.name());
        int known = grants.getOrDefault(subject, 0);
        if (found <= known) {
            return 0;
        }
        grants.putFirst(subject, found);
        return found - known;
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
