package io.lattice.server.backup.keyring;

import static io.lattice.server.backup.keyring.Samples.ACTIVE_ID;
import static io.lattice.server.backup.keyring.Samples.ACTIVE_SECRET;
import static io.lattice.server.backup.keyring.Samples.OLD_ID;
import static io.lattice.server.backup.keyring.Samples.OLD_SECRET;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.io.IOException;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class KeyringTest {

    private static Keyring parse(String text) throws KeyringException {
        return Keyring.parse(Samples.SOURCE, text.getBytes(UTF_8));
    }

    static Stream<byte[]> savedForms() throws IOException {
        String text = Samples.keyring();
        return Stream.of(
                text.getBytes(UTF_8),
                text.strip().getBytes(UTF_8),
                text.replace("\n", "\r\n").getBytes(UTF_8),
                text.replace("\n", "\r").getBytes(UTF_8),
                ("\ufeff" + text).getBytes(UTF_8),
                text.getBytes(UTF_16),
                ("\ufeff" + text).getBytes(UTF_16LE),
                text.getBytes(UTF_16LE),
                text.replace("\n", " # Zürich\n").getBytes(ISO_8859_1),
                text.replace(" ", "\t\u00a0\u200b").replace("\n", " \n\n  ").getBytes(UTF_8),
                text.toUpperCase(Locale.ROOT).getBytes(UTF_8),
                (text + "\u001a").getBytes(UTF_8));
    }

    @ParameterizedTest
    @MethodSource("savedForms")
    void readsTheSampleHoweverItIsSaved(byte[] content) throws IOException {
        Keyring keyring = Keyring.parse(Samples.SOURCE, content);

        assertThat(keyring.ids()).containsExactly(OLD_ID, ACTIVE_ID);
        assertThat(keyring.activeId()).isEqualTo(ACTIVE_ID);
        assertThat(keyring.withActive(OLD_ID).without(ACTIVE_ID).ids()).containsExactly(OLD_ID);
    }

    static Stream<Arguments> badTexts() throws IOException {
        String text = Samples.keyring();
        String active = "active " + ACTIVE_ID;
        return Stream.of(
                arguments("", "no key;"),
                arguments("lattice-keyring 1\n" + active, "no key;"),
                arguments(OLD_SECRET, "other text on line 1"),
                arguments(text.replace("keyring 1", "keyring 2"), "format 2; allowed format 1"),
                arguments(text.replace(OLD_SECRET, ACTIVE_SECRET), "a damaged key on line 3"),
                arguments(
                        text.replace(" " + OLD_SECRET, "\n" + OLD_SECRET), "other text on line 3"),
                arguments(text.replace(active, "active " + OLD_SECRET), "other text on line 5"),
                arguments(text.replace(active, ""), "no active key"),
                arguments(text + "active " + OLD_ID, "a second active key on line 6"),
                arguments(
                        text.replace(active, "active 0000000000000000"),
                        "the unknown active key 0000000000000000; allowed one of " + OLD_ID),
                arguments(text + "#".repeat(Keyring.BYTES_MAX), "more than 65536 bytes"));
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("badTexts")
    void refusesABadTextWithoutQuotingIt(String text, String found) {
        assertThatThrownBy(() -> parse(text))
                .hasMessageStartingWith("keyring sample: found " + found)
                .hasMessageNotContainingAny(OLD_SECRET, ACTIVE_SECRET);
    }

    @Test
    void refusesEveryTextThatWasCutShort() throws IOException {
        String text = Samples.keyring().strip();

        for (int length = 0; length < text.length(); length++) {
            String cut = text.substring(0, length);
            assertThatThrownBy(() -> parse(cut)).isInstanceOf(KeyringException.class);
        }
    }

    @Test
    void anAddedKeyIsNotActiveAndCommentsStay() throws IOException {
        Keyring keyring = parse(Samples.keyring() + "# Our note\n").withRandomKey();

        assertThat(keyring.ids()).hasSize(3).startsWith(OLD_ID, ACTIVE_ID);
        assertThat(keyring.activeId()).isEqualTo(ACTIVE_ID);
        assertThat(new String(keyring.text(), UTF_8))
                .contains("# A sample", "# Our note")
                .endsWith("active " + ACTIVE_ID + "\n");
    }

    @Test
    void refusesToRemoveTheActiveKey() throws IOException {
        Keyring keyring = parse(Samples.keyring());

        assertThatThrownBy(() -> keyring.without(ACTIVE_ID))
                .hasMessageContaining("found the active key " + ACTIVE_ID);
    }

    @Test
    void doesNotRepeatASecretThatWasGivenAsAnId() throws IOException {
        Keyring keyring = parse(Samples.keyring());

        assertThatThrownBy(() -> keyring.withActive(OLD_SECRET))
                .hasMessageContaining("allowed one of " + OLD_ID + ", " + ACTIVE_ID)
                .hasMessageNotContaining(OLD_SECRET);
    }
}
