package io.lattice.server.etcdflags;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.gateway.http.ClientRules;
import io.lattice.gateway.security.AddressCheck;
import io.lattice.gateway.security.DevCertificates;
import io.lattice.gateway.security.PeerRules;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.gateway.wire.HostPort;
import io.lattice.server.config.InitialState;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EtcdCommandLineTest {
    private static final Map<String, String> NO_VARIABLES = Map.of();

    @TempDir Path directory;

    @Test
    void withoutOptionsItListensWhereEtcdDoes() throws OptionException {
        LatticeConfig config = start().config();

        assertThat(config.grpc().binds()).containsExactly(new HostPort("localhost", 2379));
        assertThat(config.grpc().insecure()).isTrue();
        assertThat(config.cluster().nodeId()).isEqualTo("default");
        assertThat(config.cluster().raftBind()).isEqualTo(new HostPort("localhost", 2380));
        assertThat(config.cluster().peers()).hasSize(1);
        assertThat(config.paths().dataDir())
                .isEqualTo(directory.resolve("default.etcd/member/data"));
        assertThat(config.telemetry().metricsBind()).isNull();
        assertThat(config.telemetry().logOutputs().targets()).containsExactly("stderr");
    }

    @Test
    void theStreamAndKeepaliveOptionsBecomeTheRulesOfTheClientPort() throws OptionException {
        EtcdCommandLine.Start start =
                start(
                        "--max-concurrent-streams=7",
                        "--grpc-keepalive-min-time=2s",
                        "--grpc-keepalive-interval=3m",
                        "--grpc-keepalive-timeout=4s");

        assertThat(start.config().grpc().rules())
                .isEqualTo(
                        new ClientRules(
                                true,
                                7,
                                Duration.ofSeconds(2),
                                Duration.ofMinutes(3),
                                Duration.ofSeconds(4)));
        assertThat(start("--max-concurrent-streams=50000").config().grpc().rules().callsMax())
                .isEqualTo(50_000);
        assertThat(start("--max-concurrent-streams=4294967295").config().grpc().rules())
                .isEqualTo(ClientRules.DEFAULT);
    }

    /// As in the manifests of kubeadm.
    @Test
    void aMemberOfKubernetesGetsAllItAsksFor() throws OptionException, IOException {
        TlsFiles tls = certificates();

        EtcdCommandLine.Start start =
                start(
                        "--advertise-client-urls=https://10.0.0.1:2379",
                        "--cert-file=" + tls.chain(),
                        "--client-cert-auth=true",
                        "--data-dir=/var/lib/etcd-of-no-machine",
                        "--feature-gates=InitialCorruptCheck=true",
                        "--initial-advertise-peer-urls=https://10.0.0.1:2380",
                        "--initial-cluster=m1=https://10.0.0.1:2380,m2=https://10.0.0.2:2380",
                        "--initial-cluster-state=existing",
                        "--key-file=" + tls.key(),
                        "--listen-client-urls=https://127.0.0.1:2379,https://10.0.0.1:2379",
                        "--listen-metrics-urls=http://127.0.0.1:2381",
                        "--listen-peer-urls=https://10.0.0.1:2380",
                        "--name=m1",
                        "--peer-cert-file=" + tls.chain(),
                        "--peer-client-cert-auth=true",
                        "--peer-key-file=" + tls.key(),
                        "--peer-trusted-ca-file=" + tls.ca(),
                        "--snapshot-count=10000",
                        "--trusted-ca-file=" + tls.ca(),
                        "--watch-progress-notify-interval=5s");

        LatticeConfig config = start.config();
        assertThat(config.grpc().binds())
                .containsExactly(new HostPort("127.0.0.1", 2379), new HostPort("10.0.0.1", 2379));
        assertThat(config.grpc().tls()).isEqualTo(tls);
        assertThat(config.grpc().clientCertificates())
                .isEqualTo(LatticeConfig.ClientCertificates.EXCEPT_HEALTH);
        assertThat(config.cluster().tls())
                .isEqualTo(tls.towards(PeerRules.NONE.from(AddressCheck.Rule.STRICT)));
        assertThat(config.cluster().peers())
                .hasToString("[m1=https://10.0.0.1:2380, m2=https://10.0.0.2:2380]");
        assertThat(config.cluster().initialState()).isEqualTo(InitialState.EXISTING);
        assertThat(config.telemetry().metricsBind()).isNull();
        assertThat(config.telemetry().metricsUrls())
                .containsExactly(URI.create("http://127.0.0.1:2381"));
        assertThat(config.limits().watchProgressInterval()).isEqualTo(Duration.ofSeconds(5));
        assertThat(start.notices())
                .containsExactly(
                        "--peer-client-cert-auth has no effect in Lattice: peers always need a certificate if their URLs are https");
    }

    @Test
    void withoutACaClientsAreNotAskedWhoTheyAre() throws OptionException, IOException {
        TlsFiles tls = certificates();

        LatticeConfig config =
                start(
                                "--listen-client-urls=https://127.0.0.1:2379",
                                "--advertise-client-urls=https://127.0.0.1:2379",
                                "--cert-file=" + tls.chain(),
                                "--key-file=" + tls.key())
                        .config();

        assertThat(config.grpc().insecure()).isFalse();
        assertThat(config.grpc().clientCertificates())
                .isEqualTo(LatticeConfig.ClientCertificates.NONE);
        assertThat(config.cluster().tls()).isNull();
    }

    @Test
    void aMemberMakesItsOwnCertificatesIfToldTo() throws OptionException, IOException {
        String[] options = {
            "--data-dir=d",
            "--auto-tls",
            "--peer-auto-tls",
            "--listen-client-urls=https://127.0.0.1:2379",
            "--advertise-client-urls=https://127.0.0.1:2379",
            "--listen-peer-urls=https://127.0.0.1:2380",
            "--initial-advertise-peer-urls=https://127.0.0.1:2380",
            "--initial-cluster=default=https://127.0.0.1:2380,m2=https://127.0.0.2:2380"
        };

        LatticeConfig config = start(options).config();

        TlsFiles clients = config.grpc().tls();
        assertThat(clients).isNotNull().isNotEqualTo(config.cluster().tls());
        assertThat(config.cluster().tls().ca()).isNull();
        byte[] key = Files.readAllBytes(clients.key());
        assertThat(start(options).config().grpc().tls()).isEqualTo(clients);
        assertThat(clients.key()).hasBinaryContent(key);
    }

    /// The command for Docker in the notes of etcd's releases.
    @Test
    void aLoneMemberMayAdvertiseEveryAddress() throws OptionException {
        EtcdCommandLine.Start start =
                start(
                        "--name=s1",
                        "--listen-client-urls=http://0.0.0.0:2379",
                        "--advertise-client-urls=http://0.0.0.0:2379",
                        "--listen-peer-urls=http://0.0.0.0:2380",
                        "--initial-advertise-peer-urls=http://0.0.0.0:2380",
                        "--initial-cluster=s1=http://0.0.0.0:2380",
                        "--initial-cluster-token=tkn",
                        "--initial-cluster-state=new");

        assertThat(start.config().cluster().peers())
                .singleElement()
                .satisfies(peer -> assertThat(peer.raftAddress().isWildcard()).isFalse());
        assertThat(start.notices())
                .anyMatch(notice -> notice.contains("cannot connect to the wildcard address"));
    }

    @Test
    void aMembersUrlMayHaveAnotherNameOfTheHost() throws OptionException {
        LatticeConfig.Cluster cluster =
                start(
                                "--name=m",
                                "--initial-advertise-peer-urls=http://127.0.0.1:2380",
                                "--initial-cluster=m=http://localhost:2380,o=http://localhost:2")
                        .config()
                        .cluster();

        assertThat(cluster.raftAddress()).isEqualTo(new HostPort("localhost", 2380));
    }

    @Test
    void someClientUrlsMayDoWithoutTls() throws OptionException, IOException {
        TlsFiles tls = certificates();

        LatticeConfig config =
                start(
                                "--listen-client-urls=http://127.0.0.1:1,https://127.0.0.1:2",
                                "--advertise-client-urls=http://127.0.0.1:1",
                                "--cert-file=" + tls.chain(),
                                "--key-file=" + tls.key())
                        .config();

        assertThat(config.grpc().binds()).containsExactly(new HostPort("127.0.0.1", 2));
        assertThat(config.grpc().plainBinds()).containsExactly(new HostPort("127.0.0.1", 1));
        assertThat(config.cluster().clientUrls()).containsExactly(URI.create("http://127.0.0.1:1"));
    }

    @Test
    void whatIsMoreThanPossibleIsCutAndSaid() throws OptionException {
        EtcdCommandLine.Start start = start("--max-request-bytes=67108864");

        assertThat(start.config().limits().requestBytes()).isEqualTo(32 << 20);
        assertThat(start.notices())
                .containsExactly(
                        "--max-request-bytes: 67108864 is outside the supported range, so 33554432 is used");
    }

    @Test
    void optionsOfEarlierVersionsKeepTheirEffect() throws OptionException {
        EtcdCommandLine.Start start =
                start(
                        "--enable-v2=false",
                        "--proxy=off",
                        "--experimental-watch-progress-notify-interval",
                        "5s",
                        "--experimental-initial-corrupt-check=false");

        assertThat(start.config().limits().watchProgressInterval())
                .isEqualTo(Duration.ofSeconds(5));
        assertThat(start.config().raft().corruptionCheckAtStart()).isFalse();
        assertThat(start.notices()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "quota-backend-bytes: 8.589934592e+09",
                "quota-backend-bytes: 8589934592\n---\nquota-backend-bytes: 1",
                "quota-backend-bytes:\t0x2_0000_0000\t# large",
                "quota-backend-bytes: 1\nQuota-Backend-Bytes: 8589934592",
                "base: &base {quota-backend-bytes: 8589934592}\n<<: *base",
                "{\"quota-backend-bytes\": 8589934592, \"discovery-config\": {\"token\": \"\"}}"
            })
    void aFileMayComeFromATemplateEngine(String text) throws OptionException, IOException {
        Files.writeString(directory.resolve("etcd.yml"), text);

        assertThat(start("--config-file=etcd.yml").config().limits().backendQuotaBytes())
                .isEqualTo(8L << 30);
    }

    /// Stored data contains the derived id.
    @Test
    void aNameWithOtherCharactersHasAStableNodeId() throws OptionException {
        LatticeConfig.Cluster cluster = start("--name=etcd@host").config().cluster();

        assertThat(cluster.memberName()).isEqualTo("etcd@host");
        assertThat(cluster.nodeId()).isEqualTo("m-etcd_host-9af01f5ae1ff");
    }

    @Test
    void theOwnCertificateOfAnEarlierVersionIsKept() throws OptionException, IOException {
        Path fixtures = directory.resolve("d/fixtures/client");
        TlsFiles earlier =
                DevCertificates.createCa(fixtures, Instant.now()).createServer("server", "m1");

        start(
                "--data-dir=d",
                "--auto-tls",
                "--listen-client-urls=https://127.0.0.1:1",
                "--advertise-client-urls=https://127.0.0.1:1");

        assertThat(fixtures.resolve("cert.pem")).hasSameBinaryContentAs(earlier.chain());
        assertThat(fixtures.resolve("key.pem")).hasSameBinaryContentAs(earlier.key());
    }

    @Test
    void whatAnEtcdIgnoresIsSaid() throws OptionException {
        EtcdCommandLine.Start start = start("--auth-token=simple,key=a");

        assertThat(start.notices())
                .anyMatch(notice ->
                        notice.startsWith("--auth-token: the unknown option key=a is ignored"));
        assertThat(start.config().auth().certificateUsers()).isFalse();
    }

    @Test
    void latticesVariablesCloseTheCluster() throws OptionException, IOException {
        TlsFiles tls = certificates();
        List<String> options =
                List.of(
                        "--listen-client-urls=https://127.0.0.1:2379",
                        "--advertise-client-urls=https://127.0.0.1:2379",
                        "--cert-file=" + tls.chain(),
                        "--key-file=" + tls.key(),
                        "--trusted-ca-file=" + tls.ca(),
                        "--client-cert-auth");
        Map<String, String> variables =
                Map.of(
                        "LATTICE_ADMIN_IDENTITIES",
                        "operator",
                        "LATTICE_TENANTS_DEFAULT_TENANT_OPEN",
                        "false");

        var start = (EtcdCommandLine.Start) EtcdCommandLine.read(options, variables, directory);

        assertThat(start.config().admin().identities()).containsExactly("operator");
        assertThat(start.config().tenants().defaultTenantOpen()).isFalse();
    }

    @Test
    void theVariableForTheVersionSetsNothing() throws OptionException {
        EtcdCommandLine read =
                EtcdCommandLine.read(List.of(), Map.of("ETCD_VERSION", "v3.5.9"), directory);

        assertThat(read)
                .isInstanceOfSatisfying(
                        EtcdCommandLine.Start.class,
                        start ->
                                assertThat(start.notices())
                                        .containsExactly(
                                                "the environment variable ETCD_VERSION=v3.5.9 is ignored, because it does not set an option"));
    }

    @Test
    void aMemberThatCannotBeStartedMakesNoCertificates() {
        assertThatThrownBy(() ->
                        start(
                                "--data-dir=d",
                                "--peer-auto-tls",
                                "--listen-peer-urls=https://127.0.0.1:2380",
                                "--log-level=loud"))
                .hasMessageContaining("--log-level");

        assertThat(directory.resolve("d")).doesNotExist();
    }

    @Test
    void variablesAreOptionsToo() throws OptionException {
        var start =
                (EtcdCommandLine.Start)
                        EtcdCommandLine.read(
                                List.of("--max-txn-ops", "9"),
                                Map.of(
                                        "ETCD_NAME", "m7",
                                        "ETCD_AUTO_COMPACTION_RETENTION", "",
                                        "ETCD_PORT", "tcp://10.0.0.9:2379",
                                        "HOME", "/"),
                                directory);

        assertThat(start.config().cluster().nodeId()).isEqualTo("m7");
        assertThat(start.config().limits().txnOps()).isEqualTo(9);
        assertThat(start.notices())
                .containsExactly("unrecognized environment variable ETCD_PORT: ignored");
    }

    @Test
    void aMistypedVariableGetsASuggestion() throws OptionException {
        var start =
                (EtcdCommandLine.Start)
                        EtcdCommandLine.read(List.of(), Map.of("ETCD_DATADIR", "d"), directory);

        assertThat(start.notices())
                .containsExactly(
                        "unrecognized environment variable ETCD_DATADIR: ignored. Did you mean \"ETCD_DATA_DIR\"?");
    }

    @Test
    void anOptionThatStandsInBothIsRefused() {
        assertThatThrownBy(() ->
                        EtcdCommandLine.read(
                                List.of("--name=m1"), Map.of("ETCD_NAME", "m1"), directory))
                .isInstanceOf(OptionException.class)
                .hasMessage(
                        "the environment variable ETCD_NAME and the option --name cannot be used together. Unset the variable, or remove the option.");
    }

    @Test
    void withAFileNothingElseCounts() throws OptionException, IOException {
        // As an editor of Windows saves it.
        Files.write(
                directory.resolve("etcd.yml"),
                ("\uFEFF"
                                + """
                                name: m3
                                snapshot-count: 5000
                                heartbeat-interval: 100
                                listen-client-urls: http://127.0.0.1:1379, http://127.0.0.1:1479
                                watch-progress-notify-interval: 2000000000
                                cors:
                                proxy: 'off'
                                colour: red
                                log-outputs: [stdout]
                                client-transport-security:
                                  client-cert-auth: false
                                  cert-file:
                                peer-transport-security:
                                  auto-tls: no
                                """
                                        .replace("\n", "\r\n"))
                        .getBytes(StandardCharsets.UTF_8));

        var start =
                (EtcdCommandLine.Start)
                        EtcdCommandLine.read(
                                List.of("--name=m1", "--config-file", "etcd.yml"),
                                Map.of("ETCD_MAX_TXN_OPS", "9"),
                                directory);

        LatticeConfig config = start.config();
        assertThat(config.cluster().nodeId()).isEqualTo("m3");
        assertThat(config.limits().txnOps()).isEqualTo(128);
        assertThat(config.limits().watchProgressInterval()).isEqualTo(Duration.ofSeconds(2));
        assertThat(config.grpc().binds()).hasSize(2);
        assertThat(config.cluster().clientUrls())
                .containsExactly(URI.create("http://127.0.0.1:1379"));
        assertThat(config.raft().snapshotThresholdEntries()).isEqualTo(5_000);
        assertThat(config.telemetry().logOutputs().targets()).containsExactly("stdout");
        assertThat(start.notices())
                .satisfiesExactly(
                        ignored -> assertThat(ignored).contains("other options", "name"),
                        unknown ->
                                assertThat(unknown)
                                        .contains("the unknown option \"colour\" is ignored"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "a: [",
                "- a",
                "name",
                "snapshot-count: many",
                "client-transport-security: {allowed-cn: [anna]}"
            })
    void aFileThatIsWrongIsRefusedByName(String text) throws IOException {
        Files.writeString(directory.resolve("etcd.yml"), text);

        assertThatThrownBy(() -> start("--config-file=etcd.yml"))
                .isInstanceOf(OptionException.class)
                .hasMessageContaining("etcd.yml");
    }

    @ParameterizedTest
    @ValueSource(strings = {"name:_m1|max-txn-ops: 9", "name:_m1", "name:_m1|max-txn-ops:_9"})
    void aNoBreakSpaceInTheFileIsNamedWithItsPlace(String lines) throws IOException {
        String text = "# A_comment|" + lines;
        Files.writeString(
                directory.resolve("etcd.yml"), text.replace('_', '\u00a0').replace('|', '\n'));

        assertThatThrownBy(() -> start("--config-file=etcd.yml"))
                .isInstanceOf(OptionException.class)
                .hasMessageEndingWith(
                        "etcd.yml:2: invalid character U+00A0 (no-break space) in column 6. Replace it with a plain space.");
    }

    /// What Go's package `flag` says, on which scripts may rely.
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--nmae=x | flag provided but not defined: -nmae. Did you mean \"--name\"?",
                "--name | flag needs an argument: -name",
                "---name=x | bad flag syntax: ---name=x",
                "--=x | bad flag syntax: --=x",
                "--pre-vote=maybe | invalid value \"maybe\" for flag -pre-vote: expected true or false",
                "-max-txn-ops=-1 | invalid value \"-1\" for flag -max-txn-ops: expected an integer of 0 or more",
                "--corrupt-check-time=5 | invalid value \"5\" for flag -corrupt-check-time: expected a duration such as 500ms or 1h30m",
            })
    void aCommandLineThatCannotBeReadIsWrongUsage(String argument, String message) {
        assertThatThrownBy(() -> start(argument))
                .isInstanceOfSatisfying(
                        OptionException.class, e -> assertThat(e.isUsage()).isTrue())
                .hasMessage(message);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "start | unexpected argument \"start\": only options",
                "--auto-compaction-retention=x | invalid value \"x\" for --auto-compaction-retention: expected a number",
                "--initial-cluster=default=unix://a:1,b=unix://b:1 | invalid entry \"default=unix://a:1\" in --initial-cluster: in a cluster of several members",
                "--proxy=on | --proxy=on is not supported",
                "--listen-client-urls=http://0.0.0.0:1 | --advertise-client-urls is required",
                "--listen-peer-urls=ftp://h:1 | invalid URL \"ftp://h:1\" for --listen-peer-urls: expected http://HOST:PORT",
                "--initial-advertise-peer-urls=, | invalid value \",\" for --initial-advertise-peer-urls: expected http://HOST:PORT",
                "--listen-peer-urls=http://host:1 | expected an IP address or localhost to listen on",
                "--listen-peer-urls=https://127.0.0.1:1 | --peer-cert-file is required with --listen-peer-urls=https://127.0.0.1:1",
                "--listen-metrics-urls=https://127.0.0.1:1 | --listen-metrics-urls: \"https://127.0.0.1:1\" needs the certificate of the client port",
                "--initial-cluster=m1=http://h:1 | --initial-cluster: [m1=http://h:1] does not include this node, whose --name is default",
                "--initial-cluster=m1 | invalid entry \"m1\" in --initial-cluster: expected NAME=URL",
                "--initial-cluster-state=old | --initial-cluster-state: invalid value \"old\": expected one of \"new\", \"existing\"",
                "--heartbeat-interval=300 | --election-timeout 1000 and --heartbeat-interval 300 are not valid together",
                "--auto-compaction-mode=never | --auto-compaction-mode: invalid value \"never\"",
                "--feature-gates=Speed=true | --feature-gates: unknown feature gate \"Speed\"",
                "--feature-gates=AllBeta | invalid value \"AllBeta\" for --feature-gates: expected AllBeta=true",
                "--log-format=xml | invalid value \"xml\" for --log-format: expected json or console",
                "--log-level=loud | --log-level: invalid value \"loud\"",
                "--discovery-token=x | --discovery-token=x is not supported",
            })
    void whatNoMemberCanBeStartedWithIsNamedAsItWasGiven(String argument, String message) {
        assertThatThrownBy(() -> start(argument))
                .isInstanceOfSatisfying(
                        OptionException.class, e -> assertThat(e.isUsage()).isFalse())
                .hasMessageContaining(message);
    }

    @Test
    void cipherSuitesThatAreWeakAreLeftOut() throws OptionException, IOException {
        TlsFiles tls = certificates();
        List<String> arguments =
                new ArrayList<>(
                        List.of(
                                "--listen-client-urls=https://127.0.0.1:2379",
                                "--advertise-client-urls=https://127.0.0.1:2379",
                                "--cert-file=" + tls.chain(),
                                "--key-file=" + tls.key()));
        String suites = "--cipher-suites=TLS_RSA_WITH_AES_256_GCM_SHA384";

        assertThat(start(with(arguments, suites)).config().grpc().tlsProtocols())
                .containsExactly("TLSv1.3");
        assertThatThrownBy(() -> start(with(arguments, "--cipher-suites=ROT13")))
                .hasMessageContaining("--cipher-suites: invalid value");
        String sound = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384";
        EtcdCommandLine.Start start =
                start(
                        with(
                                arguments,
                                suites
                                        + ",TLS_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305,"
                                        + sound));

        assertThat(start.config().grpc().cipherSuites())
                .containsExactly("TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", sound);
        assertThat(start.notices())
                .containsExactly(
                        "--cipher-suites: TLS_RSA_WITH_AES_256_GCM_SHA384 is ignored, because it has known weaknesses");
    }

    /// As in examples for containers.
    @Test
    void clientsAreSentToAHostThatTheyCanReach() throws OptionException {
        LatticeConfig named =
                start(
                                "--listen-client-urls=http://0.0.0.0:2379",
                                "--advertise-client-urls=http://app_etcd_1:2379",
                                "--log-level=INFO")
                        .config();
        LatticeConfig unnamed =
                start(
                                "--listen-client-urls=http://0.0.0.0:2379",
                                "--advertise-client-urls=http://localhost:2379",
                                "--listen-peer-urls=http://0.0.0.0:2380")
                        .config();

        assertThat(named.cluster().clientUrls())
                .containsExactly(URI.create("http://app_etcd_1:2379"));
        assertThat(unnamed.cluster().clientUrls())
                .singleElement()
                .isNotEqualTo(URI.create("http://localhost:2379"));
    }

    @Test
    void theLogMayLieWhereEtcdHasIt() throws OptionException, IOException {
        Files.createDirectories(directory.resolve("d/member/wal"));

        assertThat(start("--data-dir=d", "--wal-dir=d/member/wal").config().paths().walDir())
                .isEqualTo(directory.resolve("d/member/wal"));
    }

    @Test
    void aDatabaseThatIsCopiedOverLatticesNoteIsRefused() throws IOException {
        Files.createDirectories(directory.resolve("d/member/data"));
        Path snap = Files.createDirectories(directory.resolve("d/member/snap"));
        Files.write(snap.resolve("db"), new byte[4096]);

        assertThatThrownBy(() -> start("--data-dir=d"))
                .isInstanceOf(OptionException.class)
                .hasMessageContaining("run etcdutl snapshot restore into an empty directory");
    }

    @Test
    void helpAndVersionNeedNothingElse() throws OptionException {
        assertThat(EtcdCommandLine.read(List.of("-h"), NO_VARIABLES, directory))
                .isInstanceOfSatisfying(
                        EtcdCommandLine.Help.class,
                        help ->
                                assertThat(help.text())
                                        .contains("--warning-unary-request-duration '300ms'")
                                        .contains("--initial-cluster-token 'etcd-cluster'"));
        assertThat(EtcdCommandLine.read(List.of("--version"), NO_VARIABLES, directory))
                .isInstanceOf(EtcdCommandLine.Version.class);
    }

    private EtcdCommandLine.Start start(String... arguments) throws OptionException {
        return (EtcdCommandLine.Start)
                EtcdCommandLine.read(List.of(arguments), NO_VARIABLES, directory);
    }

    private static String[] with(List<String> arguments, String last) {
        List<String> all = new ArrayList<>(arguments);
        all.add(last);
        return all.toArray(String[]::new);
    }

    private TlsFiles certificates() throws IOException {
        return DevCertificates.createCa(directory.resolve("tls"), Instant.now())
                .createServer("m1", "m1", "m1");
    }

    @Test
    void variablesNameAnEtcdToFollow() throws OptionException {
        Map<String, String> variables =
                Map.of("LATTICE_SOURCES_PROD_ENDPOINTS", "http://127.0.0.1:1");

        var start = (EtcdCommandLine.Start) EtcdCommandLine.read(List.of(), variables, directory);

        assertThat(start.config().sources()).containsOnlyKeys("prod");
    }
}
