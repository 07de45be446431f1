package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.Confirmation;
import io.lattice.proto.admin.RebuildCatalogRequest;
import io.lattice.proto.admin.RebuildCatalogResponse;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Implements `lattice catalog rebuild`.
@Command(
        name = "rebuild",
        sortOptions = false,
        description = {
            "Resolve a conflict between the catalog in group g1 and a node's copy of the catalog.",
            "It prints the changes first. Revoked identities stay revoked, and no data is deleted."
        })
final class CatalogRebuildCommand extends AdminCommand {
    @Option(
            names = "--from-node",
            paramLabel = "NODE",
            description =
                    "Replace the catalog with this node's copy. `lattice status` names the node.")
    private String node = "";

    @Option(
            names = "--keep",
            description = "Keep the catalog, and replace the nodes' copies with it.")
    private boolean keep;

    @Mixin private Confirmation confirmation = new Confirmation();

    CatalogRebuildCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        if (keep != node.isEmpty()) {
            throw misused(
                    "pass either --from-node NODE to use that node's copy of the catalog, or --keep to keep the current catalog, but not both");
        }
        // The conflict is what keeps the nodes in different lives.
        cluster.allowSeveralLives();
        RebuildCatalogRequest.Builder request =
                RebuildCatalogRequest.newBuilder().setFromNode(node).setKeep(keep);
        RebuildCatalogResponse plan = cluster.admin(admin -> admin.rebuildCatalog(request.build()));
        plan.getChangesList().forEach(out()::println);
        confirmation.require("Make these changes?");
        request.setPlan(plan.getPlan());
        say(
                cluster.admin(admin -> admin.rebuildCatalog(request.build())),
                "the catalog is rebuilt. Run `lattice status` to check whether any tenant is missing its data.");
    }
}
