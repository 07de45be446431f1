package io.lattice.gateway.watch;

import com.google.protobuf.ByteString;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.txn.Caller;
import io.lattice.statemachine.txn.Permissions;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Decides which keys the client of one watch stream may watch. Used on the stream's event loop,
/// except for [#hasChanged].
final class WatchAccess {
    private final Supplier<AuthState> auth;
    private final Caller credentials;
    private final Caller user;

    /// The state against which the open watchers were last checked.
    private volatile AuthState checked;

    /// Creates the check.
    ///
    /// @param auth returns the latest users and roles. A change must show there before the events
    ///     that follow it are published
    /// @param credentials must be valid whenever a watcher is created, as in etcd
    /// @param user keeps the open watchers, even after its token has expired
    WatchAccess(Supplier<AuthState> auth, Caller credentials, Caller user) {
        this.auth = auth;
        this.credentials = credentials;
        this.user = user;
        this.checked = auth.get();
    }

    /// Returns the reason why the client may not create a watcher, or null if it may. The range is
    /// given as in a create request.
    @Nullable Refusal refusal(ByteString key, ByteString rangeEnd) {
        try {
            return credentials.permissions(auth.get()).read(key, rangeEnd);
        } catch (RefusalException e) {
            return e.refusal();
        }
    }

    /// Returns whether users or roles have changed since the last [#takeChange].
    boolean hasChanged() {
        return auth.get() != checked;
    }

    /// Returns the permissions against which the caller must now check all open watchers.
    Permissions takeChange() {
        AuthState now = auth.get();
        checked = now;
        return user.permissions(now);
    }
}
