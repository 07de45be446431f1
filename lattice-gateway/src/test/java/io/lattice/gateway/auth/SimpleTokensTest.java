package io.lattice.gateway.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.TestPools;
import io.lattice.statemachine.auth.Requester;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class SimpleTokensTest {
    private final AtomicLong now = new AtomicLong(Long.MAX_VALUE - 1);
    private final SimpleTokens tokens =
            new SimpleTokens(
                    Duration.ofSeconds(300), now::get, TestPools.of(Limit.TOKENS, 100_000));

    private void pass(int seconds) {
        now.addAndGet(Duration.ofSeconds(seconds).toNanos());
    }

    @Test
    void aTokenIsGoodUntilItWasNotUsedForAWhile() {
        tokens.given(1, "ann", "a.1");
        pass(299);
        assertThat(tokens.find(TestTenants.of(1), "a.1", 7)).isEqualTo(new Requester("ann", 7));
        pass(299);
        assertThat(tokens.find(TestTenants.of(1), "a.1", 8)).isEqualTo(new Requester("ann", 8));
        pass(301);

        assertThat(tokens.find(TestTenants.of(1), "a.1", 8)).isNull();
    }

    @Test
    void aTokenIsForOneTenant() {
        tokens.given(1, "ann", "a.1");

        assertThat(tokens.find(TestTenants.of(2), "a.1", 7)).isNull();
    }

    @Test
    void theLogTakesTokensBack() {
        tokens.given(1, "ann", "a.1");
        tokens.given(1, "bob", "b.2");
        tokens.given(2, "ann", "c.3");

        tokens.taken(1, "ann");
        assertThat(tokens.find(TestTenants.of(1), "a.1", 7)).isNull();
        assertThat(tokens.find(TestTenants.of(1), "b.2", 7)).isNotNull();
        tokens.takenAll(1);
        assertThat(tokens.find(TestTenants.of(1), "b.2", 7)).isNull();
        assertThat(tokens.find(TestTenants.of(2), "c.3", 7)).isNotNull();
        tokens.lost();
        assertThat(tokens.find(TestTenants.of(2), "c.3", 7)).isNull();
    }

    @Test
    void ofTooManyTokensThoseUsedLongestAgoGo() {
        for (int i = 0; i < 100_000; i++) {
            tokens.given(1, "ann", "a." + i);
        }
        assertThat(tokens.find(TestTenants.of(1), "a.0", 7)).isNotNull();

        tokens.given(1, "ann", "a.100000");

        assertThat(tokens.find(TestTenants.of(1), "a.0", 7)).isNotNull();
        assertThat(tokens.find(TestTenants.of(1), "a.1", 7)).isNull();
        assertThat(tokens.find(TestTenants.of(1), "a.2", 7)).isNotNull();
    }

    @Test
    void aTokenSaysWhichLogEntryGaveIt() {
        assertThat(SimpleTokens.indexOf(tokens.newPrefix() + ".42")).isEqualTo(42);
        assertThat(SimpleTokens.indexOf("qYSxFXAGnvqbSfHc")).isEqualTo(-1);
        assertThat(SimpleTokens.indexOf("a.b")).isEqualTo(-1);
        assertThat(SimpleTokens.indexOf(".")).isEqualTo(-1);
        assertThat(tokens.newPrefix()).matches("[a-zA-Z]{16}").isNotEqualTo(tokens.newPrefix());
    }
}
