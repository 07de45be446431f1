package io.lattice.gateway.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AddressCheckTest {
    private DevCertificates authority;

    private record Hosts(Collection<String> hosts) implements AddressCheck.Nodes {
        @Override
        public boolean recognizes(X509Certificate certificate, String method) {
            return false;
        }
    }

    @BeforeEach
    void createAuthority(@TempDir Path directory) throws IOException {
        authority = DevCertificates.createCa(directory, Instant.now());
    }

    private static boolean matches(AddressCheck check, TlsFiles files, String address)
            throws IOException {
        X509Certificate certificate = TlsMaterial.load(files).chain().getFirst();
        return check.matches(certificate, InetAddress.ofLiteral(address)).join();
    }

    @ParameterizedTest
    @CsvSource({
        "STRICT, 10.0.0.7, 10.0.0.7, true",
        "STRICT, 10.0.0.7, 10.0.0.8, false",
        "EXCEPT_NODES, 10.0.0.7, 10.0.0.8, true",
        "EXCEPT_NODES, 10.0.0.1, 10.0.0.7, true",
        "EXCEPT_NODES, 10.0.0.1, 10.0.0.8, false",
        "UNCHECKED, 10.0.0.1, 10.0.0.8, true"
    })
    void theRuleDecidesWhoMayCallFromAnotherAddress(
            AddressCheck.Rule rule, String nodeHost, String from, boolean admitted)
            throws IOException {
        TlsFiles server = authority.createServer("n1", "n1", "10.0.0.7");

        assertThat(matches(new AddressCheck(rule, new Hosts(List.of(nodeHost))), server, from))
                .isEqualTo(admitted);
    }

    @Test
    void aCertificateWithoutHostsMatchesEveryAddress() throws IOException {
        AddressCheck strict = new AddressCheck(AddressCheck.Rule.STRICT, new Hosts(List.of()));

        assertThat(matches(strict, authority.createClient("anna"), "10.0.0.8")).isTrue();
    }
}
