package io.lattice.gateway.auth;

import io.grpc.Status;
import io.lattice.proto.authpb.User;
import io.lattice.proto.command.AuthCommand;
import io.lattice.statemachine.auth.AuthState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Recognizes a change of users after which its caller could not act as root any more, and so could not
/// undo it. That takes a user with the role root that has a password, or that the caller's certificate names.
final class Lockouts {
    static final Status REFUSAL =
            Status.FAILED_PRECONDITION.withDescription(
                    "lattice: this change would lock you out, because no user with the role root would have a password or be named by your certificate. First add one with `etcdctl user add NAME` and `etcdctl user grant-role NAME root`, or use the certificate of such a user.");

    private Lockouts() {}

    /// Returns whether a change locks its caller out. It does not if it will be refused for another reason.
    ///
    /// @param certified the user that the caller's certificate names, or null
    static boolean locksOut(AuthState auth, AuthCommand change, @Nullable String certified) {
        if (!auth.enabled()) {
            User root = auth.user(AuthState.ROOT);
            return change.hasEnable()
                    && root != null
                    && isRoot(root)
                    && usableRoots(auth, certified).isEmpty();
        }
        String loser = loser(change, certified);
        return loser != null && usableRoots(auth, certified).equals(List.of(loser));
    }

    /// Returns the user as whom the caller cannot act as root after a change, or null.
    private static @Nullable String loser(AuthCommand change, @Nullable String certified) {
        if (change.hasUserChangePassword()) {
            String name = change.getUserChangePassword().getName();
            boolean removed = change.getUserChangePassword().getHashedPassword().isEmpty();
            return removed && !name.equals(certified) ? name : null;
        }
        String name = null;
        if (change.hasUserDelete()) {
            name = change.getUserDelete().getName();
        } else if (change.getUserRevokeRole().getRole().equals(AuthState.ROOT)) {
            name = change.getUserRevokeRole().getName();
        }
        // etcd has an error of its own for these changes of the user root.
        return AuthState.ROOT.equals(name) ? null : name;
    }

    private static List<String> usableRoots(AuthState auth, @Nullable String certified) {
        return auth.users().stream()
                .filter(Lockouts::isRoot)
                .filter(user ->
                        (!user.getPassword().isEmpty() && !user.getOptions().getNoPassword())
                                || user.getName().toStringUtf8().equals(certified))
                .map(user -> user.getName().toStringUtf8())
                .toList();
    }

    private static boolean isRoot(User user) {
        return user.getRolesList().contains(AuthState.ROOT);
    }
}
