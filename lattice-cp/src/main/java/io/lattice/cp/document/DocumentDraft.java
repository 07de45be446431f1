package io.lattice.cp.document;

import com.google.protobuf.Message;
import io.lattice.cp.manifest.Manifest;
import io.lattice.proto.manifest.AccessDocument;
import io.lattice.proto.manifest.GroupDocument;
import io.lattice.proto.manifest.NodeDocument;
import io.lattice.proto.manifest.TenantDocument;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// A set of documents that is being read or edited, and has not been validated yet. The maps are
/// mutable, so one thread owns a draft.
public final class DocumentDraft {
    private final SortedMap<String, TenantDocument> tenants = new TreeMap<>();
    private final SortedMap<String, GroupDocument> groups = new TreeMap<>();
    private final SortedMap<String, NodeDocument> nodes = new TreeMap<>();
    private final Set<String> impliedGroups;
    private AccessDocument access = AccessDocument.getDefaultInstance();

    /// Creates an empty draft.
    ///
    /// @param impliedGroups the groups that exist without a document
    public DocumentDraft(Set<String> impliedGroups) {
        this.impliedGroups = impliedGroups;
    }

    public SortedMap<String, TenantDocument> tenants() {
        return tenants;
    }

    public SortedMap<String, GroupDocument> groups() {
        return groups;
    }

    public SortedMap<String, NodeDocument> nodes() {
        return nodes;
    }

    public Set<String> impliedGroups() {
        return impliedGroups;
    }

    /// Returns the access document. An empty one is not stored.
    public AccessDocument access() {
        return access;
    }

    public void setAccess(AccessDocument document) {
        access = document;
    }

    private boolean hasAccess() {
        return !access.equals(AccessDocument.getDefaultInstance());
    }

    /// Returns whether only nodes with feature level 4 can read the documents.
    public boolean needsIdentities() {
        return groups.values().stream().anyMatch(group -> !group.getId().isEmpty())
                || nodes.values().stream().anyMatch(node -> !node.getRemovedGroup().isEmpty())
                || hasAccess()
                || tenants.values().stream().anyMatch(tenant -> !tenant.getId().isEmpty());
    }

    /// Returns the names of all groups, with or without a document.
    public SortedSet<String> groupNames() {
        SortedSet<String> names = new TreeSet<>(groups.keySet());
        names.addAll(impliedGroups);
        return names;
    }

    /// Validates the documents, individually and against each other.
    public ManifestDocuments.Outcome check() {
        return ManifestDocuments.check(this, List.of());
    }

    /// Builds a node's manifest from documents that were derived from valid ones.
    ///
    /// @param implied the members of the groups that have no document
    public Manifest manifest(TenantDefaults defaults, Map<String, Manifest.Group> implied) {
        ManifestDocuments documents = new ManifestDocuments(ordered());
        return ManifestBuilder.build(documents, defaults, implied, documents.digest());
    }

    /// Returns the writes that turn an earlier draft into this one, without a description.
    public ManifestDifference since(DocumentDraft earlier) {
        SortedMap<String, Message> before = earlier.byKey();
        SortedMap<String, String> put = new TreeMap<>();
        byKey().forEach((key, document) -> {
            if (!document.equals(before.remove(key))) {
                put.put(key, CanonicalJson.of(document).toString());
            }
        });
        return new ManifestDifference(put, List.copyOf(before.keySet()), List.of());
    }

    SortedMap<String, Message> byKey() {
        SortedMap<String, Message> all = new TreeMap<>();
        tenants.forEach((name, document) -> all.put(ManifestDocuments.TENANTS + name, document));
        groups.forEach((name, document) -> all.put(ManifestDocuments.GROUPS + name, document));
        nodes.forEach((name, document) -> all.put(ManifestDocuments.NODES + name, document));
        if (hasAccess()) {
            all.put(ManifestDocuments.ACCESS, access);
        }
        return all;
    }

    /// Returns a normalized copy.
    DocumentDraft ordered() {
        DocumentDraft ordered = new DocumentDraft(impliedGroups);
        tenants.forEach((name, document) -> ordered.tenants.put(name, DocumentOrder.of(document)));
        groups.forEach((name, document) -> ordered.groups.put(name, DocumentOrder.of(document)));
        ordered.nodes.putAll(nodes);
        ordered.access = DocumentOrder.of(access);
        return ordered;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof DocumentDraft draft
                && draft.tenants.equals(tenants)
                && draft.groups.equals(groups)
                && draft.nodes.equals(nodes)
                && draft.access.equals(access)
                && draft.impliedGroups.equals(impliedGroups);
    }

    @Override
    public int hashCode() {
        return Objects.hash(tenants, groups, nodes, access, impliedGroups);
    }
}
