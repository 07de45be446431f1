package io.lattice.server.etcdflags;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.server.config.ConfigLoader;
import io.lattice.server.config.LatticeConfig;
import io.lattice.statemachine.txn.RequestChecks;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares the whole configuration of `lattice start` with that of `bin/etcd`, when neither is told
/// more than it needs. Tests against etcd mostly run `bin/etcd`, but newcomers run `lattice start`.
class DefaultsTest {
    /// The keys that `lattice start` requires, with the values that `bin/etcd` gives them.
    private static final String REQUIRED =
            """
            [listeners.grpc]
            insecure = true
            [paths]
            data_dir = "default.etcd/member/data"
            wal_dir = "default.etcd/member/wal"
            """;

    private static final String HOST_NAME =
            "A node is named after its host, so that the nodes of a cluster can share one file.";
    private static final String LOOPBACK =
            "Both mean the loopback interface, and bin/etcd keeps etcd's spelling.";
    private static final String WEB_PAGES =
            "A node refuses the requests of web pages, which could otherwise reach a port on loopback.";
    private static final String REPORTED =
            "This is the status' copy of a default that is listed with its own reason.";
    private static final String TTL_OF_ZERO =
            "A lease that asks for no TTL gets 60 s instead of etcd's 2 s, so its keys stay longer.";

    /// Why each default differs. A default that makes a client lose data must not be added here.
    private static final Map<String, String> REASONS =
            Map.ofEntries(
                    entry("cluster.name", "bin/etcd derives the cluster's ID from etcd's token."),
                    entry("cluster.nodeId", HOST_NAME),
                    entry("cluster.nodeIdGiven", HOST_NAME),
                    entry("cluster.givenMemberName", HOST_NAME),
                    entry("cluster.peers", HOST_NAME),
                    entry("cluster.raftAddress.host", LOOPBACK),
                    entry("cluster.raftBind.host", LOOPBACK),
                    entry("cluster.clientUrls", "A node advertises an address that it listens on."),
                    entry(
                            "grpc.bind.host",
                            "A node listens on all interfaces, since it needs TLS unless it is told otherwise."),
                    entry(
                            "grpc.bindsAtOnce",
                            "A node refuses connections until it serves, so that clients try another one."),
                    entry(
                            "grpc.idleTimeout",
                            "A connection is freed after 5 minutes without a call. Nothing is in flight on it."),
                    entry(
                            "tenants.watchIdleTimeout",
                            "A stream is freed after 5 minutes without a watcher. It has no event to miss."),
                    entry("grpc.browsers.origins", WEB_PAGES),
                    entry("grpc.browsers.servesOthers", WEB_PAGES),
                    entry("tenants.leaseTtlDefault", TTL_OF_ZERO),
                    entry("tenants.defaults.leaseTtl.defaultTtl", TTL_OF_ZERO),
                    entry("tenants.tenants.default.leaseTtl.defaultTtl", TTL_OF_ZERO),
                    entry(
                            "cluster.initialState",
                            "A node bootstraps only when all peers respond. etcd needs only a majority."),
                    entry("sharedSettings.auth.certificate_users", REPORTED),
                    entry("sharedSettings.tenants.lease_ttl_default_ms", REPORTED),
                    entry("sharedSettings.tenants.watch_idle_timeout_ms", REPORTED),
                    entry(
                            "tuning.auth.lockoutCheck",
                            "Programs around etcd enable users first, and bring the certificates later."),
                    entry("telemetry.logOutputs.targets", "etcd logs to standard error."),
                    entry(
                            "settings",
                            "These lines repeat the other settings for a support bundle."),
                    entry("telemetry.metricsBind", "etcd has no port of its own for metrics."),
                    entry("telemetry.slowRequest", "etcd logs a request from 300 ms on."),
                    entry(
                            "tuning.auth.certificateUsers",
                            "A verified certificate names a user. etcd needs --client-cert-auth for that."));

    @TempDir Path directory;

    @Test
    void everyDefaultThatDiffersIsListedWithItsReason() throws Exception {
        Map<String, String> found = new TreeMap<>();

        compare("", lattice(), etcd(), found);

        assertThat(found).containsOnlyKeys(REASONS.keySet());
    }

    @Test
    void noDefaultEndsALeaseOrDropsHistorySoonerThanEtcdDoes() throws Exception {
        var lattice = lattice().tenants().defaults();
        var etcd = etcd().tenants().defaults();

        for (long ttl : new long[] {-1, 0, 1, 2, 86_401, RequestChecks.LEASE_TTL_SECONDS_MAX}) {
            assertThat(lattice.leaseTtl().grant(ttl))
                    .isGreaterThanOrEqualTo(ttl)
                    .isGreaterThanOrEqualTo(etcd.leaseTtl().grant(ttl));
        }
        assertThat(lattice.compaction()).isEqualTo(etcd.compaction());
    }

    private LatticeConfig lattice() throws Exception {
        return ConfigLoader.load(REQUIRED, "lattice.toml", directory, Map.of(), Map.of());
    }

    private LatticeConfig etcd() throws OptionException {
        return ((EtcdCommandLine.Start) EtcdCommandLine.read(List.of(), Map.of(), directory))
                .config();
    }

    /// Descends into all records and maps, so that a new setting is compared without being named here.
    private static void compare(
            String path, @Nullable Object lattice, @Nullable Object etcd, Map<String, String> found)
            throws ReflectiveOperationException {
        if (Objects.equals(lattice, etcd)) {
            return;
        }
        String prefix = path.isEmpty() ? "" : path + ".";
        if (lattice instanceof Record && lattice.getClass().isInstance(etcd)) {
            for (RecordComponent part : lattice.getClass().getRecordComponents()) {
                compare(
                        prefix + part.getName(),
                        part.getAccessor().invoke(lattice),
                        part.getAccessor().invoke(etcd),
                        found);
            }
        } else if (lattice instanceof Map<?, ?> left
                && etcd instanceof Map<?, ?> right
                && left.keySet().equals(right.keySet())) {
            for (Object key : left.keySet()) {
                compare(prefix + key, left.get(key), right.get(key), found);
            }
        } else {
            found.put(path, lattice + " | " + etcd);
        }
    }
}
