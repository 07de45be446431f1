package io.lattice.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class KeyTextTest {
    @Test
    void onlyTheInvisibleCharactersOfATextAreEscaped() {
        ByteString key = ByteString.copyFromUtf8("grün\u200c\n\\");

        assertThat(KeyText.of(key)).isEqualTo("grün\\xe2\\x80\\x8c\\x0a\\\\");
    }

    @Test
    void aKeyThatIsNotTextKeepsOnlyPrintableAscii() {
        assertThat(KeyText.of(ByteString.fromHex("61c3bcff1b"))).isEqualTo("a\\xc3\\xbc\\xff\\x1b");
    }
}
