package io.lattice.gateway.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.TestPools;
import io.lattice.proto.etcdserverpb.AuthenticateRequest;
import org.junit.jupiter.api.Test;

/// Anybody may send names and passwords of any length.
class LoginTest {
    private static AuthenticateRequest kept(String name, String password) {
        return Login.whatCounts(
                AuthenticateRequest.newBuilder().setName(name).setPassword(password).build());
    }

    @Test
    void ofALongLoginThatWaitsLittleIsKept() {
        AuthenticateRequest kept = kept("n".repeat(1 << 20), "p".repeat(1 << 20));

        assertThat(kept.getSerializedSize()).isLessThan(1_000);
        assertThat(AuthService.refusal(kept.getName())).isNotNull();
    }

    @Test
    void whatIsKeptOfAPasswordFitsAsAllOfIt() {
        String emoji = "\uD83D\uDE00";
        try (Passwords passwords = new Passwords(4, TestPools.of(Limit.PASSWORD_HASHES, 10))) {
            for (String password :
                    new String[] {"short", "x".repeat(71) + emoji, emoji.repeat(40)}) {
                String hash = passwords.hash(password);

                assertThat(Passwords.fits(kept("ann", password).getPassword(), hash)).isTrue();
            }
        }
    }

    @Test
    void aNameHasABound() {
        assertThat(AuthService.refusal("\u00E9".repeat(256))).isNull();
        assertThat(AuthService.refusal("\u00E9".repeat(257)))
                .extracting(status -> status.getDescription())
                .isEqualTo(
                        "lattice: the user name is too long: it has 514 bytes, and the limit is 512");
    }
}
