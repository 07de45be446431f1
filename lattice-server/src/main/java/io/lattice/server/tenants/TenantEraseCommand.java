package io.lattice.server.tenants;

import io.lattice.proto.admin.EraseTenantResponse;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.server.client.EtcdClient;
import io.lattice.server.terminal.Confirmation;
import io.lattice.server.terminal.Table;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// Implements `lattice tenant erase`.
@Command(
        name = "erase",
        sortOptions = false,
        description = {
            "Erase a suspended tenant with all its data. This cannot be taken back.",
            "Raft logs, checkpoints and backups keep its bytes until they are cut or pruned."
        })
final class TenantEraseCommand extends AdminCommand {
    @Parameters(paramLabel = "TENANT", description = "The tenant's name.")
    private String tenant = "";

    @Mixin private Confirmation confirmation = new Confirmation();

    TenantEraseCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        TenantStatus status = cluster.admin(admin -> admin.getTenant(named(tenant)));
        TenantDocument document = status.getDocument();
        // The cluster checks this too, but nobody should be asked about a tenant in use.
        if (!document.hasActive() || document.getActive()) {
            throw new IOException(
                    "found the tenant %s in use; allowed a tenant that `lattice tenant suspend` has suspended"
                            .formatted(tenant));
        }
        List<String> certificates = document.getIdentities().getCertificatesList();
        if (!certificates.isEmpty()) {
            err().printf(
                            "lattice: warning: stop the clients with the certificates %s first. Once no tenant lists them, they get the default tenant, unless tenants.default_tenant_open is false%n",
                            String.join(", ", certificates));
        }
        confirmation.requireName(
                "This erases tenant %s with %s of data. Type its name to go on:"
                        .formatted(tenant, Table.bytes(status.getStoredBytes())),
                tenant);
        EraseTenantResponse response = erase(cluster);
        while (!response.getDone()) {
            err().println("lattice: erasing tenant " + tenant);
            response = erase(cluster);
        }
        for (String group : response.getUncheckedGroupsList()) {
            err().printf(
                            "lattice: warning: group %s does not respond, and may keep a copy if a move to it has failed%n",
                            group);
        }
        say(response, "tenant " + tenant + " is erased");
    }

    private EraseTenantResponse erase(EtcdClient cluster) throws IOException, InterruptedException {
        EraseTenantResponse response = cluster.admin(admin -> admin.eraseTenant(named(tenant)));
        if (!response.getBackupWarning().isEmpty()) {
            err().println("lattice: warning: " + response.getBackupWarning());
        }
        return response;
    }
}
