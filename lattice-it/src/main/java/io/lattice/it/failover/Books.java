package io.lattice.it.failover;

import io.lattice.it.cluster.TestCluster;
import java.util.ArrayList;
import java.util.List;

/// Checks the responses that one tenant's clients received in all rounds of a failover test against
/// that tenant's data on the nodes. Only one thread may use this class.
final class Books {
    private final ClusterTenant tenant;
    private final Replicas replicas;
    private final Ledger ledger;

    /// Starts tracking a tenant.
    ///
    /// @param cluster a ready cluster that holds no data of the tenant other than its clients'
    ///     writes
    Books(TestCluster cluster, ClusterTenant tenant) {
        this.tenant = tenant;
        this.replicas = new Replicas(cluster, tenant);
        this.ledger = new Ledger(replicas.revision());
    }

    ClusterTenant tenant() {
        return tenant;
    }

    /// Returns the number of acknowledged writes in all rounds.
    long acknowledged() {
        return ledger.acknowledged();
    }

    /// Checks a finished round. All nodes must be up.
    ///
    /// @return the consistency violations found
    List<Violation> judge(History history) {
        List<Violation> found = new ArrayList<>();
        List<Write> writes = history.writes();
        found.addAll(ledger.enter(writes));
        found.addAll(RealTime.violations(history));
        Replicas.Content content = replicas.read();
        found.addAll(content.violations());
        found.addAll(ledger.audit(content.entries(), content.revision()));
        found.addAll(replicas.lookUp(Ledger.registerAcknowledgements(writes)));
        return found;
    }
}
