package io.lattice.cli.tenants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SizesTest {
    @ParameterizedTest
    @CsvSource({
        "0, 0",
        "1048576, 1048576",
        "1GiB, 1073741824",
        "1Gi, 1073741824",
        "500MB, 500000000",
        "1.5 kib, 1536",
        "2G, 2000000000",
        "7B, 7"
    })
    void readsTheUsualSpellings(String text, long bytes) {
        assertThat(new Sizes().convert(text)).isEqualTo(bytes);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "-1", "much", "1 GiBs", "9999999999PB"})
    void refusesAnythingElse(String text) {
        assertThatThrownBy(() -> new Sizes().convert(text)).hasMessageContaining("expected a size");
    }
}
