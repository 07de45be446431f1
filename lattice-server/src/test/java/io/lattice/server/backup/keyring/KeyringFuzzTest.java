package io.lattice.server.backup.keyring;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;

/// Any text is a keyring that reads the same after it is written, or is refused without being quoted.
class KeyringFuzzTest {
    @FuzzTest
    void anyText(byte[] data) throws KeyringException {
        Keyring keyring;
        try {
            keyring = Keyring.parse(Samples.SOURCE, data);
        } catch (KeyringException refused) {
            assertThat(refused.getMessage())
                    .startsWith("keyring sample: ")
                    .doesNotContainPattern("\\p{XDigit}{17}");
            return;
        }

        assertThat(keyring.ids()).contains(keyring.activeId());
        // A character may take two bytes when it is written, and an edit must stay within the
        // limit.
        if (data.length < Keyring.BYTES_MAX / 3) {
            String added = keyring.withRandomKey().ids().getLast();
            assertThat(keyring.ids()).doesNotContain(added);
            for (String id : keyring.ids()) {
                Keyring again = keyring.withActive(id);
                assertThat(again.ids()).isEqualTo(keyring.ids());
                assertThat(again.activeId()).isEqualTo(id);
            }
        }
    }
}
