package io.lattice.server.catalog;

import com.google.protobuf.ByteString;
import io.lattice.cp.document.CatalogDocuments;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.TenantDefaults;
import io.lattice.cp.document.TenantDocuments;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.manifest.Replica;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.peer.CatalogCopy;
import io.lattice.statemachine.keyspace.Revision;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Supplies the manifest of a cluster without a control plane. The first group's members come from
/// that group itself. The tenants come from the configuration until the catalog is first changed, and
/// from then on from the catalog, as do the other groups and nodes.
///
/// The node serves by its last copy for any time, because the fence makes outdated routing harmless.
/// Thread-safe.
public final class CatalogManifest implements ManifestSource {
    private static final Logger LOG = LoggerFactory.getLogger(CatalogManifest.class);
    private static final String FIRST = StandaloneManifest.GROUP;

    private final CatalogFile file;
    private final TenantDefaults defaults;
    private final Map<String, Manifest.Tenant> configured;

    /// Whether this node belongs to the first group, and so knows its members best.
    private final boolean founder;

    private volatile Held held;
    private volatile Consumer<Manifest> follower = _ -> {};

    /// Whether the file is kept up to date. Guarded by this.
    private boolean saving;

    /// A copy of the catalog, and what follows from it.
    ///
    /// @param documents the stored documents; there are none if the catalog was never changed
    record Held(
            CatalogCopy copy,
            CatalogDocuments documents,
            Manifest.Group first,
            Manifest manifest) {}

    /// Opens the manifest with the copy on this node's disk, if there is one.
    ///
    /// @param configured the tenants of the configuration, and the members of the first group. On a
    ///     node that joins, these are only the addresses at which to ask
    /// @param founder whether this node is a member of the first group
    /// @throws IOException if the copy is damaged
    public CatalogManifest(
            Path dataDirectory, Manifest configured, TenantDefaults defaults, boolean founder)
            throws IOException {
        this.file = new CatalogFile(dataDirectory);
        this.defaults = defaults;
        this.configured = configured.tenants();
        this.founder = founder;
        CatalogCopy copy = file.read();
        Manifest.Group first = Objects.requireNonNull(configured.groups().get(FIRST));
        this.saving = founder || copy != null;
        if (copy == null) {
            copy = CatalogCopy.newBuilder().setRevision(Revision.EMPTY).build();
        }
        this.held = hold(copy, parse(copy, CatalogDocuments.empty(FIRST)), first);
        warnIfIgnored();
    }

    private static CatalogDocuments parse(CatalogCopy copy, CatalogDocuments earlier)
            throws IOException {
        Map<String, ByteString> values = new HashMap<>();
        copy.getDocumentsList()
                .forEach(document -> values.put(document.getKey(), document.getValue()));
        return earlier.replacedBy(values);
    }

    private Held hold(CatalogCopy copy, CatalogDocuments documents, Manifest.Group known) {
        Manifest.Group first = founder || copy.getFirstGroupCount() == 0 ? known : firstGroup(copy);
        Map<String, Manifest.Group> implied = Map.of(FIRST, first);
        return new Held(
                copy,
                documents,
                first,
                documents.isEmpty()
                        ? new Manifest(configured, implied)
                        : documents.manifest(defaults, implied));
    }

    private static Manifest.Group firstGroup(CatalogCopy copy) {
        List<Manifest.Replica> voters = new ArrayList<>();
        List<Manifest.Replica> listeners = new ArrayList<>();
        for (Replica member : copy.getFirstGroupList()) {
            (member.getRole() == Replica.Role.LISTENER ? listeners : voters)
                    .add(new Manifest.Replica(member.getNodeId(), member.getRaftAddress()));
        }
        return new Manifest.Group(voters, listeners);
    }

    /// Warns if the configuration says something about a tenant that the catalog does not.
    private void warnIfIgnored() {
        if (!hasCatalog()) {
            return;
        }
        List<String> ignored = new ArrayList<>();
        configured.forEach((name, tenant) -> {
            TenantDocument table = TenantDocuments.of(tenant, defaults);
            if (table.hasIdentities()
                    || table.hasQuotas()
                    || table.hasLeaseTtl()
                    || table.hasAutoCompaction()) {
                ignored.add(name);
            }
        });
        if (!ignored.isEmpty()) {
            LOG.warn(
                    "the configuration's tables of the tenants {} are ignored, apart from their limits: the cluster keeps its tenants itself, and `lattice tenant set` changes them",
                    new TreeSet<>(ignored));
        }
    }

    @Override
    public Manifest current() {
        return held.manifest;
    }

    /// Returns whether the catalog was ever changed, and so defines the tenants.
    public boolean hasCatalog() {
        return !held.documents.isEmpty();
    }

    Held held() {
        return held;
    }

    /// Returns the documents that the first change of the catalog begins with.
    DocumentDraft founding() {
        DocumentDraft draft = new DocumentDraft(Set.of(FIRST));
        configured.forEach(
                (name, tenant) -> draft.tenants().put(name, TenantDocuments.of(tenant, defaults)));
        return draft;
    }

    /// Registers the callback that receives every later manifest.
    public void follow(Consumer<Manifest> listener) {
        follower = listener;
    }

    /// Sets the members of the first group, on a node that is one of them.
    public synchronized void setFirstGroup(Manifest members) {
        held = hold(held.copy, held.documents, Objects.requireNonNull(members.groups().get(FIRST)));
        follower.accept(held.manifest);
    }

    /// Takes up what the first group has responded.
    ///
    /// @throws IOException if this version cannot read the documents
    synchronized void accept(CatalogCopy response) throws IOException {
        Held before = held;
        boolean same = response.getRevision() == before.copy.getRevision();
        CatalogCopy.Builder copy = (same ? before.copy : response).toBuilder().clearFirstGroup();
        if (!founder) {
            copy.addAllFirstGroup(response.getFirstGroupList());
        }
        if (same && copy.getFirstGroupList().equals(before.copy.getFirstGroupList())) {
            return;
        }
        held =
                hold(
                        copy.build(),
                        same ? before.documents : parse(response, before.documents),
                        before.first);
        if (before.documents.isEmpty()) {
            warnIfIgnored();
        }
        follower.accept(held.manifest);
        save();
    }

    /// Keeps the file up to date from now on. The node must have locked its data directory. A node
    /// that waits to be added has not, and so leaves no file.
    synchronized void startSaving() {
        if (!saving) {
            saving = true;
            save();
        }
    }

    synchronized boolean isSaving() {
        return saving;
    }

    private void save() {
        try {
            if (saving) {
                file.write(held.copy);
            }
        } catch (IOException e) {
            LOG.error(
                    "the catalog cannot be kept on the disk: a start while group g1 is away will lack it",
                    e);
        }
    }
}
