package io.lattice.it.frontdoor;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Launcher;
import io.lattice.it.cluster.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Lets `lattice cert` issue certificates from CAs that openssl has made.
class OwnCaTest {
    @ParameterizedTest
    @ValueSource(strings = {"rsa:2048", "ed25519", "ec -pkeyopt ec_paramgen_curve:secp384r1"})
    void opensslAcceptsTheCertificateWhichEndsWithItsCa(String key, @TempDir Path directory)
            throws IOException {
        Launcher.write(directory.resolve("lattice"));
        String script =
                """
                cd "$0"
                openssl req -x509 -newkey %s -nodes -days 30 -subj /CN=own -keyout ca.key -out ca.crt
                ./lattice cert issue . --client app >&2
                openssl verify -purpose sslclient -CAfile ca.crt clients/app/client.crt
                for file in ca.crt clients/app/client.crt; do openssl x509 -in $file -noout -enddate; done
                """
                        .formatted(key);

        List<String> lines =
                Command.run(
                                Duration.ofMinutes(2),
                                List.of("bash", "-ec", script, directory.toString()))
                        .orThrow()
                        .out()
                        .lines()
                        .toList();

        assertThat(lines).hasSize(3).first().isEqualTo("clients/app/client.crt: OK");
        assertThat(lines.get(2)).isEqualTo(lines.get(1));
    }
}
