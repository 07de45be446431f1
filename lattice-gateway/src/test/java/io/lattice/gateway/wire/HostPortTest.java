package io.lattice.gateway.wire;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HostPortTest {
    @ParameterizedTest
    @CsvSource({
        "h1:2380, h1:2380",
        "[::1]:2380, [::1]:2380",
        "[0:0:0:0:0:0:0:1]:2380, [::1]:2380",
        "[2001:DB8::0:10]:2380, [2001:db8::10]:2380",
        "[::ffff:10.0.0.1]:2380, 10.0.0.1:2380",
        "[fe80::1%eth0]:2380, [fe80::1%eth0]:2380"
    })
    void addressesHaveOneForm(String given, String text) {
        HostPort address = HostPort.parse(given);

        assertThat(address).hasToString(text).isEqualTo(HostPort.parse(text));
    }

    @Test
    void namesDoNotCareAboutCase() {
        assertThat(new HostPort("Kv1", 1))
                .isEqualTo(new HostPort("kv1", 1))
                .hasSameHashCodeAs(new HostPort("kv1", 1))
                .isNotEqualTo(new HostPort("kv1", 2));
    }

    @Test
    void wildcardsAndLoopbackAddressesAreKnownInAllForms() {
        assertThat(new HostPort("0:0:0:0:0:0:0:0", 1).isWildcard()).isTrue();
        assertThat(new HostPort("0:0:0:0:0:0:0:1", 1).isLoopback()).isTrue();
    }

    @Test
    void othersKnowNoZones() {
        assertThat(new HostPort("fe80::1%br-lan", 1).fromElsewhere()).hasToString("[fe80::1]:1");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "::1:2380",
                "[1:2]:2380",
                "[:::]:2380",
                "[10.0.0.1%a]:1",
                "h1",
                "h1:0",
                "h1:65536"
            })
    void refusesWhatIsNone(String text) {
        assertThat(HostPort.parse(text)).isNull();
    }
}
