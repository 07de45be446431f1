package io.lattice.cli.backup.restore;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.lattice.cli.terminal.Progress;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.audit.Sentences;
import io.lattice.proto.manifest.Identities;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.server.catalog.RestoredCatalog;
import io.lattice.statemachine.backup.SnapshotFile;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;

/// What a backup knows about restored data beyond its content. A snapshot that is written from the backup
/// carries it, so that importing the file is checked like importing the backup.
///
/// @param tenant the name of the data's owner, or empty if nothing is known
/// @param life the life that owns the backup's location, or empty
/// @param clients the owner's identities and server names in the backup's newest catalog
/// @param doubt why the backup takes the owner for a former one, or empty
/// @param highestRevision the highest revision in any timeline of the name
public record DataOrigin(
        String tenant,
        String tenantId,
        String life,
        Identities clients,
        String doubt,
        long highestRevision) {
    private static final String PREFIX = "origin/";

    /// Reads the origin of a point. Damage elsewhere in the backup does not make this fail.
    public static DataOrigin of(
            Archive archive, TenantArchive saved, Restore restore, Progress progress)
            throws IOException {
        String doubt;
        try {
            doubt = archive.selection().formerOwner() ? null : saved.formerOwnership(restore);
        } catch (IOException e) {
            doubt = "the check failed: " + e.getMessage();
        }
        return new DataOrigin(
                restore.timeline().tenant(),
                restore.tenantId(),
                archive.owners().owner(),
                readClients(archive, restore, progress),
                Objects.requireNonNullElse(doubt, ""),
                saved.highestRevision());
    }

    /// Reads what a snapshot carries.
    public static DataOrigin of(SnapshotFile file) throws IOException {
        Map<String, ByteString> carried = file.catalog();
        Function<String, String> field =
                key -> carried.getOrDefault(PREFIX + key, ByteString.EMPTY).toStringUtf8();
        return new DataOrigin(
                field.apply("tenant"),
                field.apply("id"),
                field.apply("life"),
                Identities.newBuilder()
                        .addAllCertificates(field.apply("certificates").lines().toList())
                        .addAllServerNames(field.apply("server-names").lines().toList())
                        .build(),
                field.apply("doubt"),
                Objects.requireNonNullElse(Longs.tryParse(field.apply("revision")), 0L));
    }

    /// Returns the entries that a snapshot carries.
    public Map<String, String> entries() {
        return Map.of(
                PREFIX + "tenant",
                tenant,
                PREFIX + "id",
                tenantId,
                PREFIX + "life",
                life,
                PREFIX + "certificates",
                String.join("\n", clients.getCertificatesList()),
                PREFIX + "server-names",
                String.join("\n", clients.getServerNamesList()),
                PREFIX + "doubt",
                doubt,
                PREFIX + "revision",
                Long.toString(highestRevision));
    }

    private static Identities readClients(Archive archive, Restore restore, Progress progress) {
        String name = restore.timeline().tenant();
        if (name.equals(StandaloneManifest.FIRST_TENANT)) {
            return Identities.getDefaultInstance();
        }
        try {
            RestoredCatalog catalog = archive.newestCatalog();
            TenantDocument document = catalog == null ? null : catalog.tenant(name);
            return document != null && document.getId().equals(restore.tenantId())
                    ? document.getIdentities()
                    : Identities.getDefaultInstance();
        } catch (IOException e) {
            progress.warn(
                    "cannot read from the backup's catalog which client certificates this tenant had. The restore continues, but they cannot be compared, so make sure that the data goes to its former owner. Cause: "
                            + e.getMessage());
            return Identities.getDefaultInstance();
        }
    }

    /// Checks that a tenant does not get the data of an earlier tenant of its name. The ids decide only in the
    /// cluster that owns the location, because another cluster creates its tenants with other ids. There, a former
    /// owner is one whose certificates are revoked.
    ///
    /// @param option the option that an error names
    /// @param target a refreshed importer
    public void requireSameOwner(String option, Importer target)
            throws IOException, InterruptedException {
        if (!target.tenant().equals(tenant) || target.hasId(tenantId)) {
            return;
        }
        requireNoDoubt(option);
        if (!target.residence().getTenantId().equals(tenantId)
                && !life.isEmpty()
                && life.equals(target.clusterLife())) {
            throw refusal(option, "the cluster has since created a new tenant with this name");
        }
        List<String> certificates = clients.getCertificatesList();
        if (target.hasDismissed(certificates)) {
            throw refusal(
                    option,
                    "the data belonged to the client certificates %s; this cluster has revoked some of them, and the present tenant lists none of them"
                            .formatted(certificates));
        }
    }

    /// Makes the part of that check which needs no administrator.
    public void requireNoDoubt(String option) throws IOException {
        if (!doubt.isEmpty()) {
            throw refusal(option, doubt);
        }
    }

    /// Checks that a tenant of another name does not give the data to clients that its owner is not known to have had.
    ///
    /// @param listed the identities and server names that the target lists
    void requireSameClients(String target, Identities listed) throws IOException {
        List<String> others =
                Stream.concat(
                                listed.getCertificatesList().stream()
                                        .filter(it -> !clients.getCertificatesList().contains(it))
                                        .map(it -> "the identity " + it),
                                listed.getServerNamesList().stream()
                                        .filter(it -> !clients.getServerNamesList().contains(it))
                                        .map(it -> "the server name " + it))
                        .toList();
        if (!others.isEmpty()) {
            throw new IOException(
                    "--into: the clients of tenant %1$s would get the data of tenant %2$s, for which the backup does not list %3$s. Nothing was changed. Pass another tenant to --into, or add --share if those clients are meant to read the data."
                            .formatted(target, tenant, String.join(" or ", others)));
        }
    }

    private IOException refusal(String option, String reason) {
        return new IOException(
                "%s: the data may belong to an earlier tenant that was also named %s (%s). Restore it into a tenant with another name, or add --former-owner to give it to the tenant that has the name now."
                        .formatted(option, tenant, Sentences.clause(reason)));
    }
}
