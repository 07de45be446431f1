package io.lattice.it.recovery;

import static org.assertj.core.api.Assertions.assertThat;

/// The clients of a tenant that has users and a held lock. It remembers its last acknowledged write.
final class Customer {

    private final String tenant;
    private int writes;

    Customer(String tenant) {
        this.tenant = tenant;
    }

    /// Returns a script that runs with the tenant's certificate, whose user has the role root.
    String as(String script) {
        return "export ETCDCTL_CERT=%1$s-client.crt ETCDCTL_KEY=%1$s-client.key\n".formatted(tenant)
                + script;
    }

    /// Creates the users, and takes the lock `/lock` with lease 7.
    void moveIn(Host host) {
        host.run(
                as(
                        """
                        etcdctl user add root:secret
                        etcdctl user add %1$s-client --no-password
                        etcdctl user grant-role %1$s-client root
                        etcdctl user add reader:secret
                        etcdctl role add reader
                        etcdctl role grant-permission reader read /last
                        etcdctl user grant-role reader reader
                        post() { curl -sSf --cacert ca.crt --cert $ETCDCTL_CERT --key $ETCDCTL_KEY https://localhost:2379/v3/$1 -d "$2"; }
                        post lease/grant '{"ID": 7, "TTL": 7200}'
                        post lock/lock '{"name": "L2xvY2s=", "lease": 7}'
                        etcdctl auth enable
                        """
                                .formatted(tenant)));
        write(host);
    }

    /// Writes the next value. It retries like a client, because a leader may just have failed.
    void write(Host host) {
        writes++;
        host.until(as("etcdctl put /last " + lastValue()), "OK\n");
    }

    String lastValue() {
        return "%s-%04d".formatted(tenant, writes);
    }

    /// Checks the last write, the users' permissions and the lock.
    void check(Host host) {
        assertThat(host.until(as("etcdctl --user reader:secret get /last"), "/last\n"))
                .contains(lastValue());
        assertThat(host.refused(as("etcdctl --user reader:secret put /last forbidden")))
                .contains("permission denied");
        assertThat(host.run(as("etcdctl lease timetolive 7 --keys")))
                .contains("TTL(7200s)", "[/lock/7]");
    }
}
