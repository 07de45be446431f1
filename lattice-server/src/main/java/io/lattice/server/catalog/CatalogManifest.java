package io.lattice.server.catalog;

import com.google.common.collect.Lists;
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
import io.lattice.proto.peer.CatalogHistory;
import io.lattice.proto.peer.ReadCatalogRequest;
import io.lattice.server.catalog.SavedAccessLoader.Binding;
import io.lattice.server.recovery.LaterAccess;
import io.lattice.statemachine.keyspace.Revision;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Supplies the manifest of a cluster without a control plane. The first group's members come from
/// that group itself. The tenants come from the configuration until the catalog is first changed, and
/// from then on from the catalog, as do the other groups and nodes.
///
/// The node serves by its last copy for any time, because the fence makes outdated routing harmless.
/// A catalog that lacks changes of that copy never replaces it. Thread-safe.
public final class CatalogManifest implements ManifestSource {
    static final String FILE = "CATALOG";

    private static final Logger LOG = LoggerFactory.getLogger(CatalogManifest.class);
    private static final String FIRST = StandaloneManifest.GROUP;

    private final CheckedFile<CatalogCopy> file;
    private final TenantDefaults defaults;
    private final String defaultTenant;
    private final Map<String, Manifest.Tenant> configured;

    /// The addresses of `cluster.join`.
    private final List<Manifest.Replica> contacts;

    /// Whether this node belongs to the first group, and so knows its members best.
    private final boolean founder;

    private volatile Held held;
    private volatile @Nullable Binding binding;
    private volatile Consumer<Manifest> follower = _ -> {};

    /// Whether the file is kept up to date. Guarded by this.
    private boolean saving;

