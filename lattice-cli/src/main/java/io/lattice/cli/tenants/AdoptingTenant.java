package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.admin.DescribeAdoptionRequest;
import java.io.IOException;
import picocli.CommandLine.Option;

/// The option that names the tenant of `lattice adopt`.
final class AdoptingTenant {
    @Option(
            names = "--tenant",
            paramLabel = "NAME",
            description =
                    "The tenant that holds the copy (default: the tenant that your connection belongs to).")
    private String name = "";

    String name() {
        return name;
    }

    AdoptionStatus describe(EtcdClient cluster) throws IOException, InterruptedException {
        return cluster.admin(admin ->
                admin.describeAdoption(
                        DescribeAdoptionRequest.newBuilder().setTenant(name).build()));
    }
}
