package io.lattice.gateway.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.security.SignMethod;
import io.lattice.gateway.security.TokenKeys;
import io.lattice.statemachine.auth.Requester;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SignedTokensTest {
    private static final Tenant DEFAULT = TestTenants.of(1);
    private static final Tenant ACME = TestTenants.of(2, "acme");

    @TempDir Path directory;

    private Instant now = Instant.ofEpochSecond(1_800_000_000);
    private TokenKeys keys;
    private SignedTokens tokens;

    @BeforeEach
    void makeSecret() throws Exception {
        Path secret = Files.writeString(directory.resolve("secret"), "a secret\n");
        keys = TokenKeys.load(SignMethod.HS256, secret, null);
        tokens = new SignedTokens(keys, Duration.ofMinutes(5), "default", () -> now);
    }

    private String give(Tenant tenant) {
        return Objects.requireNonNull(tokens.give(tenant, "ann", 7));
    }

    private String signed(String header, String claims) {
        String text = base64(header) + "." + base64(claims);
        byte[] signature = keys.sign(text.getBytes(StandardCharsets.UTF_8));
        return text + "." + Base64.getUrlEncoder().withoutPadding().encodeToString(signature);
    }

    private static String base64(String text) {
        return Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void aTokenSaysWhoItIsUntilItsTimeIsOver() {
        String token = give(DEFAULT);

        assertThat(tokens.find(DEFAULT, token, 9)).isEqualTo(new Requester("ann", 7));
        now = now.plusSeconds(299);
        assertThat(tokens.find(DEFAULT, token, 9)).isNotNull();
        now = now.plusSeconds(1);
        assertThat(tokens.find(DEFAULT, token, 9)).isNull();
    }

    @Test
    void aTokenIsForOneTenant() {
        assertThat(tokens.find(ACME, give(ACME), 9)).isNotNull();
        assertThat(tokens.find(DEFAULT, give(ACME), 9)).isNull();
        assertThat(tokens.find(ACME, give(DEFAULT), 9)).isNull();
    }

    @Test
    void aTokenIsVoidForALaterTenantOfTheSameName() {
        assertThat(tokens.find(ACME.routedTo(ACME.group(), 12, 12), give(ACME), 9)).isNull();
    }

    @Test
    void aTokenThatAnEtcdWouldTakeIsTaken() {
        String claims = "{\"username\":\"bob\",\"revision\":3.0}";

        assertThat(tokens.find(DEFAULT, signed("{\"alg\":\"HS256\",\"typ\":\"JWT\"}", claims), 9))
                .isEqualTo(new Requester("bob", 3));
        assertThat(tokens.find(DEFAULT, signed("{\"alg\":\"none\"}", claims), 9)).isNull();
        assertThat(tokens.find(DEFAULT, signed("{\"alg\":\"HS512\"}", claims), 9)).isNull();
        assertThat(tokens.find(DEFAULT, signed("{\"alg\":\"HS256\"}", "{}"), 9)).isNull();
        assertThat(tokens.find(DEFAULT, signed("{\"alg\":\"HS256\"}", "[]"), 9)).isNull();
    }

    @Test
    void whatIsNoTokenIsNobody() {
        String token = give(DEFAULT);

        for (String wrong :
                new String[] {
                    "", ".", "..", "a.b.c", token.substring(1), token + "A", "qYSxFXAGnvqbSfHc.42"
                }) {
            assertThat(tokens.find(DEFAULT, wrong, 9)).as(wrong).isNull();
        }
        String[] parts = token.split("\\.");
        String other = base64("{\"exp\":9999999999,\"revision\":7,\"username\":\"root\"}");
        assertThat(tokens.find(DEFAULT, parts[0] + "." + other + "." + parts[2], 9)).isNull();
    }
}
