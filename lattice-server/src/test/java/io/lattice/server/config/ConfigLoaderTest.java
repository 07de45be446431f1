package io.lattice.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import io.lattice.gateway.wire.HostPort;
import io.lattice.raft.connections.Processors;
import io.lattice.server.config.LatticeConfig.LogLevel;
import io.lattice.server.config.LatticeConfig.Peer;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigLoaderTest extends ConfigFixture {
    private static final String THREE_PEERS =
            "cluster.peers = [\"n1=h1:2380\", \"n2=h2:2380\", \"n3=h3:2380\"]\n";

    private static final String CLUSTOR =
            "control_plane = {mode = \"clustor\", endpoints = [\"http://cp:2379\"]}\n";

    @Test
    void fillsInDefaults() throws Exception {
        LatticeConfig config = load(MINIMAL);

        assertThat(config.grpc().bind()).isEqualTo(new HostPort("0.0.0.0", 2379));
        assertThat(config.grpc().minTlsVersion()).isEqualTo(TlsVersion.TLS_1_2);
        assertThat(config.raft().electionTimeoutMin()).isEqualTo(Duration.ofMillis(500));
        assertThat(config.limits().requestBytes()).isEqualTo(1_572_864);
        assertThat(config.tenants().qpsLimit()).isNull();
        assertThat(config.telemetry().jsonLogs()).isTrue();
        assertThat(config.telemetry().metricsBind()).isEqualTo(new HostPort("127.0.0.1", 9090));
        assertThat(config.grpc().clientCertificates())
                .isEqualTo(LatticeConfig.ClientCertificates.EXCEPT_HEALTH);
        assertThat(config.grpc().browsers().origins()).isEmpty();
        assertThat(config.grpc().browsers().servesOthers()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "'', LATTICE_OTHER, 0.0.0.0:9090",
        "telemetry.metrics_bind = \"127.0.0.1:1\", LATTICE_OTHER, 127.0.0.1:1",
        "'', LATTICE_TELEMETRY_METRICS_BIND, 127.0.0.1:2",
    })
    void theMetricsAddressOfTheImageIsOnlyADefault(String line, String variable, String expected)
            throws Exception {
        Map<String, String> environment =
                Map.of("LATTICE_DEFAULT_METRICS_BIND", "0.0.0.0:9090", variable, "127.0.0.1:2");

        LatticeConfig config = ConfigLoader.load(write(MINIMAL + line), environment, Map.of());

        assertThat(config.telemetry().metricsBind()).hasToString(expected);
    }

    @Test
    void theStoreHasAThreadForEachProcessorUnlessConfigured() throws Exception {
        int processors = Processors.usable();

        assertThat(load(MINIMAL).limits().storeThreads()).isEqualTo(Math.clamp(processors, 2, 16));
        assertThat(load("limits.store_threads = 24\n" + MINIMAL).limits().storeThreads())
                .isEqualTo(24);
    }

    @Test
    void nodeWithoutPeersIsAClusterOfItsOwnOnTheLoopbackInterface() throws Exception {
        LatticeConfig config = load(MINIMAL);

        HostPort raft = new HostPort("127.0.0.1", 2380);
        assertThat(config.cluster().raftBind()).isEqualTo(raft);
        assertThat(config.cluster().peers()).containsExactly(new Peer("n1", raft));
        assertThat(config.durability().quorumSize()).isEqualTo(1);
        assertThat(config.cluster().tls()).isNull();
    }

    @Test
    void onlyAFailureOfTheSurroundingsMayPass() throws Exception {
        String noKey = "auth.token = \"jwt\"\n" + MINIMAL;
        String lateFiles =
                "auth.jwt_private_key_path = \"late\"\nencryption.keyring_path = \"late\"\n"
                        + "cluster.tls_chain_path = \"late\"\ncluster.tls_key_path = \"late\"\n"
                        + "cluster.tls_ca_path = \"late\"\n"
                        + noKey;

        assertThatExceptionOfType(ConfigException.class)
                .isThrownBy(() -> load(lateFiles))
                .matches(ConfigException::mayPass);
        for (String lasting : List.of(noKey, "limits.txn_ops = 0\n" + lateFiles)) {
            assertThatExceptionOfType(ConfigException.class)
                    .isThrownBy(() -> load(lasting))
                    .matches(failure -> !failure.mayPass());
        }
    }

    @Test
    void sharedSettingsDifferOnlyIfTheirMeaningDoes() throws Exception {
        Map<String, String> defaults = load(MINIMAL).sharedSettings();
        String same =
                "limits.txn_ops = 128\nraft.avoid_leadership = true\nlimits.store_threads = 3\n"
                        + "tenants.auto_compaction_retention = \"0s\"\n";
        String other =
                "limits.txn_ops = 5\nraft.election_timeout_min_ms = 501\n"
                        + "tenants.tenant.acme.qps_limit = 1\n";

        assertThat(load(same + MINIMAL).sharedSettings()).isEqualTo(defaults);
        assertThat(
                        Maps.difference(load(other + MINIMAL).sharedSettings(), defaults)
                                .entriesDiffering())
                .containsOnlyKeys(
                        "limits.txn_ops", "raft.election_timeout_min_ms", "[tenants.tenant.*]");
    }

    @Test
    void derivesAddressesFromPeers() throws Exception {
        LatticeConfig config = load(MINIMAL + THREE_PEERS);

        assertThat(config.cluster().raftBind()).isEqualTo(new HostPort("0.0.0.0", 2380));
        assertThat(config.cluster().raftAddress()).isEqualTo(new HostPort("h1", 2380));
        assertThat(config.cluster().clientUrls()).containsExactly(URI.create("http://h1:2379"));
        assertThat(config.durability().quorumSize()).isEqualTo(2);
    }

    @Test
    void aNodeThatJoinsHasNoPeers() throws Exception {
        String joins =
                MINIMAL
                        + "cluster.join = [\"h1:2380\"]\ncluster.raft_bind = \"0.0.0.0:2380\"\ncluster.raft_address = \"h4:2380\"\n";

        assertThat(load(joins).cluster().join()).containsExactly(new HostPort("h1", 2380));
        assertThat(load(joins).cluster().peers()).isEmpty();
        assertThat(failure(() -> load(joins + THREE_PEERS)))
                .hasMessageContaining("together with cluster.peers");
        assertThat(failure(() -> load(joins + CLUSTOR)))
                .hasMessageContaining("manifest places the nodes");
        assertThat(failure(() -> load(joins.replace("h1:", "0.0.0.0:"))))
                .hasMessageContaining("contains a wildcard address");
    }

    @Test
    void relativePathsStartAtTheFile() throws Exception {
        LatticeConfig config = load(MINIMAL);

        assertThat(config.paths().dataDir()).isEqualTo(directory.resolve("data"));
    }

    @Test
    void commandLineBeatsEnvironmentBeatsFile() throws Exception {
        Path file = write(MINIMAL + "telemetry.log_level = \"error\"\ncluster.name = \"a\"\n");
        Map<String, String> environment =
                Map.of(
                        "LATTICE_TELEMETRY_LOG_LEVEL", "warn",
                        "LATTICE_LISTENERS_GRPC_BIND", "127.0.0.1:1",
                        "LATTICE_CLUSTER_NAME", "b");

        LatticeConfig config =
                ConfigLoader.load(file, environment, Map.of("telemetry.log_level", "debug"));

        assertThat(config.telemetry().logLevel()).isEqualTo(LogLevel.DEBUG);
        assertThat(config.grpc().bind()).isEqualTo(new HostPort("127.0.0.1", 1));
        assertThat(config.cluster().name()).isEqualTo("b");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    n1=a:1,n2=b:1, n3=c:1
                    ['n1=a:1','n2=b:1','n3=c:1']
                    """)
    void environmentGivesArraysAsTomlOrWithCommas(String peers) throws Exception {
        LatticeConfig config =
                ConfigLoader.load(write(MINIMAL), Map.of("LATTICE_CLUSTER_PEERS", peers), Map.of());

        assertThat(config.cluster().peers()).hasSize(3);
        assertThat(config.cluster().raftAddress()).isEqualTo(new HostPort("a", 1));
    }

    @Test
    void reportsAllProblemsAtOnceInTheirOrder() throws Exception {
        Path file =
                write(
                        """
                        [raft]
                        election_timeout_min_ms = "soon"
                        segment_size = 5
                        [limits]
                        txn_ops = 0
                        """);

        ConfigException e =
                failure(() ->
                        ConfigLoader.load(
                                file,
                                Map.of("LATTICE_ADMIN_DRAIN_TIMEOUT_MS", "x"),
                                Map.of("telemetry.log_level", "loud")));

        assertThat(e.problems())
                .extracting(problem -> problem.place() + " " + problem.key())
                .containsExactly(
                        file + ":1 listeners.grpc.tls_chain_path",
                        file + ":1 paths.data_dir",
                        file + ":1 paths.wal_dir",
                        file + ":2 raft.election_timeout_min_ms",
                        file + ":3 raft.segment_size",
                        file + ":5 limits.txn_ops",
                        "environment LATTICE_ADMIN_DRAIN_TIMEOUT_MS admin.drain_timeout_ms",
                        "command line telemetry.log_level");
        assertThat(e.problems())
                .map(ConfigException.Problem::toString)
                .contains(
                        file
                                + ":5: limits.txn_ops: invalid value 0: expected an integer from 1 to 100000",
                        file
                                + ":2: raft.election_timeout_min_ms: invalid value \"soon\": expected an integer from 50 to 60000",
                        file
                                + ":3: raft.segment_size: unknown key. Did you mean \"raft.segment_size_bytes\"?");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    raft.election_timeout_min = 1        | raft.election_timeout_min    | Did you mean "raft.election_timeout_min_ms"?
                    telemetry.loglevel = "info"          | telemetry.loglevel           | Did you mean "telemetry.log_level"?
                    listener.grpc.bind = "a:1"           | listener                     | unknown section. Did you mean "listeners"?
                    colour.of.the.day = 1                | colour                       | unknown section. Remove it
                    limits = 3                           | limits                       | a table
                    [[raft]]                             | raft                         | a table
                    listeners.grpc.bind = 2379           | listeners.grpc.bind          | "host:port"
                    listeners.grpc.bind = "a:0"          | listeners.grpc.bind          | "host:port"
                    listeners.grpc.bind = ":2379"        | listeners.grpc.bind          | "host:port"
                    listeners.grpc.min_tls_version = "1.1" | listeners.grpc.min_tls_version | "1.2", "1.3"
                    listeners.grpc.max_connections = 1.5 | listeners.grpc.max_connections | an integer
                    telemetry.json_logs = "yes"          | telemetry.json_logs          | true or false
                    telemetry.log_level = "INFO"         | telemetry.log_level          | "error", "warn", "info", "debug", "trace"
                    cluster.name = "a b"                 | cluster.name                 | letters, digits
                    cluster.peers = "n1=h:1"             | cluster.peers                | an array
                    cluster.peers = ["n1"]               | cluster.peers                | "node_id=host:port"
                    cluster.peers = ["n1=h:1", 2]        | cluster.peers                | "node_id=host:port"
                    cluster.client_urls = ["h:1"]        | cluster.client_urls          | http://
                    cluster.client_urls = ["http://h:1/x"] | cluster.client_urls        | http://
                    control_plane.mode = "etcd"          | control_plane.mode           | "standalone"
                    tenants.default_qps_limit = 0        | tenants.default_qps_limit    | an integer from 1
                    tenants.auto_compaction_retention = "5d" | tenants.auto_compaction_retention | "1h30m"
                    tenants.auto_compaction_retention = "1ms" | tenants.auto_compaction_retention | from 1 s
                    tenants.auto_compaction_retention = -1 | tenants.auto_compaction_retention | a number of hours
                    tenants.auto_compaction_retention = "10000" | tenants.auto_compaction_retention | at most 8760 hours if auto_compaction_mode is "periodic"
                    tenants = {auto_compaction_mode = "revision", auto_compaction_retention = "1h"} | tenants.auto_compaction_retention | a number of revisions
                    limits.request_timeout_ms = 1        | limits.request_timeout_ms    | from 100
                    durability.fsync_policy = "never"    | durability.fsync_policy      | "always"
                    """)
    void refusesSingleKeys(String line, String key, String message) throws Exception {
        ConfigException e = failure(() -> load(MINIMAL + line + "\n"));

        assertThat(e.problems()).hasSize(1);
        ConfigException.Problem problem = e.problems().getFirst();
        assertThat(problem.place()).isEqualTo(directory.resolve("lattice.toml") + ":4");
        assertThat(problem.key()).isEqualTo(key);
        assertThat(problem.message()).contains(message);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    control_plane.mode = "clustor"       | control_plane.endpoints      | at least one endpoint is required if control_plane.mode is "clustor"
                    control_plane = {mode = "clustor", endpoints = ["https://cp:2379"]} | control_plane.endpoints | no TLS files for it. Set tls_chain_path
                    durability.quorum_size = 2           | durability.quorum_size       | 1, the majority of the 1 voter(s)
                    cluster.peers = ["n2=h2:2380"]       | cluster.peers                | this node, whose cluster.node_id is n1
                    cluster.peers = ["n1=h:1", "n1=h:2"] | cluster.peers                | the node ID n1 is listed more than once
                    cluster.peers = ["n1=h:1", "n2=h:1"] | cluster.peers                | the address h:1 is listed more than once
                    cluster.peers = ["n1=h:1", "n2=0.0.0.0:1"] | cluster.peers          | 0.0.0.0:1 is a wildcard address
                    listeners.grpc.plain_binds = ["127.0.0.1:1"] | listeners.grpc.plain_binds | listeners.grpc.more_binds
                    listeners.grpc.bind = "0.0.0.0:2380" | cluster.raft_bind            | another port
                    telemetry.metrics_bind = "0.0.0.0:2380" | telemetry.metrics_bind    | another port
                    telemetry.metrics_bind = "127.0.0.1:2379" | telemetry.metrics_bind  | another port
                    tenants.lease_ttl_max_ms = 59999     | tenants.lease_ttl_default_ms | at most tenants.lease_ttl_max_ms
                    raft.election_timeout_max_ms = 500   | raft.election_timeout_max_ms | more than raft.election_timeout_min_ms
                    raft.election_timeout_max_ms = 3501  | limits.request_timeout_ms    | at least 7002
                    admin.drain_timeout_ms = 20000       | admin.drain_timeout_ms       | less than admin.shutdown_timeout_ms
                    """)
    void refusesContradictions(String line, String key, String message) throws Exception {
        ConfigException e = failure(() -> load(MINIMAL + line + "\n"));

        assertThat(e.problems()).as(e.getMessage()).hasSize(1);
        assertThat(e.problems().getFirst().key()).isEqualTo(key);
        assertThat(e.problems().getFirst().message()).contains(message);
    }

    @Test
    void refusesQuorumSizeThatIsNotTheMajority() throws Exception {
        ConfigException e =
                failure(() -> load(MINIMAL + THREE_PEERS + "durability.quorum_size = 3\n"));

        assertThat(e)
                .hasMessageContaining(
                        ":5: durability.quorum_size: invalid value 3: expected 2, the majority of the 3 voter(s) in cluster.peers");
    }

    @Test
    void refusesAnotherRaftAddressThanThatOfThePeers() throws Exception {
        ConfigException e =
                failure(() -> load(MINIMAL + THREE_PEERS + "cluster.raft_address = \"h9:1\"\n"));

        assertThat(e).hasMessageContaining("cluster.raft_address: h9:1 differs from h1:2380");
    }

    @ParameterizedTest
    @CsvSource({
        "d, d, the same directory",
        "d, d/wal, is inside paths.data_dir",
        "w/d, w, contains paths.data_dir",
        "d, ./x/../d, the same directory"
    })
    void refusesDirectoriesInEachOther(String data, String wal, String found) throws Exception {
        String toml =
                "listeners.grpc.insecure = true\n[paths]\ndata_dir = '%s'\nwal_dir = '%s'\n"
                        .formatted(data, wal);

        ConfigException e = failure(() -> load(toml));

        assertThat(e.problems()).hasSize(1);
        assertThat(e).hasMessageContaining(":4: paths.wal_dir").hasMessageContaining(found);
    }

    @Test
    void refusesFileWhereADirectoryShouldBe() throws Exception {
        Files.writeString(directory.resolve("data"), "");

        ConfigException e = failure(() -> load(MINIMAL));

        assertThat(e)
                .hasMessageContaining("paths.data_dir")
                .hasMessageContaining("not a directory");
    }

    @Test
    void reportsSyntaxErrorsWithTheirLines() throws Exception {
        ConfigException e = failure(() -> load("a = \n[paths\nb = 1 2\n"));

        assertThat(e.problems()).isNotEmpty();
        assertThat(e.problems().getFirst().place()).endsWith("lattice.toml:1");
        assertThat(e.problems()).allSatisfy(p -> assertThat(p.key()).isEqualTo("syntax"));
    }

    @Test
    void reportsMissingFile() {
        Path missing = directory.resolve("none.toml");

        assertThatThrownBy(() -> ConfigLoader.load(missing, Map.of(), Map.of()))
                .isInstanceOf(ConfigException.class)
                .hasMessage(missing + ": file: the configuration file does not exist");
        assertThatThrownBy(() -> ConfigLoader.load(directory, Map.of(), Map.of()))
                .hasMessageContaining("this is a directory");
    }

    @Test
    void reportsUnknownVariablesOfKnownSectionsOnly() throws Exception {
        Map<String, String> environment =
                Map.of("LATTICE_RAFT_SEGMENT_SIZE", "1", "LATTICE_PORT", "tcp://10.0.0.1:2379");

        ConfigException e = failure(() -> ConfigLoader.load(write(MINIMAL), environment, Map.of()));

        assertThat(e)
                .hasMessage(
                        "environment LATTICE_RAFT_SEGMENT_SIZE: LATTICE_RAFT_SEGMENT_SIZE: unknown variable. Did you mean \"LATTICE_RAFT_SEGMENT_SIZE_BYTES\"?");
    }

    @Test
    void oneMistakeIsOneProblem() throws Exception {
        ConfigException e =
                failure(() ->
                        load(
                                MINIMAL
                                        + "cluster.peers = [\"n1\"]\n"
                                        + "durability.quorum_size = 2\n"));

        assertThat(e.problems())
                .extracting(problem -> problem.key())
                .containsExactly("cluster.peers");
    }

    @Test
    void doesNotTouchTheDataDirectories() throws Exception {
        load(MINIMAL);

        try (var files = Files.list(directory)) {
            assertThat(files).containsExactly(directory.resolve("lattice.toml"));
        }
    }

    @Test
    void saysWhatIsAcceptedWithoutEffect() throws Exception {
        LatticeConfig config = load(MINIMAL + "control_plane.endpoints = [\"http://h1:2379\"]\n");

        assertThat(ConfigLoader.notices(config))
                .anySatisfy(notice -> assertThat(notice).contains("endpoints are ignored"))
                .anySatisfy(notice -> assertThat(notice).contains("without TLS"));
    }

    @Test
    void warnsOfAnEvenNumberOfMembersUnlessTheNodeJoinsThem() throws Exception {
        String two = MINIMAL + "cluster.peers = [\"n1=h1:2380\", \"n2=h2:2380\"]\n";

        assertThat(ConfigLoader.notices(load(two))).anyMatch(notice -> notice.contains("even"));
        assertThat(ConfigLoader.notices(load(two + "cluster.initial_state = \"existing\"\n")))
                .noneMatch(notice -> notice.contains("even"));
    }

    @Test
    void withAControlPlaneTheManifestPlacesTheNodes() throws Exception {
        LatticeConfig config = load(MINIMAL + CLUSTOR);

        assertThat(config.controlPlane().mode()).isEqualTo(LatticeConfig.ControlPlaneMode.CLUSTOR);
        assertThat(config.cluster().peers()).isEmpty();
        assertThat(config.cluster().raftBind()).isEqualTo(new HostPort("0.0.0.0", 2380));
        assertThat(config.durability().quorumSize()).isZero();
        assertThat(ConfigLoader.notices(config)).noneMatch(notice -> notice.contains("endpoints"));
    }

    @Test
    void theMajorityCanOnlyBeCheckedAgainstTheManifest() throws Exception {
        LatticeConfig config = load(MINIMAL + CLUSTOR + "durability.quorum_size = 2\n");

        assertThat(config.durability().quorumSize()).isEqualTo(2);
    }

    @Test
    void withAControlPlaneTheFileCannotSayWhatTheManifestSays() throws Exception {
        ConfigException e =
                failure(() ->
                        load(
                                MINIMAL
                                        + CLUSTOR
                                        + THREE_PEERS
                                        + "cluster.raft_address = \"h1:2380\"\n"
                                        + "[tenants.tenant.acme]\n"
                                        + "qps_limit = 1\n"));

        assertThat(e.problems())
                .extracting(ConfigException.Problem::key)
                .containsExactlyInAnyOrder(
                        "cluster.peers", "cluster.raft_address", "tenants.tenant.acme.*");
        assertThat(e.getMessage()).contains("manifest places the nodes");
    }

    @Test
    void signedTokensNeedTheirKey() throws Exception {
        Files.writeString(directory.resolve("jwt.key"), "no key");
        String jwt = MINIMAL + "[auth]\ntoken = \"jwt\"\n";

        assertThat(failure(() -> load(jwt)).getMessage())
                .contains("auth.jwt_private_key_path: cannot load the JWT keys")
                .contains(
                        "auth.jwt_sign_method \"RS256\": neither a private nor a public key is set");
        assertThat(failure(() -> load(jwt + "jwt_private_key_path = \"jwt.key\"\n")).getMessage())
                .contains(
                        "auth.jwt_private_key_path: cannot load the JWT keys for auth.jwt_sign_method \"RS256\": the file contains no private key");
        assertThat(failure(() -> load(jwt + "jwt_sign_method = \"none\"\n")).getMessage())
                .contains(
                        "auth.jwt_sign_method: invalid value \"none\": expected one of HS256, HS384");
        assertThat(failure(() -> load(MINIMAL + "auth.bcrypt_cost = 3\n")).getMessage())
                .contains("auth.bcrypt_cost: invalid value 3: expected an integer from 4 to 31");
        assertThat(
                        load(jwt
                                        + "jwt_sign_method = \"HS256\"\n"
                                        + "jwt_private_key_path = \"jwt.key\"\n")
                                .auth()
                                .jwt())
                .isNotNull();
    }

    @Test
    void recordsRefuseWhatTheFileWouldRefuse() throws Exception {
        LatticeConfig valid = load(MINIMAL);

        assertThatThrownBy(() -> new LatticeConfig.Batching(1, 1, Duration.ZERO, 1))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("batching.max_batch_bytes: invalid value 1:");
        assertThatThrownBy(() ->
                        new LatticeConfig(
                                valid.controlPlane(),
                                valid.cluster(),
                                valid.grpc(),
                                new LatticeConfig.Storage(
                                        new LatticeConfig.Durability(
                                                valid.durability().mode(),
                                                7,
                                                valid.durability().fsyncPolicy()),
                                        valid.paths(),
                                        valid.backup(),
                                        valid.sources()),
                                valid.tenants(),
                                valid.telemetry(),
                                valid.tuning(),
                                List.of(),
                                Map.of(),
                                List.of()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("durability.quorum_size: invalid value 7:");
    }
}
