package io.lattice.gateway.auth;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Metadata;
import io.lattice.gateway.admission.CallTrace;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.audit.AuditLog;
import io.lattice.gateway.rpc.TokenWitness;
import io.lattice.gateway.wire.AuthToken;
import io.lattice.proto.command.Command;
import io.lattice.proto.peer.TokenHolder;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.Requester;
import io.lattice.statemachine.txn.Caller;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The credentials that a call carries: an auth token or, without one, the common name of the
/// client's certificate. They are validated lazily, and never for tenants that have authentication
/// disabled. Thread-safe.
public final class Credentials implements Caller {
    private static final Logger LOG = LoggerFactory.getLogger(Credentials.class);

    /// The number of log entries by which this node may plausibly lag behind other nodes.
    private static final long LAG_MAX = 100_000;

    private static final Context.Key<Credentials> KEY = Context.key("lattice-credentials");

    private final Tokens tokens;
    private final Tenant tenant;
    private final @Nullable String token;
    private final @Nullable String commonName;
    private final AuditLog.UserNote note;
    private final LongFunction<@Nullable Requester> borrowed;

    /// Whether the token stays valid for the whole call once it has been validated.
    private final boolean lasting;

    /// The user for whom the token was validated, if the credentials are lasting.
    private volatile @Nullable String user;

    private Credentials(
            Tokens tokens,
            Tenant tenant,
            @Nullable String token,
            @Nullable String commonName,
            AuditLog.UserNote note,
            boolean lasting) {
        this.tokens = tokens;
        this.tenant = tenant;
        this.token = token;
        this.commonName = commonName;
        this.note = note;
        this.lasting = lasting;
        TokenHolder vouched = TokenWitness.VOUCHED.get();
        this.borrowed =
                vouched != null && tokens instanceof SimpleTokens simple
                        ? simple.borrow(vouched)
                        : _ -> null;
    }

    /// Reads the credentials of a call.
    ///
    /// @param commonName null if the client has no certificate or the certificate must not identify
    ///     a user
    Credentials(Tokens tokens, Tenant tenant, Metadata headers, @Nullable String commonName) {
        this(tokens, tenant, AuthToken.of(headers), commonName, CallTrace.userNote(), false);
    }

    /// Returns a context for a call that may outlive its token. The call keeps the user for whom
    /// the token was first validated. That user's permissions are still checked at each step.
    public static Context lasting(Context context) {
        Credentials given = KEY.get(context);
        return given == null
                ? context
                : new Credentials(
                                given.tokens,
                                given.tenant,
                                given.token,
                                given.commonName,
                                given.note,
                                true)
                        .in(context);
    }

    /// Returns the user that the current call keeps, or null if it is not [#lasting] or no token has
    /// been validated for it.
    public static @Nullable String keptUser() {
        Credentials current = KEY.get();
        return current == null ? null : current.user;
    }

    /// Lets the current call, which is [#lasting], keep the [#keptUser] of its earlier attempt.
    public static void keepUser(String name) {
        Credentials current = KEY.get();
        if (current != null && current.lasting) {
            current.user = name;
            current.note.user(name);
        }
    }

    /// Returns a context for a step that the node takes on its own account during a call.
    public static Context asRoot(Context context) {
        Credentials given = KEY.get(context);
        return given == null
                ? context
                : new Credentials(given.tokens, given.tenant, null, AuthState.ROOT, _ -> {}, false)
                        .in(context);
    }

    /// Returns the credentials of the call that this thread is handling, or an unknown caller
    /// outside a client call.
    public static Caller current() {
        Credentials current = KEY.get();
        return current == null ? Caller.UNKNOWN : current;
    }

    /// Returns the user that the current call's certificate names, even if it has a token, or null.
    static @Nullable String certifiedUser() {
        Credentials current = KEY.get();
        return current == null ? null : current.commonName;
    }

    /// Records the current caller in a command if the tenant has authentication enabled.
    ///
    /// @param auth the latest auth state on this node
    /// @throws RefusalException if the call's token is invalid
    public static void sign(Command.Builder command, AuthState auth) {
        if (!auth.enabled()) {
            return;
        }
        Requester requester = current().in(auth);
        if (requester.isKnown()) {
            command.setRequester(
                    io.lattice.proto.command.Requester.newBuilder()
                            // Set as bytes. If the name is not valid UTF-8, this node would
                            // otherwise apply a different name than the other nodes.
                            .setNameBytes(ByteString.copyFromUtf8(requester.name()))
                            .setAuthRevision(requester.revision()));
        }
    }

    @Override
    public Requester in(AuthState auth) {
        Requester requester;
        String known = user;
        if (known != null) {
            return new Requester(known, auth.revision());
        } else if (token != null) {
            requester = tokens.find(tenant, token, auth.revision());
            if (requester == null) {
                requester = borrowed.apply(auth.revision());
            }
            if (requester == null) {
                throw new RefusalException(Refusal.INVALID_TOKEN);
            }
            // A token issued before a change of users or roles must not be kept for later steps. It
            // may not even be valid for this one.
            user = lasting && requester.revision() >= auth.revision() ? requester.name() : null;
        } else if (commonName != null) {
            requester = new Requester(commonName, auth.revision());
        } else {
            return Requester.NOBODY;
        }
        note.user(requester.name());
        return requester;
    }

    @Override
    public boolean isCertified() {
        return token == null && commonName != null;
    }

    boolean hasToken() {
        return token != null;
    }

    /// Reports the caller to the audit log before the call's first request.
    ///
    /// @return the user's name, or an empty string if there is none
    String introduce(AuthState auth) {
        if (auth.enabled()) {
            try {
                return in(auth).name();
            } catch (RefusalException e) {
                LOG.trace("a call begins with credentials that aren't good", e);
            }
        }
        return "";
    }

    /// Returns whether the token was issued by a log entry that this node has not applied yet.
    ///
    /// @param enabled whether authentication is enabled on this node. If it is not, a token with an
    ///     index far ahead is assumed to be from another cluster
    boolean areAhead(BooleanSupplier enabled, LongSupplier appliedIndex) {
        if (token == null || !(tokens instanceof SimpleTokens)) {
            return false;
        }
        long ahead = SimpleTokens.indexOf(token) - appliedIndex.getAsLong();
        return ahead > 0 && (ahead <= LAG_MAX || enabled.getAsBoolean());
    }

    Context in(Context context) {
        return context.withValue(KEY, this);
    }
}