    /// Guarded by this.
    private final RivalCopies rivals = new RivalCopies();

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
            Path dataDirectory,
            Manifest configured,
            TenantDefaults defaults,
            String defaultTenant,
            boolean founder)
            throws IOException {
        this.file = fileIn(dataDirectory);
        this.defaults = defaults;
        this.defaultTenant = defaultTenant;
        this.configured = configured.tenants();
        this.founder = founder;
        CatalogCopy copy = file.read();
        Manifest.Group first = Objects.requireNonNull(configured.groups().get(FIRST));
        this.contacts = founder ? List.of() : first.voters();
        this.saving = founder || copy != null;
        if (copy == null) {
            copy = CatalogCopy.newBuilder().setRevision(Revision.EMPTY).build();
        }
        this.held = hold(copy, parse(copy, CatalogDocuments.empty(FIRST)), first);
        warnIfIgnored();
    }

    /// Returns whether the copy in a data directory defines the tenants or closes the cluster.
    static boolean overridesConfiguration(Path dataDirectory) throws IOException {
        CatalogCopy copy = fileIn(dataDirectory).read();
        if (copy == null) {
            return false;
        }
        CatalogDocuments documents = parse(copy, CatalogDocuments.empty(FIRST));
        return !documents.isEmpty() || documents.draft().access().getAdministratorsCount() > 0;
    }

    private static CheckedFile<CatalogCopy> fileIn(Path dataDirectory) {
        return new CheckedFile<>(dataDirectory.resolve(FILE), CatalogCopy.parser());
    }

    static CatalogDocuments parse(CatalogCopy copy, CatalogDocuments earlier) throws IOException {
        return earlier.replacedBy(values(copy));
    }

    static Map<String, ByteString> values(CatalogCopy copy) {
        Map<String, ByteString> values = new HashMap<>();
        copy.getDocumentsList()
                .forEach(document -> values.put(document.getKey(), document.getValue()));
        return values;
    }

    private Held hold(CatalogCopy copy, CatalogDocuments documents, Manifest.Group known) {
        Manifest.Group first = founder || copy.getFirstGroupCount() == 0 ? known : firstGroup(copy);
        return new Held(copy, documents, first, manifest(copy, documents, Map.of(FIRST, first)));
    }

    private Manifest manifest(
            CatalogCopy copy, CatalogDocuments documents, Map<String, Manifest.Group> implied) {
        boolean unrestricted = rivals.isEmpty() && bindingOf(copy) == null;
        if (unrestricted && copy.getDocumentsCount() == 0) {
            return new Manifest(configured, implied);
        }
        if (unrestricted && !documents.isEmpty()) {
            return documents.manifest(defaults, implied);
        }
        DocumentDraft draft = boundDraft(copy, documents);
        rivals.restrict(copy, draft, defaultTenant);
        if (!rivals.isEmpty()) {
            revokeSavedAfter(rivals.all().getFirst().copy(), draft);
        }
        return draft.manifest(defaults, implied);
    }

    static Manifest.Group firstGroup(CatalogCopy copy) {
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
        if (held.documents.isEmpty()) {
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
                    "the settings of the tenants {} in the configuration file are ignored, except for their limits, because the cluster now stores its tenants in its catalog. Change them with `lattice tenant set`.",
                    new TreeSet<>(ignored));
        }
    }

    @Override
    public Manifest current() {
        return held.manifest;
    }

    /// Returns the addresses of `cluster.join` that are not those of known members of the first group.
    List<Manifest.Replica> newContacts() {
        List<String> known = Lists.transform(held.first.members(), Manifest.Replica::raftAddress);
        return contacts.stream().filter(contact -> !known.contains(contact.raftAddress())).toList();
    }

    /// Returns whether the catalog was ever changed.
    public boolean hasCatalog() {
        return held.copy.getDocumentsCount() > 0;
    }

    Held held() {
        return held;
    }

    /// Returns the documents that a change begins with. They have the configured tenants if the catalog
    /// has none.
    DocumentDraft draft(CatalogDocuments documents) {
        DocumentDraft draft = documents.draft();
        if (documents.isEmpty()) {
            configured.forEach((name, tenant) ->
                    draft.tenants().put(name, TenantDocuments.of(tenant, defaults)));
        }
        return draft;
    }

    /// Returns those documents without the access that the backup refuses.
    DocumentDraft boundDraft(CatalogCopy copy, CatalogDocuments documents) {
        DocumentDraft draft = draft(documents);
        Binding bound = bindingOf(copy);
        if (bound != null) {
            bound.access().restrict(draft, draft(bound.access().documents()), defaultTenant);
        }
        return draft;
    }

    /// Applies the backup's revocations to the draft of a node's copy, which may be older than the backup too.
    void revokeSavedAfter(CatalogCopy copy, DocumentDraft draft) {
        Binding bound = binding;
        if (bound != null && !CatalogHistories.contains(copy, bound.saved())) {
            LaterAccess.revoke(draft, draft(bound.access().documents()));
        }
    }

    /// Returns the saved access that a copy has yet to take, or null.
    @Nullable Binding bindingOf(CatalogCopy copy) {
        Binding bound = binding;
        return bound != null && bound.revision() == copy.getRevision() ? bound : null;
    }

    /// Adds to the history of the next change that it stores the saved access, if it does.
    CatalogHistory withBinding(CatalogHistory history) {
        Binding bound = bindingOf(held.copy);
        return bound != null
                ? CatalogHistories.changedBy(
                        bound.point(), CatalogHistories.relatedTo(bound.saved(), history))
                : history;
    }

    /// Applies the access of the backup's catalog from now on.
    synchronized void bind(Binding next) {
        binding = next;
        publishAgain();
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

    /// Returns the request whose response leaves the documents out if this node has them.
    ReadCatalogRequest request() {
        CatalogCopy copy = held.copy;
        return ReadCatalogRequest.newBuilder()
                .setKnownRevision(copy.getRevision())
                .setKnownHistory(CatalogHistories.of(copy))
                .build();
    }

    /// Takes up the first group's response to [#request]. Returns false, and changes nothing, if that
    /// catalog lacks changes of this node's copy.
    ///
    /// @throws IOException if this version cannot read the documents
    synchronized boolean accept(CatalogCopy response) throws IOException {
        Held before = held;
        boolean same = CatalogKeyspace.isKnown(response, request());
        if (!same && !CatalogHistories.continues(response, before.copy)) {
            return false;
        }
        CatalogCopy.Builder next =
                (same ? before.copy : response)
                        .toBuilder()
                                .clearFirstGroup()
                                .setLife(
                                        response.hasLife()
                                                ? response.getLife()
                                                : before.copy.getLife());
        if (!founder) {
            next.addAllFirstGroup(response.getFirstGroupList());
        }
        CatalogCopy copy = next.build();
        if (!rivals.settle(copy) && copy.equals(before.copy)) {
            return true;
        }
        held =
                hold(
                        copy,
                        same ? before.documents : parse(response, before.documents),
                        before.first);
        if (before.documents.isEmpty()) {
            warnIfIgnored();
        }
        follower.accept(held.manifest);
        save();
        return true;
    }

    /// Records that a node, which may be this one, keeps a copy against the first group's catalog.
    ///
    /// @throws IOException if this version cannot read the documents
    synchronized void noteRival(String nodeId, CatalogCopy copy) throws IOException {
        if (rivals.note(
                new RivalCopies.Rival(
                        nodeId, copy, parse(copy, held.documents), System.nanoTime()))) {
            LOG.error(
                    "the catalog of tenants in group g1 lacks changes that node {} has in its own copy, and that node keeps using its copy. Run `lattice status` to see how to resolve the conflict.",
                    nodeId);
            publishAgain();
        }
    }

    /// Forgets the rival copies of nodes that have stopped.
    synchronized void expireRivals() {
        if (rivals.expire(System.nanoTime())) {
            publishAgain();
        }
    }

    private void publishAgain() {
        held = hold(held.copy, held.documents, held.first);
        follower.accept(held.manifest);
    }

    synchronized List<RivalCopies.Rival> rivals() {
        return rivals.all();
    }

    /// Returns whether a running node has all changes of this node's catalog, and later ones.
    public boolean isSuperseded() {
        return rivals().stream()
                .anyMatch(rival ->
                        CatalogHistories.supersedes(rival.copy(), held.copy)
                                && !CatalogHistories.continues(held.copy, rival.copy()));
    }

    /// Returns the nodes that keep their copies against the first group's catalog. The one with the
    /// most changes comes first.
    public List<String> rivalNodes() {
        return rivals().stream().map(RivalCopies.Rival::nodeId).toList();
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
            if (saving && (hasCatalog() || !founder)) {
                file.write(held.copy);
            }
        } catch (IOException e) {
            LOG.error(
                    "cannot save the catalog of tenants to disk, so this node will lack the current one if it restarts while group g1 is unreachable. Check the free space, the permissions and the disk of the data directory.",
                    e);
        }
    }
}
