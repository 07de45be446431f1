package io.lattice.gateway.auth;

import io.grpc.Status;
import io.lattice.proto.authpb.User;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.Requester;
import io.lattice.statemachine.txn.Caller;
import io.lattice.statemachine.txn.RefusalException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Detects that the user of an open stream has lost a permission that the stream may rely on, or
/// that authentication was enabled under a stream whose user lacks the root role, and supplies the
/// status to end the stream with. The status is UNAVAILABLE, so clients reopen the stream and each
/// watcher is authorized again.
///
/// Thread-safe. A check costs one comparison while users and roles do not change.
final class StreamAccess implements Supplier<@Nullable Status> {
    private static final Logger LOG = LoggerFactory.getLogger(StreamAccess.class);

    private static final Status CHANGED =
            Status.UNAVAILABLE.withDescription(
                    "lattice: the permissions of the stream's user have changed: open it again");

    private final Supplier<AuthState> auth;
    private final Caller caller;

    // Guarded by this.
    private AuthState checked;

    /// Remembered, because the stream may outlast the caller's token.
    private @Nullable String user;

    StreamAccess(Supplier<AuthState> auth, Caller caller) {
        this.auth = auth;
        this.caller = caller;
        this.checked = auth.get();
        this.user = userIn(checked);
    }

    @Override
    public synchronized @Nullable Status get() {
        AuthState now = auth.get();
        if (now == checked) {
            return null;
        }
        if (user == null) {
            user = userIn(now);
        }
        if (now.enabled() && hasLost(now)) {
            return CHANGED;
        }
        checked = now;
        return null;
    }

    private boolean hasLost(AuthState now) {
        if (checked.enabled()) {
            return user != null && now.hasRestricted(user, checked);
        }
        User account = user == null ? null : now.user(user);
        return account == null || !account.getRolesList().contains(AuthState.ROOT);
    }

    private @Nullable String userIn(AuthState state) {
        if (!state.enabled()) {
            return null;
        }
        try {
            Requester requester = caller.in(state);
            return requester.isKnown() ? requester.name() : null;
        } catch (RefusalException e) {
            LOG.trace("a stream has credentials that are not valid", e);
            return null;
        }
    }
}
