package io.lattice.server.observability;

import io.lattice.proto.admin.AdoptionStatus;
import io.prometheus.client.Collector;
import java.util.List;
import java.util.function.ToLongFunction;

/// Adds the metrics of the tenants that follow an etcd to one scrape. Without such a tenant, they are left out.
record AdoptionMetrics(MetricFamilies families, List<AdoptionStatus> adoptions) {

    static void add(MetricFamilies families, List<NodeSnapshot.Tenant> tenants) {
        List<AdoptionStatus> adoptions =
                tenants.stream()
                        .map(NodeSnapshot.Tenant::adoption)
                        .filter(AdoptionStatus::hasAdoption)
                        .toList();
        if (!adoptions.isEmpty()) {
            new AdoptionMetrics(families, adoptions).addAll();
        }
    }

    private void addAll() {
        gauge(
                "lattice_adoption_lag_seconds",
                "The time since the copy was last known to have all of etcd's revisions.",
                AdoptionStatus::getLagSeconds);
        gauge(
                "lattice_adoption_verified",
                "1 if the copy is up to date and was recently found equal to etcd.",
                status -> status.getVerified() ? 1 : 0);
        gauge(
                "lattice_adoption_failing",
                "1 if `lattice adopt status` names a problem.",
                status -> status.getProblem().isEmpty() ? 0 : 1);
        gauge(
                "lattice_adoption_equal_timestamp_seconds",
                "When the hashes were last equal; 0 if they never were.",
                status -> status.getAdoption().getReport().getEqualSecond());
    }

    private void gauge(String name, String help, ToLongFunction<AdoptionStatus> value) {
        MetricFamilies.Family family =
                families.labelled(name, Collector.Type.GAUGE, help, "tenant");
        adoptions.forEach(status -> family.add(value.applyAsLong(status), status.getTenant()));
    }
}
