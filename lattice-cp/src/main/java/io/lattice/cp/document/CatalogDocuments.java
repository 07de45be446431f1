package io.lattice.cp.document;

import com.google.protobuf.ByteString;
import io.lattice.cp.manifest.Manifest;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/// The documents of a cluster's own catalog, with the texts that they were read from. Every node
/// takes up every change of the catalog, so only the tenants whose text has changed are parsed.
/// Immutable.
public final class CatalogDocuments {
    private final SortedMap<String, String> texts;
    private final ManifestDocuments documents;

    private CatalogDocuments(SortedMap<String, String> texts, ManifestDocuments documents) {
        this.texts = texts;
        this.documents = documents;
    }

    /// Returns a catalog without documents.
    ///
    /// @param impliedGroup the group that exists without a document
    public static CatalogDocuments empty(String impliedGroup) throws IOException {
        return new CatalogDocuments(
                new TreeMap<>(), valid(new DocumentDraft(Set.of(impliedGroup)).check()));
    }

    /// Returns the catalog that has these documents, by key.
    ///
    /// @throws IOException if this version cannot read them
    public CatalogDocuments replacedBy(Map<String, ByteString> values) throws IOException {
        SortedMap<String, String> next = new TreeMap<>();
        values.forEach((key, value) -> next.put(key, value.toStringUtf8()));
        Map<String, ByteString> changed = new HashMap<>(values);
        DocumentDraft kept = new DocumentDraft(documents.draft().impliedGroups());
        documents
                .tenants()
                .forEach((name, document) -> {
                    String key = ManifestDocuments.TENANTS + name;
                    if (Objects.equals(texts.get(key), next.get(key))) {
                        kept.tenants().put(name, document);
                        changed.remove(key);
                    }
                });
        return new CatalogDocuments(next, valid(ManifestDocuments.parse(changed, kept)));
    }

    private static ManifestDocuments valid(ManifestDocuments.Outcome outcome) throws IOException {
        return switch (outcome) {
            case ManifestDocuments.Outcome.Good(ManifestDocuments good) -> good;
            case ManifestDocuments.Outcome.Refused(List<Problem> problems) ->
                    throw new IOException(
                            "this version cannot read the catalog: " + problems.getFirst());
        };
    }

    /// Returns whether the catalog was never changed. Every change leaves at least the default tenant.
    public boolean isEmpty() {
        return documents.tenants().isEmpty();
    }

    /// Returns a copy of the documents that can be edited.
    public DocumentDraft draft() {
        return documents.draft();
    }

    /// Builds a node's manifest from the documents and from the groups that have none. The stored
    /// texts are canonical, so the digest is computed from them.
    public Manifest manifest(TenantDefaults defaults, Map<String, Manifest.Group> implied) {
        return ManifestBuilder.build(documents, defaults, implied, ManifestDocuments.digest(texts));
    }

    /// Returns the writes that turn these documents into an edited draft.
    ///
    /// @throws IOException if the draft is invalid
    public ManifestDifference changeTo(DocumentDraft edited) throws IOException {
        return switch (edited.check()) {
            case ManifestDocuments.Outcome.Good(ManifestDocuments valid) ->
                    valid.draft().since(draft());
            case ManifestDocuments.Outcome.Refused(List<Problem> problems) ->
                    throw new IOException(
                            "the catalog of tenants that is restored from the backup would be invalid: "
                                    + problems.getFirst());
        };
    }
}
