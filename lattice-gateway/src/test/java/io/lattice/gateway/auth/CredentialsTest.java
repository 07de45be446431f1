package io.lattice.gateway.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Context;
import io.grpc.Metadata;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.TestPools;
import io.lattice.gateway.rpc.TokenWitness;
import io.lattice.gateway.security.SignMethod;
import io.lattice.gateway.security.TokenKeys;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.Requester;
import io.lattice.proto.peer.TokenHolder;
import io.lattice.statemachine.auth.AuthState;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CredentialsTest {
    private static final AuthState USERS = AuthState.of(true, 7, List.of(), List.of());

    @TempDir Path directory;

    private static Command signedBy(String commonName) {
        Credentials caller =
                new Credentials(
                        new SimpleTokens(
                                Duration.ofSeconds(300),
                                System::nanoTime,
                                TestPools.of(Limit.TOKENS, 100_000)),
                        TestTenants.of(1),
                        new Metadata(),
                        commonName);
        Command.Builder command = Command.newBuilder();
        caller.in(Context.ROOT).run(() -> Credentials.sign(command, USERS));
        return command.build();
    }

    @Test
    void aCommandSaysWhoAsksForIt() {
        assertThat(signedBy("ann").getRequester().getName()).isEqualTo("ann");
        assertThat(signedBy("ann").getRequester().getAuthRevision()).isEqualTo(7);
    }

    /// The node that proposes a command applies it as it made it, the others as they read it.
    @Test
    void aNameThatIsNoUtf8IsTheSameToAllNodes() throws Exception {
        Command made = signedBy("\uD800");

        Command read = Command.parseFrom(made.toByteArray());

        assertThat(made.getRequester().getName()).isEqualTo(read.getRequester().getName());
    }

    @Test
    void aCallThatWaitsLongerThanItsTokenIsGoodForStaysInTheNameOfItsUser() {
        long[] now = {0};
        SimpleTokens tokens =
                new SimpleTokens(
                        Duration.ofSeconds(300), () -> now[0], TestPools.of(Limit.TOKENS, 100_000));
        tokens.given(1, "ann", "token.1");
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), "token.1");
        Context call = new Credentials(tokens, TestTenants.of(1), headers, null).in(Context.ROOT);
        Context waiting = Credentials.lasting(call);
        assertThat(userOf(waiting)).isEqualTo("ann");

        now[0] = Duration.ofSeconds(301).toNanos();

        assertThat(userOf(waiting)).isEqualTo("ann");
        assertThatThrownBy(() -> userOf(call)).hasMessage("etcdserver: invalid auth token");
        assertThatThrownBy(() -> userOf(Credentials.lasting(call)))
                .as("a call that comes now")
                .hasMessage("etcdserver: invalid auth token");
    }

    @Test
    void anotherMemberVouchesForATokenUntilItExpiresOrTheUsersChange() throws Exception {
        long[] now = {0};
        SimpleTokens tokens =
                new SimpleTokens(
                        Duration.ofSeconds(300), () -> now[0], TestPools.of(Limit.TOKENS, 1));
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), "forgotten.1");
        TokenHolder holder = TokenHolder.newBuilder().setUser("ann").setAuthRevision(7).build();

        Credentials caller =
                Context.ROOT
                        .withValue(TokenWitness.VOUCHED, holder)
                        .call(() -> new Credentials(tokens, TestTenants.of(1), headers, null));

        assertThat(caller.in(USERS).name()).isEqualTo("ann");
        assertThatThrownBy(() -> caller.in(AuthState.of(true, 8, List.of(), List.of())))
                .hasMessage("etcdserver: invalid auth token");
        now[0] = Duration.ofSeconds(301).toNanos();
        assertThatThrownBy(() -> caller.in(USERS)).hasMessage("etcdserver: invalid auth token");
    }

    @Test
    void onlyACallThatWaitsKeepsTheUserOfItsEarlierAttempt() throws Exception {
        SignedTokens tokens =
                new SignedTokens(
                        TokenKeys.load(
                                SignMethod.HS256,
                                Files.writeString(directory.resolve("secret"), "a secret\n"),
                                null),
                        Duration.ofMinutes(5),
                        "default",
                        InstantSource.system());
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), "invalid");
        Context call = new Credentials(tokens, TestTenants.of(1), headers, null).in(Context.ROOT);
        Context waiting = Credentials.lasting(call);

        call.run(() -> Credentials.keepUser("ann"));
        waiting.run(() -> Credentials.keepUser("ann"));

        assertThat(userOf(Credentials.asRoot(waiting))).isEqualTo("root");
        assertThat(userOf(waiting)).isEqualTo("ann");
        assertThatThrownBy(() -> userOf(call)).hasMessage("etcdserver: invalid auth token");
    }

    /// A grant of a lease takes it, a put doesn't.
    @Test
    void aSignedTokenFromBeforeAChangeOfUsersStaysOneInACallThatWaits() throws Exception {
        Path secret = Files.writeString(directory.resolve("secret"), "a secret\n");
        SignedTokens tokens =
                new SignedTokens(
                        TokenKeys.load(SignMethod.HS256, secret, null),
                        Duration.ofMinutes(5),
                        "default",
                        InstantSource.system());
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
                Objects.requireNonNull(
                        tokens.give(TestTenants.of(1), "ann", USERS.revision() - 1)));
        Context waiting =
                Credentials.lasting(
                        new Credentials(tokens, TestTenants.of(1), headers, null).in(Context.ROOT));

        assertThat(requesterOf(waiting).getAuthRevision()).isEqualTo(USERS.revision() - 1);
        assertThat(requesterOf(waiting).getAuthRevision()).isEqualTo(USERS.revision() - 1);
    }

    private static String userOf(Context call) {
        return requesterOf(call).getName();
    }

    private static Requester requesterOf(Context call) {
        Command.Builder command = Command.newBuilder();
        call.run(() -> Credentials.sign(command, USERS));
        return command.getRequester();
    }
}
