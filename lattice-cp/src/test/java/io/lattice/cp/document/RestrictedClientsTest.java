package io.lattice.cp.document;

import static io.lattice.cp.document.Documents.G1;
import static io.lattice.cp.document.Documents.good;
import static io.lattice.cp.document.Documents.problems;
import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.manifest.RestrictedClient;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The limits and blocks of clients in the access document.
class RestrictedClientsTest {
    private static String[] documents(String... rules) {
        String access =
                "{\"restrictions\": {\"clients\": [%s]}}".formatted(String.join(",", rules));
        return new String[] {"groups/g1", G1, "access", access};
    }

    private static String block(String client) {
        return "{\"client\": \"%s\", \"blocked\": true, \"untilSecond\": 1}".formatted(client);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "10.0.0.7",
                "unix",
                "web at [0:0:0:0:0:0:0:1]",
                "[fe80::1%eth0]",
                "Zoë at home at 10.0.0.7"
            })
    void everyKindOfNameThatTopPrintsIsRead(String client) {
        assertThat(good(documents(block(client))).access().getRestrictions().getClientsList())
                .map(RestrictedClient::getClient)
                .containsExactly(client);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "web", "10.0.0.7:4000", "web at host1", "a\\nb at unix"})
    void aNameThatNoClientCanHaveIsRefused(String client) {
        assertThat(problems(documents(block(client))))
                .singleElement()
                .asString()
                .contains("`lattice top --by client`");
    }

    @ParameterizedTest
    @CsvSource({
        "false, 0, 1, either a block or a rate",
        "true, 5, 1, either a block or a rate",
        "false, -1, 1, requestsPerSecond",
        "true, 0, 0, untilSecond"
    })
    void aContradictoryRuleIsRefused(boolean blocked, long rate, long until, String problem) {
        String rule =
                "{\"client\": \"unix\", \"blocked\": %b, \"requestsPerSecond\": %d, \"untilSecond\": %d}"
                        .formatted(blocked, rate, until);

        assertThat(problems(documents(rule))).singleElement().asString().contains(problem);
    }

    @Test
    void aClientHasOneRuleAndTheirNumberIsBounded() {
        String[] many =
                IntStream.rangeClosed(0, 100)
                        .mapToObj(host -> block("10.0.0." + host))
                        .toArray(String[]::new);

        assertThat(problems(documents(many))).singleElement().asString().contains("at most 100");
        assertThat(problems(documents(block("unix"), block("unix"))))
                .singleElement()
                .asString()
                .contains("listed twice");
    }

    @Test
    void theDigestDependsOnTheRulesButNotOnTheirOrder() {
        assertThat(good(documents(block("unix"), block("10.0.0.7"))).digest())
                .isEqualTo(good(documents(block("10.0.0.7"), block("unix"))).digest())
                .isNotEqualTo(good(documents(block("unix"))).digest());
    }
}
