package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.Confirmation;
import io.lattice.cli.terminal.Table;
import io.lattice.proto.admin.BackupStatusResponse;
import io.lattice.proto.admin.EraseCopyRequest;
import io.lattice.proto.admin.EraseTenantResponse;
import io.lattice.proto.admin.TenantBackup;
import io.lattice.proto.admin.TenantCopies;
import io.lattice.proto.admin.TenantCopy;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.manifest.TenantDocument;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Implements `lattice tenant erase`.
@Command(
        name = "erase",
        sortOptions = false,
        description = {
            "Erase a suspended tenant with all its data. This cannot be undone.",
            "Raft logs, checkpoints and backups still contain its data until they are truncated or pruned.",
            "A node that has left the tenant's group keeps its old copy until you delete it by hand."
        })
final class TenantEraseCommand extends AdminCommand {
    @Parameters(paramLabel = "TENANT", description = "The tenant's name.")
    private String tenant = "";

    @Option(
            names = "--data-in",
            paramLabel = "GROUP",
            description =
                    "Erase only the data that this group stores under the tenant's name. The tenant keeps its settings.")
    private @Nullable String dataGroup;

    @Mixin private Confirmation confirmation = new Confirmation();

    TenantEraseCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        if (dataGroup == null) {
            eraseTenant(cluster, tenantOrCopies(cluster));
        } else {
            eraseCopy(cluster, copies(cluster), dataGroup);
        }
    }

    private TenantCopies copies(EtcdClient cluster) throws IOException, InterruptedException {
        TenantCopies found = cluster.admin(admin -> admin.listCopies(named(tenant)));
        if (found.getUnknown()) {
            throw new IOException(
                    "there is no tenant \"%s\". Run `lattice tenant list` to see the tenants."
                            .formatted(tenant));
        }
        return found;
    }

    /// Asks for the tenant first, because older nodes cannot list copies.
    private TenantCopies tenantOrCopies(EtcdClient cluster)
            throws IOException, InterruptedException {
        TenantStatus status =
                unlessGone(
                        cluster,
                        admin -> admin.getTenant(named(tenant)),
                        TenantStatus.getDefaultInstance());
        return status.hasDocument()
                ? TenantCopies.newBuilder()
                        .setDocument(status.getDocument())
                        .addAllCopies(status.getCopiesList())
                        .build()
                : copies(cluster);
    }

    private void eraseCopy(EtcdClient cluster, TenantCopies found, String group)
            throws IOException, InterruptedException {
        if (!found.getCheckedGroupsList().contains(group)) {
            throw new IOException(
                    "group %s (--data-in) does not exist or does not respond. These groups respond: %s."
                            .formatted(group, String.join(", ", found.getCheckedGroupsList())));
        }
        TenantCopy copy =
                found.getCopiesList().stream()
                        .filter(it -> it.getGroup().equals(group))
                        .findAny()
                        .orElse(null);
        if (copy == null) {
            say(
                    EraseTenantResponse.newBuilder().setDone(true).build(),
                    "group %s has no data under the name %s".formatted(group, tenant));
            return;
        }
        String what = describe(found, copy);
        confirmation.requireName(
                "This erases %s. %s Type the name %s to continue:"
                        .formatted(what, describeBackup(cluster, found, List.of(copy)), tenant),
                tenant);
        EraseCopyRequest request =
                EraseCopyRequest.newBuilder().setName(tenant).setCopy(copy).build();
        say(warnOfBackup(cluster.admin(admin -> admin.eraseCopy(request))), "erased " + what);
    }

    /// Says what the backup lacks of the copies that are to be erased.
    private String describeBackup(EtcdClient cluster, TenantCopies found, List<TenantCopy> erased)
            throws IOException, InterruptedException {
        BackupStatusResponse status = cluster.backupStatus();
        TenantBackup backup =
                status.getTenantsList().stream()
                        .filter(it -> it.getTenant().equals(tenant))
                        .findAny()
                        .orElse(null);
        if (status.getTarget().isEmpty()) {
            return "Continuous backup is off.";
        }
        if (backup == null
                || (!erased.isEmpty()
                        && erased.stream()
                                .noneMatch(copy ->
                                        copy.getGroup().equals(found.getDocument().getGroup())))) {
            return "This data is not being backed up.";
        }
        if (!backup.getRestorable()) {
            return "Its current data cannot be restored from the backup.";
        }
        long saved = backup.getMark().getRevision();
        String subject =
                backup.getState() == TenantBackup.State.FAILING
                        ? "The backup is failing, and"
                        : "The backup";
        return saved < backup.getRevision()
                ? "%s lacks all writes after revision %d (the tenant is at revision %d)."
                        .formatted(subject, saved, backup.getRevision())
                : "%s has saved revision %d.".formatted(subject, saved);
    }

    private static String describe(TenantCopies found, TenantCopy copy) {
        boolean foreign =
                found.hasDocument() && !found.getDocument().getId().equals(copy.getTenantId());
        return "%s of %sdata at revision %d in group %s"
                .formatted(
                        Table.bytes(copy.getStoredBytes()),
                        foreign ? "another owner's " : "",
                        copy.getRevision(),
                        copy.getGroup());
    }

    private void eraseTenant(EtcdClient cluster, TenantCopies found)
            throws IOException, InterruptedException {
        TenantDocument document = found.getDocument();
        // The cluster checks this too, but nobody should be asked about a tenant in use.
        if (found.hasDocument() && (!document.hasActive() || document.getActive())) {
            throw new IOException(
                    "cannot erase tenant %1$s, because it is not suspended. Run `lattice tenant suspend %1$s` first. The default tenant can be neither suspended nor erased."
                            .formatted(tenant));
        }
        if (found.hasDocument() || found.getCopiesCount() > 0) {
            String data =
                    found.getCopiesList().stream()
                            .map(copy -> describe(found, copy))
                            .collect(Collectors.joining(" and "));
            confirmation.requireName(
                    "This erases tenant %s with %s. %s Type its name to continue:"
                            .formatted(
                                    tenant,
                                    data.isEmpty() ? "any data that it has" : data,
                                    describeBackup(cluster, found, found.getCopiesList())),
                    tenant);
        } else if (!cluster.backupStatus().getTarget().isEmpty()) {
            confirmation.requireName(
                    "The cluster has no tenant %s. This marks it as erased in the backup, so that pruning the backup deletes its data. Type its name to continue:"
                            .formatted(tenant),
                    tenant);
        }
        EraseTenantResponse response = erase(cluster);
        while (!response.getDone()) {
            err().println("lattice: erasing tenant " + tenant);
            response = erase(cluster);
        }
        for (String group : response.getUncheckedGroupsList()) {
            err().printf(
                            "lattice: warning: group %s does not respond, so it was not checked. If an earlier move to that group failed, it may still have a copy of the tenant's data. To erase such a copy, run this command again once the group responds, and before you reuse the name.%n",
                            group);
        }
        AccessWarnings.ofUnconfirmed(cluster, err());
        say(response, "tenant " + tenant + " is erased");
    }

    private EraseTenantResponse erase(EtcdClient cluster) throws IOException, InterruptedException {
        return warnOfBackup(cluster.admin(admin -> admin.eraseTenant(named(tenant))));
    }

    private EraseTenantResponse warnOfBackup(EraseTenantResponse response) {
        if (!response.getBackupWarning().isEmpty()) {
            err().println("lattice: warning: " + response.getBackupWarning());
        }
        return response;
    }
}
