package io.lattice.server.catalog;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.lattice.cp.document.CatalogDocuments;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.ManifestDifference;
import io.lattice.cp.document.Revocations;
import io.lattice.cp.document.SnapshotAccess;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.manifest.GroupDocument;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.proto.peer.CatalogCopy;
import io.lattice.proto.peer.CatalogHistory;
import io.lattice.proto.peer.ReadCatalogRequest;
import io.lattice.server.recovery.LaterAccess;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.HistoryWriter;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.storage.RocksStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Edits the catalog of a backup for the cluster that is restored from it. The edits become one more
/// revision of the catalog, which is the same on every node that restores with the same options.
/// One thread owns an instance.
public final class RestoredCatalog {
    private final Map<String, KeyValue> stored = new HashMap<>();
    private final CatalogDocuments documents;
    private final DocumentDraft draft;
    private final Map<String, TenantDocument> savedTenants;
    private CatalogHistory history;

    /// Reads the catalog of a store.
    ///
    /// @throws IOException if this version cannot read the documents
    public RestoredCatalog(ReadView view) throws IOException {
        CatalogCopy copy =
                CatalogKeyspace.stored(view, ReadCatalogRequest.getDefaultInstance()).build();
        CatalogKeyspace.keys(view).forEach(key -> stored.put(key.getKey().toStringUtf8(), key));
        this.documents =
                CatalogManifest.parse(copy, CatalogDocuments.empty(StandaloneManifest.GROUP));
        this.draft = documents.draft();
        this.savedTenants = Map.copyOf(draft.tenants());
        this.history = copy.getHistory();
    }

    /// Returns the tenants' documents as the backup has them, by name.
    public Map<String, TenantDocument> savedTenants() {
        return savedTenants;
    }

    /// Returns a tenant's document, or null if there is none.
    public @Nullable TenantDocument tenant(String name) {
        return draft.tenants().get(name);
    }

    /// Returns whether the catalog defines the tenants, and has none of a name.
    public boolean lacks(String name) {
        return !draft.tenants().isEmpty() && tenant(name) == null;
    }

    /// Returns the documents of the groups after the first, by name.
    public Map<String, GroupDocument> groups() {
        return draft.groups();
    }

    /// Returns a copy of all documents as the backup has them.
    public DocumentDraft savedDocuments() {
        return documents.draft();
    }

    /// Applies the revocations and suspensions of the backup's newest catalog, and describes them.
    public List<String> keepAccessOf(RestoredCatalog newest) {
        if (documents.isEmpty()) {
            // The configuration defined the tenants then, and may still list revoked identities.
            Maps.filterValues(newest.draft.tenants(), tenant -> tenant.getId().isEmpty())
                    .forEach((name, tenant) ->
                            draft.tenants()
                                    .put(
                                            name,
                                            tenant.toBuilder()
                                                    .setGroup(StandaloneManifest.GROUP)
                                                    .clearErasing()
                                                    .clearSince()
                                                    .clearMoveTo()
                                                    .clearMoveEpoch()
                                                    .build()));
        }
        LaterAccess.restrict(draft, newest.draft);
        List<String> report = new ArrayList<>();
        documents
                .draft()
                .tenants()
                .forEach((name, before) -> {
                    TenantDocument now = Objects.requireNonNull(tenant(name));
                    TenantDocument later = newest.tenant(name);
                    if (later != null && !later.getId().equals(now.getId())) {
                        report.add(
                                "the name %1$s was given to a new tenant after the restored point. The restored tenant %1$s holds the data of its former owner, whose certificates were %2$s, and now lists none. Do not list another owner's certificates for it"
                                        .formatted(
                                                name,
                                                before.getIdentities().getCertificatesList()));
                    } else if (!now.getIdentities().equals(before.getIdentities())) {
                        report.add(
                                "access to tenant %1$s was restricted after the restored point, and the restore keeps those restrictions, so it now has the certificates %2$s and the server names %3$s (change them with `lattice tenant set %1$s`)"
                                        .formatted(
                                                name,
                                                now.getIdentities().getCertificatesList(),
                                                now.getIdentities().getServerNamesList()));
                    }
                });
        for (String name : LaterAccess.keepSuspensions(draft, newest.draft)) {
            report.add(
                    "tenant %1$s was suspended after the restored point, and stays suspended until you run `lattice tenant resume %1$s`"
                            .formatted(name));
        }
        return report;
    }

    /// Returns the documents that a snapshot of the default tenant carries.
    public Map<String, String> snapshotAccess(String defaultTenant) throws IOException {
        return SnapshotAccess.of(draft, defaultTenant);
    }

    /// Places all tenants in the first group, and forgets the other groups and their nodes.
    public void mergeGroups() {
        if (!draft.groups().isEmpty()) {
            // A surviving node must not take this catalog for the continuation of its own.
            history = CatalogHistory.getDefaultInstance();
        }
        draft.groups().clear();
        draft.nodes().clear();
        draft.tenants()
                .replaceAll((_, tenant) ->
                        tenant.toBuilder()
                                .setGroup(StandaloneManifest.GROUP)
                                .clearMoveTo()
                                .build());
    }

    /// Leaves the tenants to the nodes' configuration. Their identities get nothing unless it lists them.
    public void keepOnlyAccess() {
        draft.tenants().clear();
        mergeGroups();
        Revocations.record(documents.draft(), draft);
    }

    /// Stores the edits in a store into which the same point of the catalog was restored.
    ///
    /// @return a text that identifies the edits, or an empty string if there are none
    public String write(RocksStore database, Keyspace restored) throws IOException {
        ManifestDifference change;
        try {
            change = documents.changeTo(draft);
        } catch (IOException e) {
            throw new IOException(
                    "the restore failed. Restore another point with --at, or add --single-group if the problem concerns a group, which puts all tenants into one. If neither helps, report a bug. The problem: "
                            + e.getMessage(),
                    e);
        }
        if (change.isEmpty()) {
            return "";
        }
        SortedMap<String, ByteString> puts = new TreeMap<>();
        change.put().forEach((key, json) -> puts.put(key, ByteString.copyFromUtf8(json)));
        puts.put(
                CatalogKeyspace.CHANGED.toStringUtf8(),
                CatalogHistories.changedBy(CatalogHistories.RESTORE, history).toByteString());
        try (HistoryWriter writer = new HistoryWriter(database, restored.id())) {
            long revision = restored.revision() + 1;
            int sub = 0;
            for (Map.Entry<String, ByteString> put : puts.entrySet()) {
                KeyValue before =
                        stored.getOrDefault(
                                put.getKey(),
                                KeyValue.newBuilder().setCreateRevision(revision).build());
                writer.put(
                        new Revision(revision, sub++),
                        ByteString.copyFromUtf8(put.getKey()),
                        before.getCreateRevision(),
                        before.getVersion() + 1,
                        0,
                        put.getValue());
            }
            for (String key : change.deleted()) {
                writer.delete(new Revision(revision, sub++), ByteString.copyFromUtf8(key));
            }
            writer.finish(restored.atRevision(revision), Revision.NEVER_COMPACTED);
        }
        return change.toString();
    }
}
