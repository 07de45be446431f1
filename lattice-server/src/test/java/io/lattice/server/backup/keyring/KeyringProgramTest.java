package io.lattice.server.backup.keyring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeyringProgramTest {

    /// Returns a shell script that gets the sample keyring as `$0`.
    private static KeyringSource.Program script(String script) throws IOException {
        return new KeyringSource.Program(List.of("sh", "-c", script, Samples.keyring()));
    }

    @Test
    void takesWhatTheProgramPrintsHoweverMuchItComplains() throws IOException {
        KeyringSource source = script("cat; head -c 1000000 /dev/zero >&2; echo \"$0\"");

        assertThat(source.read().activeId()).isEqualTo(Samples.ACTIVE_ID);
    }

    @Test
    void showsWhyTheProgramFailedButNoKey() throws IOException {
        KeyringSource source = script("echo \"$0\"; echo \"vault is sealed $0\" >&2; exit 3");

        assertThatThrownBy(source::read)
                .hasMessageStartingWith(
                        "keyring command sh ended with status 3. Its error output: vault is sealed")
                .hasMessageNotContainingAny(Samples.OLD_SECRET, Samples.ACTIVE_SECRET);
    }

    @Test
    void showsTheComplaintOfAProgramThatPrintsNoKeyring() throws IOException {
        assertThatThrownBy(script("echo 'no identity' >&2")::read)
                .hasMessageStartingWith("keyring command sh: it contains no key.")
                .hasMessageEndingWith("has created. Its error output: no identity");
    }

    @Test
    void namesAProgramThatDoesNotExist() {
        assertThatThrownBy(new KeyringSource.Program(List.of("/no/such", "password"))::read)
                .hasMessageStartingWith("keyring command /no/such: ")
                .hasMessageContaining("No such file")
                .hasMessageNotContaining("password");
    }

    @Test
    void endsAProgramThatPrintsWithoutEnd() throws IOException {
        assertThatThrownBy(script("yes")::read).hasMessageContaining("more than 65536 bytes");
    }

    @Test
    void endsAProgramThatHangs() throws IOException {
        KeyringSource.Program source = script("exec sleep 600");

        assertThatThrownBy(() -> KeyringProgram.run(source, Duration.ofSeconds(1)))
                .hasMessageStartingWith("keyring command sh did not end within 1s");
    }
}
