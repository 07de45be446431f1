package io.lattice.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.gateway.security.SubjectNames;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.gateway.security.TlsMaterial;
import io.lattice.server.config.ConfigLoader;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class SetupCommandsTest {
    private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
    private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
    private static final String LONG_NAME = "a".repeat(60) + ".example.com";

    @TempDir Path directory;
    private final StringWriter said = new StringWriter();

    @Test
    void eachHostGetsTheConfigurationOfAClosedCluster() throws Exception {
        Files.writeString(
                directory.resolve("keys"),
                "[default]\naws_access_key_id = a\naws_secret_access_key = b\n");

        succeed(
                "init DIR/prod --hosts %s,10.0.0.2,FD00:0::3 --backup s3://bucket/prod --s3-credentials DIR/keys --s3-region eu-west-1"
                        .formatted(LONG_NAME));

        for (String host : List.of(LONG_NAME, "10.0.0.2", "fd00::3")) {
            Path file = directory.resolve("prod/nodes/" + host + "/lattice.toml");
            LatticeConfig config = ConfigLoader.load(file, Map.of(), Map.of());
            assertThat(config.contradictions()).isEmpty();
            assertThat(ConfigLoader.notices(config)).isEmpty();
            assertThat(config.cluster().name()).isEqualTo("prod");
            assertThat(config.cluster().peers()).hasSize(3);
            assertThat(config.backup().s3().credentialsProblem(Map.of())).isNull();
            assertThat(file)
                    .content()
                    .contains("identities = [\"operator\"]", "default_tenant_open = false");
            assertThat(node(host).getExtendedKeyUsage()).containsExactly(SERVER_AUTH, CLIENT_AUTH);
        }
        assertThat(SubjectNames.alternative(node(LONG_NAME), SubjectNames.DNS_NAME))
                .contains(LONG_NAME);
        assertThat(client("operator").getExtendedKeyUsage()).containsExactly(CLIENT_AUTH);
        assertThat(directory.resolve("prod/clients/operator/etcdctl.env"))
                .content()
                .contains("https://10.0.0.2:2379,", "https://[fd00::3]:2379");
    }

    @Test
    void onlyTheOwnerCanReadASecretAndTheCaKeyGoesToNobody() throws IOException {
        Files.writeString(directory.resolve("keys"), "secret");

        succeed("init DIR/prod --hosts a,b,c --backup s3://bucket/prod --s3-credentials DIR/keys");

        try (Stream<Path> files = Files.walk(directory.resolve("prod"))) {
            List<Path> secrets =
                    files.filter(file -> file.toString().matches(".*(\\.key|credentials)"))
                            .toList();
            assertThat(secrets).hasSize(8).filteredOn(file -> file.endsWith("ca.key")).hasSize(1);
            for (Path secret : secrets) {
                assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(secret)))
                        .isEqualTo("rw-------");
            }
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    ''                                         | name the cluster's hosts
                    --hosts a,b                                | odd number
                    --hosts a,b,A                              | more than once
                    --hosts a,b,localhost                      | cannot reach localhost
                    --hosts a:2380                             | without a scheme or a port
                    --hosts https://a                          | without a scheme or a port
                    --hosts ../a                               | not the name
                    --hosts 10.0.0.256                         | not the name
                    --hosts 0.0.0.0                            | not the name
                    --hosts a --admin a                        | because a node has it
                    --hosts a --admin ../x                     | not a valid name
                    --hosts a --name a/b                       | invalid cluster name
                    --hosts a --insecure                       | only with --dev
                    --dev --hosts a                            | cannot be used together
                    --dev --backup /mnt/b                      | cannot be used together
                    --hosts a --backup backup                  | absolute path
                    --hosts a --backup s3:/bucket              | expected s3://bucket/prefix
                    --hosts a --backup /var/lib/lattice/backup | lost with the node
                    --hosts a --backup s3://bucket             | needs either
                    --hosts a --backup s3://bucket --s3-credentials DIR/none | cannot read
                    --hosts a --s3-region eu-west-1            | only with --backup s3:
                    """)
    void aMistakeWritesNothing(String options, String message) {
        assertThat(run("init DIR/prod " + options)).isEqualTo(2);

        assertThat(said.toString()).contains(message);
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void aRenewalKeepsTheNamesAndReplacesTheKey() throws Exception {
        succeed("init DIR/prod --hosts a,b,c");
        succeed("cert issue DIR/prod --node d --alias kv.example.com,10.0.0.9 --days 1");
        succeed("cert issue DIR/prod --client app --days 1");
        List<X509Certificate> before = List.of(node("d"), client("app"));

        succeed("cert renew DIR/prod --node d");
        succeed("cert renew DIR/prod --client app");

        List<X509Certificate> after = List.of(node("d"), client("app"));
        for (int i = 0; i < 2; i++) {
            assertThat(after.get(i).getSubjectX500Principal())
                    .isEqualTo(before.get(i).getSubjectX500Principal());
            assertThat(after.get(i).getExtendedKeyUsage())
                    .isEqualTo(before.get(i).getExtendedKeyUsage());
            assertThat(after.get(i).getPublicKey()).isNotEqualTo(before.get(i).getPublicKey());
            assertThat(after.get(i).getNotAfter()).isAfter(before.get(i).getNotAfter());
        }
        assertThat(SubjectNames.alternative(node("d"), SubjectNames.DNS_NAME))
                .containsExactly("localhost", "d", "kv.example.com");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    issue DIR/prod --client operator         | already exists
                    issue DIR/prod --node a                  | already exists
                    issue DIR/prod --client A                | cannot both be called
                    issue DIR/prod --client localhost        | cannot both be called
                    issue DIR/prod --node d --alias operator | cannot both be called
                    issue DIR/prod --client app --alias b    | only with --node
                    issue DIR/prod --client app --days 0     | expected 1 to
                    issue DIR/prod --client app --node d     | exactly one of
                    issue DIR --client app                   | there is no ca.crt
                    renew DIR/prod --client operater         | no certificate
                    """)
    void aMistakeReplacesNoCertificate(String arguments, String message) throws Exception {
        succeed("init DIR/prod --hosts a");
        List<X509Certificate> before = List.of(node("a"), client("operator"));

        assertThat(run("cert " + arguments)).isPositive();

        assertThat(said.toString()).contains(message);
        assertThat(List.of(node("a"), client("operator"))).isEqualTo(before);
        assertThat(directory.resolve("prod/clients").toFile().list()).containsExactly("operator");
        assertThat(directory.resolve("prod/nodes").toFile().list()).containsExactly("a");
    }

    private X509Certificate node(String host) throws Exception {
        return verified(directory.resolve("prod/nodes/" + host + "/tls"), "server");
    }

    private X509Certificate client(String name) throws Exception {
        return verified(directory.resolve("prod/clients/" + name), "client");
    }

    /// Returns a certificate that matches its key, and that the CA in its folder has signed.
    private static X509Certificate verified(Path folder, String name) throws Exception {
        TlsMaterial material =
                TlsMaterial.load(
                        new TlsFiles(
                                folder.resolve(name + ".crt"),
                                folder.resolve(name + ".key"),
                                folder.resolve("ca.crt")));
        PKIXParameters trust =
                new PKIXParameters(Set.of(new TrustAnchor(material.ca().getFirst(), null)));
        trust.setRevocationEnabled(false);
        CertPathValidator.getInstance("PKIX")
                .validate(
                        CertificateFactory.getInstance("X.509").generateCertPath(material.chain()),
                        trust);
        return material.chain().getFirst();
    }

    private void succeed(String line) {
        assertThat(run(line)).as(said.toString()).isZero();
    }

    private int run(String line) {
        List<String> words =
                Stream.of(line.split(" "))
                        .map(word -> word.replaceFirst("^DIR", directory.toString()))
                        .toList();
        CommandLine command =
                words.getFirst().equals("init")
                        ? new CommandLine(new InitCommand())
                        : CertCommand.all().parser(List.of());
        PrintWriter out = new PrintWriter(said, true);
        return command.setOut(out)
                .setErr(out)
                .execute(words.stream().skip(1).toArray(String[]::new));
    }
}
