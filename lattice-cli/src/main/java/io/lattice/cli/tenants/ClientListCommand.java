package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.RestrictionText;
import io.lattice.cli.terminal.Table;
import io.lattice.proto.admin.ListRestrictionsRequest;
import io.lattice.proto.admin.RestrictionList;
import io.lattice.proto.admin.RestrictionStatus;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;

/// Implements `lattice client list`.
@Command(
        name = "list",
        sortOptions = false,
        description = {
            "List the clients that are limited or blocked.",
            "`lattice top` shows all active clients."
        })
final class ClientListCommand extends AdminCommand {
    ClientListCommand(Map<String, String> environment) {
        super(environment);
    }

    static RestrictionList restrictions(EtcdClient cluster)
            throws IOException, InterruptedException {
        return cluster.admin(
                admin -> admin.listRestrictions(ListRestrictionsRequest.getDefaultInstance()));
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        RestrictionList list = restrictions(cluster);
        if (list.getClientsCount() == 0) {
            say(list, "no client is limited or blocked");
            return;
        }
        Table table = new Table("CLIENT", "STATE", "ENDS IN", "LIMIT ON EACH NODE");
        for (RestrictionStatus restriction : list.getClientsList()) {
            table.add(
                    restriction.getClient(),
                    restriction.getBlocked() ? "blocked" : "limited",
                    RestrictionText.remaining(restriction),
                    restriction.getBlocked() ? "-" : RestrictionText.rates(restriction));
        }
        print(list, out -> table.print(out, columns()));
    }
}
