package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cp.document.NameDistance;
import io.lattice.proto.admin.NamedClient;
import io.lattice.proto.admin.RestrictionStatus;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;

/// Implements `lattice client lift`.
@Command(
        name = "lift",
        sortOptions = false,
        description = "End a client's limit or block before its time is over.")
final class ClientLiftCommand extends ClientChangeCommand {
    ClientLiftCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        List<String> restricted =
                ClientListCommand.restrictions(cluster).getClientsList().stream()
                        .map(RestrictionStatus::getClient)
                        .toList();
        if (!restricted.contains(client())) {
            String suggestion = NameDistance.suggestion(client(), restricted);
            throw new IOException(
                    "client \"%s\" is not limited or blocked%s"
                            .formatted(
                                    client(),
                                    suggestion.isEmpty()
                                            ? ". Run `lattice client list` to see those that are."
                                            : suggestion));
        }
        NamedClient request = NamedClient.newBuilder().setClient(client()).build();
        report(
                cluster.admin(admin -> admin.liftRestriction(request)),
                "no longer limited or blocked");
    }
}
