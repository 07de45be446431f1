package io.lattice.it.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.cluster.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// An installation that has everything at once. Production is closed and uses mutual TLS. It has the
/// tenant `shop` in `g1` and `acme` in `g2`, each group on three nodes of its own, and an encrypted
/// backup. A second cluster is there for the standby, and a spare machine for drills.
final class Site implements AutoCloseable {

    private static final String PRODUCTION =
            "https://host1:2379,https://host2:2379,https://host3:2379";
    private static final String OWN = "https://localhost:2379";

    private static final String INSTALL =
            """
            mkdir -p /etc/lattice/tls /var/lib/lattice s3://bucket/%2$s
            cp ca.crt /etc/lattice/tls/
            cp %1$s.crt /etc/lattice/tls/server.crt
            cp %1$s.key /etc/lattice/tls/server.key
            cp keyring /etc/lattice/
            cat >/etc/lattice/lattice.toml <<'END'
            [cluster]
            name = "%2$s"
            node_id = "%1$s"
            raft_bind = "%1$s:2380"
            raft_address = "%1$s:2380"
            client_urls = ["https://%1$s:2379"]
            %3$s
            [listeners.grpc]
            bind = "%1$s:2379"
            tls_chain_path = "/etc/lattice/tls/server.crt"
            tls_key_path = "/etc/lattice/tls/server.key"
            client_ca_path = "/etc/lattice/tls/ca.crt"
            [paths]
            data_dir = "/var/lib/lattice/data"
            wal_dir = "/var/lib/lattice/wal"
            [auth]
            bcrypt_cost = 4
            [telemetry]
            metrics_bind = "%1$s:9090"
            json_logs = false
            [backup]
            to = "s3://bucket/%2$s"
            interval = "1s"
            [encryption]
            keyring_path = "/etc/lattice/keyring"
            END
            """;

    final Customer acme = new Customer("acme");
    final Customer shop = new Customer("shop");
    final List<Host> g1;
    final List<Host> g2;
    final Host second;
    final Host spare;

    /// The process that keeps the standby of `acme` in the second cluster.
    @Nullable ServerProcess follower;

    private final PageMachines machines;

    Site(Path directory) throws IOException {
        machines = new PageMachines(directory);
        g1 =
                Stream.of("host1", "host2", "host3")
                        .map(name -> machines.add(name, PRODUCTION))
                        .toList();
        g2 =
                Stream.of("host4", "host5", "host6")
                        .map(name -> machines.add(name, PRODUCTION))
                        .toList();
        second = machines.add("second", OWN);
        spare = machines.add("spare", OWN);
    }

    /// Returns the host on which production's administrator and clients work.
    Host first() {
        return g1.getFirst();
    }

    List<Host> production() {
        return Stream.concat(g1.stream(), g2.stream()).toList();
    }

    void start() {
        install();
        second.run(Host.START);
        start(g1);
        nameAdministrator(first());
        addSecondGroup();
        first().run(
                        """
                        lattice tenant create shop --identity shop-client --identity revoked-client --group g1
                        lattice tenant set shop --identity shop-client
                        lattice tenant create acme --identity acme-client --group g2
                        etcdctl put /last default
                        """);
        shop.moveIn(first());
        acme.moveIn(first());
        first().run("lattice backup now");
        second.awaitReady();
        nameAdministrator(second);
    }

    /// Closes a cluster, which is possible once it has reached its feature level.
    private static void nameAdministrator(Host host) {
        host.until("lattice cluster close --admin client && echo done", "done\n");
    }

    private void install() {
        first().run(
                        new Manual().open("own-ca.md#1. Certificates").next("issue()")
                                + """

                                for host in host4 host5 host6 second spare; do issue $host serverAuth,clientAuth IP:127.0.0.1; done
                                for name in acme acme-copy shop revoked unlisted; do issue $name-client clientAuth; done
                                lattice keyring add keyring
                                """);
        String peers = "peers = ['host1=host1:2380', 'host2=host2:2380', 'host3=host3:2380']";
        String join = "join = ['host1:2380', 'host2:2380', 'host3:2380']";
        g1.forEach(host -> host.run(INSTALL.formatted(host.name(), "prod", peers)));
        g2.forEach(host -> host.run(INSTALL.formatted(host.name(), "prod", join)));
        second.run(INSTALL.formatted("second", "second", ""));
        spare.run(INSTALL.formatted("spare", "prod", ""));
    }

    void addSecondGroup() {
        g2.forEach(host -> first().run("lattice node add %1$s %1$s:2380".formatted(host.name())));
        start(g2);
        first().until("lattice node list | grep -c running", "6\n");
        first().run("lattice group create g2 --nodes host4,host5,host6");
    }

    static void start(List<Host> hosts) {
        hosts.forEach(host -> host.run(Host.START));
        hosts.forEach(Host::awaitReady);
    }

    /// Lets both customers write.
    void write() {
        acme.write(first());
        shop.write(first());
    }

    /// Checks that a host's cluster gives each customer their own data, and strangers nothing.
    void check(Host host) {
        acme.check(host);
        shop.check(host);
        for (String stranger : List.of("revoked", "unlisted")) {
            assertThat(host.refused(new Customer(stranger).as("etcdctl get /last")))
                    .contains("PermissionDenied");
        }
    }

    void stopFollower() {
        if (follower != null) {
            follower.kill();
        }
    }

    @Override
    public void close() {
        machines.close();
    }
}
