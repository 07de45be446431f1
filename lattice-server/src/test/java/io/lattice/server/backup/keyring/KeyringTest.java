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
                arguments("", "it contains no key."),
                arguments("lattice-keyring 1\n" + active, "it contains no key."),
                arguments(OLD_SECRET, "line 1 is not"),
                arguments(
                        text.replace("keyring 1", "keyring 2"),
                        "it has format 2, but this version of Lattice reads only format 1"),
                arguments(text.replace(OLD_SECRET, ACTIVE_SECRET), "the key on line 3 is damaged"),
                arguments(text.replace(" " + OLD_SECRET, "\n" + OLD_SECRET), "line 3 is malformed"),
                arguments(text.replace(active, "active " + OLD_SECRET), "line 5 is malformed"),
                arguments(text.replace(active, ""), "it names no active key"),
                arguments(text + "active " + OLD_ID, "line 6 names a second active key"),
                arguments(
                        text.replace(active, "active 0000000000000000"),
                        "the active key 0000000000000000 is not among its keys (" + OLD_ID),
                arguments(text + "#".repeat(Keyring.BYTES_MAX), "it has more than 65536 bytes"));
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("badTexts")
    void refusesABadTextWithoutQuotingIt(String text, String problem) {
        assertThatThrownBy(() -> parse(text))
                .hasMessageStartingWith("keyring sample: " + problem)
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
                .hasMessageContaining("key " + ACTIVE_ID + " is the active key");
    }

    @Test
    void doesNotRepeatASecretThatWasGivenAsAnId() throws IOException {
        Keyring keyring = parse(Samples.keyring());

        assertThatThrownBy(() -> keyring.withActive(OLD_SECRET))
                .hasMessageContaining("has these keys: " + OLD_ID + ", " + ACTIVE_ID)
                .hasMessageNotContaining(OLD_SECRET);
    }
}
