package io.lattice.server.adoption;

import com.google.protobuf.ByteString;
import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.lattice.proto.authpb.Role;
import io.lattice.proto.authpb.User;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthRoleGetRequest;
import io.lattice.proto.etcdserverpb.AuthUserGetRequest;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// Asks etcd for a user's present roles, so that the user can renew leases while changed users are being copied. Each
/// question takes an entry in etcd's log, so an answer is kept until the next change. Thread-safe.
final class SourceRoles {

    private final SourceMember member;
    private final Map<String, Answer> answers = new ConcurrentHashMap<>();

    /// An answer has no roles if the user is deleted.
    private record Answer(long authRevision, Optional<List<Role>> roles) {}

    SourceRoles(SourceMember member) {
        this.member = member;
    }

    /// Returns a state with one user of the copy, who has the roles that etcd has had since a revision of its users.
    AuthState of(AuthState copied, String name, long authRevision, Deadline deadline) {
        answers.values().removeIf(known -> known.authRevision() < authRevision);
        Answer answer = answers.get(name);
        if (answer == null || answer.authRevision() < authRevision) {
            answer = new Answer(authRevision, roles(name, deadline));
            answers.put(name, answer);
        }
        List<Role> roles =
                answer.roles().orElseThrow(() -> new RefusalException(Refusal.USER_NOT_FOUND));
        User.Builder user = User.newBuilder().setName(ByteString.copyFromUtf8(name));
        roles.forEach(role -> user.addRolesBytes(role.getName()));
        return AuthState.of(true, copied.revision(), List.of(user.build()), roles);
    }

    private Optional<List<Role>> roles(String user, Deadline deadline) {
        var request = AuthUserGetRequest.newBuilder().setName(user).build();
        try {
            List<String> names =
                    member.send(AuthGrpc.getUserGetMethod(), request, deadline).getRolesList();
            return Optional.of(names.stream().map(name -> role(name, deadline)).toList());
        } catch (StatusRuntimeException e) {
            if (SourceMember.is(e, Refusal.USER_NOT_FOUND)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private Role role(String name, Deadline deadline) {
        Role.Builder role = Role.newBuilder().setName(ByteString.copyFromUtf8(name));
        // The role root can be granted although it was never added.
        if (!name.equals(AuthState.ROOT)) {
            var request = AuthRoleGetRequest.newBuilder().setRole(name).build();
            role.addAllKeyPermission(
                    member.send(AuthGrpc.getRoleGetMethod(), request, deadline).getPermList());
        }
        return role.build();
    }
}
