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
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AddressCheckTest {
    private DevCertificates authority;

    private record Hosts(Collection<String> hosts, X509Certificate own)
            implements AddressCheck.Nodes {
        @Override
        public boolean recognizes(X509Certificate certificate, String method) {
            return false;
        }
    }

    @BeforeEach
    void createAuthority(@TempDir Path directory) throws IOException {
        authority = DevCertificates.createCa(directory, Instant.now());
    }

    private static X509Certificate leaf(TlsFiles files) throws IOException {
        return TlsMaterial.load(files).chain().getFirst();
    }

    private static boolean matches(AddressCheck check, TlsFiles files, String address)
            throws IOException {
        return check.matches(leaf(files), InetAddress.ofLiteral(address)).join();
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
        AddressCheck check = new AddressCheck(rule, new Hosts(List.of(nodeHost), leaf(server)));

        assertThat(matches(check, server, from)).isEqualTo(admitted);
    }

    @ParameterizedTest
    @CsvSource({"STRICT, true, true", "EXCEPT_NODES, true, false", "EXCEPT_NODES, false, true"})
    void aCertificateWithoutHostsMatchesAsInEtcdOrIfTheNodesHaveNoneEither(
            AddressCheck.Rule rule, boolean ownHasHosts, boolean admitted) throws IOException {
        TlsFiles caller = authority.createClient("anna");
        TlsFiles own = ownHasHosts ? authority.createServer("n1", "n1", "10.0.0.7") : caller;
        AddressCheck check = new AddressCheck(rule, new Hosts(List.of(), leaf(own)));

        assertThat(matches(check, caller, "10.0.0.8")).isEqualTo(admitted);
    }
}
