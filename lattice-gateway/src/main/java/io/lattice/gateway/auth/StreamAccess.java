package io.lattice.gateway.auth;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Status;
import io.lattice.proto.authpb.User;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.v3electionpb.LeaderRequest;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.Requester;
import io.lattice.statemachine.inspect.Prefixes;
import io.lattice.statemachine.txn.Caller;
import io.lattice.statemachine.txn.Permissions;
import io.lattice.statemachine.txn.RefusalException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Decides whether an open stream may go on after users or roles have changed. The stream ends if
/// its user is unknown, was deleted, has logged in with a password that has changed since, or may
/// no longer make the stream's request. The status is UNAVAILABLE, so clients log in again and
/// reopen the stream. A watch stream checks the keys of each watcher itself, with [#currentUser].
///
/// Thread-safe. A check costs one comparison while users and roles do not change.
public final class StreamAccess {
    private static final Logger LOG = LoggerFactory.getLogger(StreamAccess.class);
    private static final Context.Key<StreamAccess> KEY = Context.key("lattice-stream-access");

    private static final Status CHANGED =
            Status.UNAVAILABLE.withDescription(
                    "lattice: the permissions of the stream's user have changed. Open the stream again.");

    private final Supplier<AuthState> auth;
    private final Caller caller;

    // Guarded by this.
    private AuthState checked;
    private Predicate<Permissions> need = _ -> true;

    /// Remembered, because the stream may outlast the caller's token.
    private @Nullable Login login;

    /// A user's name, and the hash of the password that it had when it was identified.
    private record Login(String name, ByteString password) {}

    StreamAccess(Supplier<AuthState> auth, Caller caller) {
        this.auth = auth;
        this.caller = caller;
        this.checked = auth.get();
        this.login = identify(checked);
    }

    /// Returns the user of the stream that this thread is opening. Unlike the call's [Credentials],
    /// it outlasts its token. It resolves to nobody in a state in which it cannot be trusted.
    public static Caller currentUser() {
        StreamAccess current = KEY.get();
        return current == null ? Caller.UNKNOWN : current::user;
    }

    Context in(Context context) {
        return context.withValue(KEY, this);
    }

    /// Records what the stream needs for a request, before the service receives it. A request of a
    /// kind that is not listed needs the root role.
    synchronized void serve(Object request) {
        need =
                switch (request) {
                    case WatchRequest _ -> _ -> true;
                    case RangeRequest range -> reading(range.getKey(), range.getRangeEnd());
                    case LeaderRequest election -> {
                        ByteString prefix = election.getName().concat(ByteString.copyFromUtf8("/"));
                        yield reading(prefix, Prefixes.end(prefix));
                    }
                    default -> permissions -> permissions.root() == null;
                };
    }

    private static Predicate<Permissions> reading(ByteString key, ByteString rangeEnd) {
        return permissions -> permissions.read(key, rangeEnd) == null;
    }

    /// Returns the status to end the stream with, or null if it may go on.
    synchronized @Nullable Status denial() {
        AuthState now = auth.get();
        if (now == checked) {
            return null;
        }
        if (now.enabled()) {
            Requester user = user(now);
            if (!user.isKnown() || !need.test(new Permissions(now, user))) {
                return CHANGED;
            }
        }
        checked = now;
        return null;
    }

    private synchronized Requester user(AuthState state) {
        if (login == null) {
            login = identify(state);
        }
        if (login == null) {
            return Requester.NOBODY;
        }
        User account = state.user(login.name);
        return account != null
                        && (caller.isCertified() || account.getPassword().equals(login.password))
                ? new Requester(login.name, state.revision())
                : Requester.NOBODY;
    }

    private @Nullable Login identify(AuthState state) {
        if (!state.enabled()) {
            return null;
        }
        try {
            Requester requester = caller.in(state);
            // A token of an earlier auth revision may be older than the user's password.
            User account =
                    requester.isKnown() && requester.revision() >= state.revision()
                            ? state.user(requester.name())
                            : null;
            return account == null ? null : new Login(requester.name(), account.getPassword());
        } catch (RefusalException e) {
            LOG.trace("a stream has credentials that are not valid", e);
            return null;
        }
    }
}
