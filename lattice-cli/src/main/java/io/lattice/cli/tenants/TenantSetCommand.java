package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cp.document.NameDistance;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.admin.UpdateTenantRequest;
import io.lattice.server.placement.AccessChanges;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Implements `lattice tenant set`.
@Command(
        name = "set",
        sortOptions = false,
        description = {
            "Change a tenant's settings while it runs.",
            "--identity and --server-name replace the whole list. An identity that you leave out is revoked. --add-identity and --remove-identity keep the others."
        })
final class TenantSetCommand extends AdminCommand {
    @Parameters(paramLabel = "TENANT", description = "The tenant's name.")
    private String tenant = "";

    @Mixin private TenantOptions options = new TenantOptions();

    @Mixin private NewIdentities identities = new NewIdentities();

    @Option(
            names = "--add-identity",
            paramLabel = "NAME",
            description = "Let one more certificate use the tenant. Can be repeated.")
    private List<String> added = new ArrayList<>();

    @Option(
            names = "--remove-identity",
            paramLabel = "NAME",
            description =
                    "Take a certificate off the tenant's list, which revokes it unless another tenant lists it. Can be repeated.")
    private List<String> removed = new ArrayList<>();

    @Option(
            names = "--reset",
            paramLabel = "OPTION",
            split = ",",
            description = "Return a setting to its default, such as --reset stored-bytes.")
    private List<String> reset = new ArrayList<>();

    TenantSetCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        UpdateTenantRequest.Builder request =
                UpdateTenantRequest.newBuilder()
                        .setName(tenant)
                        .setSettings(options.settings())
                        .addAllAddIdentities(added)
                        .addAllRemoveIdentities(removed);
        for (String option : reset) {
            String path = TenantOptions.PATHS.get(option);
            if (path == null) {
                throw misused(
                        "invalid value \"%s\" for --reset: expected one of %s"
                                        .formatted(
                                                option,
                                                String.join(", ", TenantOptions.PATHS.keySet()))
                                + NameDistance.suggestion(option, TenantOptions.PATHS.keySet()));
            }
            request.addReset(path);
        }
        if (reset.isEmpty()
                && added.isEmpty()
                && removed.isEmpty()
                && request.getSettings().getSerializedSize() == 0) {
            throw misused(
                    "there is nothing to change. Pass at least one setting, such as --stored-bytes, or --reset.");
        }
        List<String> before =
                identities.check(
                        cluster,
                        tenant,
                        request.getSettings().getIdentities().toBuilder()
                                .addAllCertificates(added)
                                .build());
        TenantStatus status = cluster.admin(admin -> admin.updateTenant(request.build()));
        List<String> listed = status.getDocument().getIdentities().getCertificatesList();
        if (!listed.containsAll(added) || !Collections.disjoint(listed, removed)) {
            throw new IOException(
                    "the identities were not changed, because the node runs a version without --add-identity and --remove-identity. Finish the upgrade, or give the whole list with --identity.");
        }
        for (String identity : before) {
            if (!listed.contains(identity) && !removed.contains(identity)) {
                err().printf(
                                "lattice: warning: %1$s can no longer use tenant %2$s, because --identity replaces the whole list. To give its access back, run `lattice tenant set %2$s --add-identity %1$s`.%n",
                                VisibleText.line(identity), tenant);
            }
        }
        if (AccessChanges.changesIdentities(request.build())) {
            AccessWarnings.ofUnconfirmed(cluster, err());
            AccessWarnings.ofOpenCluster(cluster, err());
        }
        print(status, out -> TenantText.show(status, out));
    }
}
