package io.lattice.gateway.auth;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Metadata;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.audit.AuditLog;
import io.lattice.proto.command.Command;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.Requester;
import io.lattice.statemachine.txn.Caller;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// What a call says about who asks: a token, or else the common name of its client's certificate. Nothing is looked at before
/// somebody wants to know, and nobody does for tenants without authentication. Any thread.
public final class Credentials implements Caller {
    private static final Logger LOG = LoggerFactory.getLogger(Credentials.class);

    /// Log entries that a node may lack of what others have answered.
    private static final long LAG_MAX = 100_000;

    private static final Context.Key<Credentials> KEY = Context.key("lattice-credentials");
    private static final Metadata.Key<String> TOKEN =
            Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
    private static final String SCHEME = "Bearer ";

    private final Tokens tokens;
    private final Tenant tenant;
    private final @Nullable String token;
    private final @Nullable String commonName;
    private final AuditLog.UserNote note;

    /// Whether the token counts for the whole call once it was good.
    private final boolean lasting;

    /// Whom the token of a lasting call was good for.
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
    }

    /// @param commonName null if the client has no certificate, or it doesn't count
    Credentials(Tokens tokens, Tenant tenant, Metadata headers, @Nullable String commonName) {
        this(tokens, tenant, token(headers), commonName, AuditLog.userNote(), false);
    }

    /// A context for a call that may take longer than its token is good for: it stays in the name of the user that it came in. What
    /// that user may do is still looked at with each step.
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

    private static @Nullable String token(Metadata headers) {
        Iterable<String> given = headers.getAll(TOKEN);
        if (given == null) {
            given = headers.getAll(AUTHORIZATION);
        }
        if (given == null) {
            return null;
        }
        String first = given.iterator().next();
        return first.startsWith(SCHEME) ? first.substring(SCHEME.length()) : first;
    }

    /// Those of the call under way on this thread; nobody's if no client called.
    public static Caller current() {
        Credentials current = KEY.get();
        return current == null ? Caller.UNKNOWN : current;
    }

    /// Has a command say who asks for it, if the tenant's users count.
    ///
    /// @param auth the newest state of users that is known here
    /// @throws RefusalException if the call names itself wrongly
    public static void sign(Command.Builder command, AuthState auth) {
        if (!auth.enabled()) {
            return;
        }
        Requester requester = current().in(auth);
        if (requester.isKnown()) {
            command.setRequester(
                    io.lattice.proto.command.Requester.newBuilder()
                            // In bytes: of a name that is no UTF-8 this node would otherwise apply
                            // another one than the others.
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
                throw new RefusalException(Refusal.INVALID_TOKEN);
            }
            // One from before a change of users and roles isn't good for all steps, if for any.
            user = lasting && requester.revision() >= auth.revision() ? requester.name() : null;
        } else if (commonName != null) {
            requester = new Requester(commonName, auth.revision());
        } else {
            return Requester.NOBODY;
        }
        note.user(requester.name());
        return requester;
    }

    /// Tells the audit log who calls, before the first request of a stream.
    void introduce(AuthState auth) {
        if (auth.enabled()) {
            try {
                var _ = in(auth);
            } catch (RefusalException e) {
                LOG.trace("a stream begins with credentials that aren't good", e);
            }
        }
    }

    /// Whether the token comes from a log entry that this node hasn't applied.
    ///
    /// @param enabled whether authentication is on, as far as this node knows: if not, a token from far ahead is another cluster's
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
