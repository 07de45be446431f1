package io.lattice.cp.document;

import com.google.protobuf.Message;
import io.lattice.proto.manifest.GroupDocument;
import io.lattice.proto.manifest.NodeDocument;
import io.lattice.proto.manifest.TenantDocument;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// A set of documents that is being read or edited, and has not been validated yet. The maps are
/// mutable, so one thread owns a draft.
///
/// @param impliedGroups the groups that exist without a document
public record DocumentDraft(
        SortedMap<String, TenantDocument> tenants,
        SortedMap<String, GroupDocument> groups,
        SortedMap<String, NodeDocument> nodes,
        Set<String> impliedGroups) {
    /// Creates an empty draft.
    public DocumentDraft(Set<String> impliedGroups) {
        this(new TreeMap<>(), new TreeMap<>(), new TreeMap<>(), impliedGroups);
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
        return all;
    }

    /// Returns a normalized copy.
    DocumentDraft ordered() {
        DocumentDraft ordered = new DocumentDraft(impliedGroups);
        tenants.forEach((name, document) -> ordered.tenants.put(name, DocumentOrder.of(document)));
        groups.forEach((name, document) -> ordered.groups.put(name, DocumentOrder.of(document)));
        ordered.nodes.putAll(nodes);
        return ordered;
    }
}
