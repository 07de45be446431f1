package io.lattice.gateway.auth;

import io.grpc.Status;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.rpc.CommandResponder;
import io.lattice.gateway.rpc.Headers;
import io.lattice.gateway.rpc.LinearizableGate;
import io.lattice.gateway.rpc.Reply;
import io.lattice.proto.authpb.User;
import io.lattice.proto.command.AuthCommand;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.AuthenticateRequest;
import io.lattice.proto.etcdserverpb.AuthenticateResponse;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;

/// Implements the Authenticate call, which exchanges a user name and password for a token. The
/// password is verified on this node against the current auth state. A JSON Web Token
/// ([SignedTokens]) is then signed locally, whereas a simple token ([SimpleTokens]) is issued by
/// proposing a login command to Raft. If users or roles change before that command is applied, the
/// password is verified again, for at most ten attempts in all.
final class Login {
    private static final int ATTEMPTS_MAX = 10;

    private static final Status WITHOUT_PASSWORD =
            Status.UNKNOWN.withDescription(
                    "auth: authentication failed, password was given for no password user");
    private static final Status CANNOT_SIGN =
            Status.UNKNOWN.withDescription("auth: token signing attempted with verify-only key");

    private final GroupHandle group;
    private final Headers headers;
    private final LinearizableGate gate;
    private final Tokens tokens;
    private final Passwords passwords;

    Login(
            GroupHandle group,
            Headers headers,
            LinearizableGate gate,
            Tokens tokens,
            Passwords passwords) {
        this.group = group;
        this.headers = headers;
        this.gate = gate;
        this.tokens = tokens;
        this.passwords = passwords;
    }

    void begin(Tenant tenant, AuthenticateRequest request, Reply<AuthenticateResponse> reply) {
        attempt(new Attempt(tenant, whatCounts(request), reply, 1));
    }

    /// Returns the request with an overlong name or password truncated. This bounds memory, since
    /// any client may try to log in and many attempts may be queued.
    static AuthenticateRequest whatCounts(AuthenticateRequest request) {
        return AuthenticateRequest.newBuilder()
                .setName(start(request.getName(), AuthService.NAME_BYTES_MAX + 1))
                // Keep one extra character, because the last one may be half of a surrogate pair.
                .setPassword(start(request.getPassword(), Passwords.BYTES_MAX + 1))
                .build();
    }

    private static String start(String text, int charsMax) {
        return text.substring(0, Math.min(text.length(), charsMax));
    }

    private record Attempt(
            Tenant tenant,
            AuthenticateRequest request,
            Reply<AuthenticateResponse> reply,
            int number) {}

    private void attempt(Attempt attempt) {
        Reply<AuthenticateResponse> reply = attempt.reply;
        int keyspace = attempt.tenant.keyspace();
        gate.awaitApplied(
                () ->
                        reply.guard(() -> {
                            AuthState auth = group.auth(keyspace);
                            if (!auth.enabled()) {
                                throw new RefusalException(Refusal.AUTH_NOT_ENABLED);
                            }
                            passwords.run(keyspace, reply, () -> check(attempt, auth));
                        }),
                reply::fail);
    }

    private void check(Attempt attempt, AuthState auth) {
        String password = attempt.request.getPassword();
        User user = auth.user(attempt.request.getName());
        if (user == null) {
            passwords.pretend(password);
            throw new RefusalException(Refusal.AUTH_FAILED);
        }
        if (user.getOptions().getNoPassword()) {
            attempt.reply.fail(WITHOUT_PASSWORD);
            return;
        }
        if (!Passwords.fits(password, user.getPassword().toStringUtf8())) {
            throw new RefusalException(Refusal.AUTH_FAILED);
        }
        switch (tokens) {
            case SimpleTokens simple -> propose(attempt, auth, simple.newPrefix());
            case SignedTokens signed -> sign(attempt, auth, signed);
        }
    }

    private void sign(Attempt attempt, AuthState auth, SignedTokens signed) {
        String token = signed.give(attempt.tenant, attempt.request.getName(), auth.revision());
        if (token == null) {
            attempt.reply.fail(CANNOT_SIGN);
            return;
        }
        long revision;
        try (ReadView view = group.store().view()) {
            revision = view.revision(attempt.tenant.keyspace());
        }
        attempt.reply.ok(
                AuthenticateResponse.newBuilder()
                        .setHeader(headers.at(revision))
                        .setToken(token)
                        .build());
    }

    private void propose(Attempt attempt, AuthState auth, String prefix) {
        Command command =
                attempt.tenant
                        .route()
                        .command()
                        .setAuth(
                                AuthCommand.newBuilder()
                                        .setLogin(
                                                io.lattice.proto.command.Login.newBuilder()
                                                        .setUser(attempt.request.getName())
                                                        .setTokenPrefix(prefix)
                                                        .setAuthRevision(auth.revision())))
                        .build();
        CommandResponder<AuthenticateResponse> answer = new CommandResponder<>(attempt.reply);
        group.proposer()
                .propose(
                        command,
                        new Proposer.Completion() {
                            @Override
                            public void done(Outcome outcome) {
                                if (outcome.equals(new Outcome.Refused(Refusal.OLD_AUTH_REVISION))
                                        && attempt.number < ATTEMPTS_MAX) {
                                    again(attempt);
                                } else {
                                    answer.done(outcome);
                                }
                            }

                            @Override
                            public void failed(ProposalFailure failure) {
                                answer.failed(failure);
                            }
                        });
    }

    /// Retries the login on a password thread, so that it does not run on the apply thread.
    private void again(Attempt attempt) {
        Attempt next =
                new Attempt(attempt.tenant, attempt.request, attempt.reply, attempt.number + 1);
        attempt.reply.guard(
                () -> passwords.run(attempt.tenant.keyspace(), attempt.reply, () -> attempt(next)));
    }
}
