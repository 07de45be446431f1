package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.it.Clusters;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.etcdserverpb.KVGrpc;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A proxy that could move an open connection to another etcd is refused, and a TCP proxy is not.
@Tag("faults")
class ProxiedSourceTest {
    @RegisterExtension static final Clusters clusters = new Clusters();

    private static final String REFUSED = "this endpoint is an HTTP/2 proxy: it ";

    @AutoClose private static Forwarder address;

    /// No tenant follows this address, so no other call takes a turn in a proxy behind it.
    @AutoClose private static Forwarder unusedAddress;

    private static TestCluster etcd;
    private static TestCluster lattice;

    @TempDir Path folder;
    @AutoClose private ServerProcess proxy;

    @BeforeAll
    static void startClusters() throws IOException {
        etcd = clusters.plain("etcd", new EtcdKind(false), 1);
        address = new Forwarder(etcd);
        unusedAddress = new Forwarder(etcd);
        lattice =
                clusters.plain(
                        "lattice",
                        new LatticeKind(
                                Trial.source("prod", address.url())
                                        + Trial.source("unused", unusedAddress.url())
                                        + Trial.tenant("refused")
                                        + Trial.tenant("tcp")
                                        + Trial.tenant("later")),
                        1);
    }

    /// Starts a proxy, and returns its URL once it serves.
    private String start(Proxy kind, TestCluster target) throws IOException {
        int port = Ports.free();
        String url = target.clientUrl(0).replaceFirst("\\d+$", String.valueOf(port));
        proxy = kind.start(port, target, folder);
        Await.until(
                "the proxy serves",
                Trial.LIMIT,
                () -> new Etcdctl(url, target.tls()).run("get", "k").exit() == 0,
                proxy::logText);
        return url;
    }

    /// Leads all of Lattice's connections through a proxy.
    private void insert(Proxy kind) throws IOException {
        address.redirect(start(kind, etcd));
        address.disconnect();
    }

    @ParameterizedTest
    @CsvSource({"NGINX, adds the header `server`", "GRPC_PROXY, renumbers watches"})
    void theStartIsRefused(Proxy kind, String evidence) throws IOException {
        Trial trial = new Trial(etcd, lattice, "refused");
        insert(kind);

        assertThatThrownBy(() -> trial.start("prod")).hasMessageContaining(REFUSED + evidence);
        assertThat(trial.status().getState()).isEqualTo(AdoptionStatus.State.NONE);
    }

    @Test
    void aProxyThatSpreadsFewOfTheCallsIsRefused() throws IOException {
        TestCluster two = clusters.plain("two", new EtcdKind(false), 2);
        unusedAddress.redirect(start(Proxy.HAPROXY_HTTP, two));

        assertThatThrownBy(() -> new Trial(etcd, lattice, "refused").start("unused"))
                .hasMessageContaining(REFUSED + "spreads");
    }

    @Test
    void aTcpProxyIsFollowed() throws IOException {
        Trial trial = new Trial(etcd, lattice, "tcp");
        insert(Proxy.HAPROXY_TCP);

        trial.start("prod");
        trial.awaitEqual();

        assertThat(write(trial)).isEqualTo(etcd.client(0).revision());
    }

    @Test
    void aTcpProxyThatTerminatesTlsAllowsASwitchWithoutForce() throws IOException {
        TestCluster secure = clusters.secure("tls-etcd", new EtcdKind(false), 1);
        String source =
                Trial.secureSource("prod", secure)
                        .replace(secure.endpoints(), start(Proxy.HAPROXY_TLS, secure));
        Trial trial = new Trial(secure, Trial.closedCluster(clusters, "tls", source, 1), "default");

        trial.start("prod");

        assertThat(trial.await("a switch is safe", AdoptionStatus::getSwitchable).getBypass())
                .isEmpty();
    }

    @Test
    void aProxyThatAppearsLaterGetsNoWriteAndFeedsNoCopy() throws IOException {
        Trial trial = new Trial(etcd, lattice, "later");
        address.redirect(etcd);
        trial.start("prod");
        trial.awaitEqual();
        long copied = trial.status().getRevision();

        insert(Proxy.NGINX);
        trial.awaitProblem(REFUSED);
        trial.etcdctl("put", "direct", "1");

        assertThatThrownBy(() -> write(trial)).hasMessageContaining("cannot relay calls");
        assertThat(trial.status().getRevision()).isEqualTo(copied);

        address.redirect(etcd);
        trial.awaitEqual();
        assertThat(write(trial)).isEqualTo(copied + 2);
    }

    /// Writes through Lattice, and returns the revision.
    private static long write(Trial trial) {
        return KVGrpc.newBlockingStub(trial.copy(0))
                .put(Trial.put("k", 1).build())
                .getHeader()
                .getRevision();
    }
}
