package io.lattice.cp.document;

import com.google.common.base.Suppliers;
import com.google.common.collect.Iterables;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.Sha256;
import io.lattice.proto.manifest.AccessDocument;
import io.lattice.proto.manifest.GroupDocument;
import io.lattice.proto.manifest.NodeDocument;
import io.lattice.proto.manifest.TenantDocument;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The parsed and validated set of all tenant, group and node documents of a cluster. The
/// documents are consistent with each other. Immutable.
public final class ManifestDocuments {
    /// The key prefix of all documents.
    public static final String PREFIX = "/clustor/v1/";

    /// The key of the access document.
    public static final String ACCESS = PREFIX + "access";

    public static final String TENANTS = PREFIX + "tenants/";
    static final String GROUPS = PREFIX + "groups/";
    static final String NODES = PREFIX + "nodes/";

    /// A larger set of documents is rejected without being parsed.
    static final int DOCUMENTS_MAX = 100_000;

    static final int DOCUMENT_BYTES_MAX = 1 << 20;

    private final SortedMap<String, TenantDocument> tenants;
    private final SortedMap<String, GroupDocument> groups;
    private final SortedMap<String, NodeDocument> nodes;
    private final AccessDocument access;
    private final Set<String> impliedGroups;
    private final Supplier<String> digest = Suppliers.memoize(() -> digest(canonical()));

    ManifestDocuments(DocumentDraft valid) {
        this.tenants = Collections.unmodifiableSortedMap(valid.tenants());
        this.groups = Collections.unmodifiableSortedMap(valid.groups());
        this.nodes = Collections.unmodifiableSortedMap(valid.nodes());
        this.access = valid.access();
        this.impliedGroups = valid.impliedGroups();
    }

    /// The result of validating a set of documents.
    public sealed interface Outcome {
        /// The result for valid documents.
        record Good(ManifestDocuments documents) implements Outcome {}

        /// The result for invalid documents, which are rejected as a whole.
        ///
        /// @param problems all problems found; never empty
        record Refused(List<Problem> problems) implements Outcome {
            public Refused {
                problems = List.copyOf(problems);
            }
        }
    }

    /// Parses the documents and validates them, individually and against each other.
    ///
    /// @param values every key under [#PREFIX]
    public static Outcome parse(Map<String, ByteString> values) {
        return parse(values, new DocumentDraft(Set.of()));
    }

    /// Returns as much of the documents as can be parsed, whether or not they are valid.
    public static DocumentDraft readable(Map<String, ByteString> values) {
        DocumentDraft draft = new DocumentDraft(Set.of());
        values.forEach((key, value) -> read(key, value, draft, new ArrayList<>()));
        return draft;
    }

    /// Parses documents into a draft that may have others already, and validates all of them.
    static Outcome parse(Map<String, ByteString> values, DocumentDraft draft) {
        if (values.size() > DOCUMENTS_MAX) {
            return new Outcome.Refused(
                    List.of(
                            new Problem(
                                    PREFIX,
                                    "",
                                    "there are %d keys under this prefix, which exceeds the limit of %d"
                                            .formatted(values.size(), DOCUMENTS_MAX))));
        }
        List<Problem> problems = new ArrayList<>();
        new TreeMap<>(values).forEach((key, value) -> read(key, value, draft, problems));
        return check(draft, problems);
    }

    private static void read(
            String key, ByteString value, DocumentDraft draft, List<Problem> problems) {
        String json = text(key, value, problems);
        if (key.startsWith(TENANTS)) {
            TenantDocument.Builder tenant = TenantDocument.newBuilder();
            read(key, json, tenant, problems);
            draft.tenants().put(key.substring(TENANTS.length()), tenant.build());
        } else if (key.startsWith(GROUPS)) {
            GroupDocument.Builder group = GroupDocument.newBuilder();
            read(key, json, group, problems);
            draft.groups().put(key.substring(GROUPS.length()), group.build());
        } else if (key.startsWith(NODES)) {
            NodeDocument.Builder node = NodeDocument.newBuilder();
            read(key, json, node, problems);
            draft.nodes().put(key.substring(NODES.length()), node.build());
        } else if (key.equals(ACCESS)) {
            AccessDocument.Builder access = AccessDocument.newBuilder();
            read(key, json, access, problems);
            draft.setAccess(access.build());
        } else {
            problems.add(
                    new Problem(
                            key,
                            "",
                            "unknown kind of key: expected %s<tenant>, %s<group>, %s<node> or %s"
                                    .formatted(TENANTS, GROUPS, NODES, ACCESS)));
        }
    }

    private static @Nullable String text(String key, ByteString value, List<Problem> problems) {
        if (value.size() > DOCUMENT_BYTES_MAX) {
            problems.add(
                    new Problem(
                            key,
                            "",
                            "the document has %d bytes, which exceeds the limit of %d"
                                    .formatted(value.size(), DOCUMENT_BYTES_MAX)));
            return null;
        }
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(value.toByteArray()))
                    .toString();
        } catch (CharacterCodingException e) {
            problems.add(new Problem(key, "", "the document is not valid UTF-8"));
            return null;
        }
    }

    private static void read(
            String key, @Nullable String json, Message.Builder target, List<Problem> problems) {
        if (json != null) {
            JsonDocument.read(
                    json,
                    target,
                    (field, message) -> problems.add(new Problem(key, field, message)));
        }
    }

    /// Normalizes and validates documents that are already parsed.
    ///
    /// @param problems the problems found so far
    static Outcome check(DocumentDraft draft, List<Problem> problems) {
        DocumentDraft ordered = draft.ordered();
        List<Problem> all = new ArrayList<>(problems);
        all.addAll(DocumentRules.check(ordered));
        return all.isEmpty()
                ? new Outcome.Good(new ManifestDocuments(ordered))
                : new Outcome.Refused(all);
    }

    /// Returns a copy of the documents that can be edited.
    public DocumentDraft draft() {
        DocumentDraft draft = new DocumentDraft(impliedGroups);
        draft.tenants().putAll(tenants);
        draft.groups().putAll(groups);
        draft.nodes().putAll(nodes);
        draft.setAccess(access);
        return draft;
    }

    /// Returns the access document, which is empty if none is stored.
    public AccessDocument access() {
        return access;
    }

    /// Returns the node documents by node id.
    public SortedMap<String, NodeDocument> nodes() {
        return nodes;
    }

    /// Returns the tenant documents by name.
    public SortedMap<String, TenantDocument> tenants() {
        return tenants;
    }

    /// Returns the group documents by name.
    public SortedMap<String, GroupDocument> groups() {
        return groups;
    }

    /// Returns the SHA-256 of all documents in key order. Each document contributes its key, a
    /// space, its canonical JSON and a line feed. Spelling, white space and the order of unordered
    /// lists do not affect the digest.
    public String digest() {
        return digest.get();
    }

    /// Returns the canonical JSON of each document, by key.
    public SortedMap<String, String> canonical() {
        SortedMap<String, String> values = new TreeMap<>();
        json().forEach((key, document) -> values.put(key, document.toString()));
        return values;
    }

    /// Returns one document in canonical form, or null if it cannot be parsed.
    static @Nullable JsonObject canonical(String key, ByteString value) {
        List<Problem> problems = new ArrayList<>();
        DocumentDraft draft = new DocumentDraft(Set.of());
        read(key, value, draft, problems);
        return problems.isEmpty()
                ? CanonicalJson.of(
                        Iterables.getOnlyElement(
                                draft.ordered().byKey().values(),
                                AccessDocument.getDefaultInstance()))
                : null;
    }

    /// Returns the keys of the documents that the given documents depend on. A tenant depends on
    /// its group. The first group is always included, because at least one group must exist.
    ///
    /// @param keys the keys of the dependent documents
    public SortedSet<String> neededBy(Collection<String> keys) {
        SortedSet<String> needed = new TreeSet<>();
        needed.add(GROUPS + groups.firstKey());
        for (String key : keys) {
            if (key.startsWith(TENANTS)) {
                TenantDocument tenant = tenants.get(key.substring(TENANTS.length()));
                if (tenant != null) {
                    needed.add(GROUPS + tenant.getGroup());
                }
            }
        }
        return needed;
    }

    SortedMap<String, JsonObject> json() {
        SortedMap<String, JsonObject> values = new TreeMap<>();
        draft().byKey().forEach((key, document) -> values.put(key, CanonicalJson.of(document)));
        return values;
    }

    /// Returns all documents as one file in the format that [ManifestFiles] reads.
    public String file() {
        JsonObject file = new JsonObject();
        JsonObject allGroups = new JsonObject();
        groups.forEach((name, document) -> allGroups.add(name, CanonicalJson.of(document)));
        JsonObject allTenants = new JsonObject();
        tenants.forEach((name, document) -> allTenants.add(name, CanonicalJson.of(document)));
        file.add(ManifestFiles.GROUPS, allGroups);
        file.add(ManifestFiles.TENANTS, allTenants);
        if (!nodes.isEmpty()) {
            JsonObject allNodes = new JsonObject();
            nodes.forEach((name, document) -> allNodes.add(name, CanonicalJson.of(document)));
            file.add(ManifestFiles.NODES, allNodes);
        }
        if (!access.equals(AccessDocument.getDefaultInstance())) {
            file.add(ManifestFiles.ACCESS, CanonicalJson.of(access));
        }
        return new GsonBuilder().setPrettyPrinting().disableHtmlEscaping().create().toJson(file);
    }

    /// Builds a node's manifest from these documents.
    ///
    /// @param defaults the node's configured values for settings that a document omits
    public Manifest manifest(TenantDefaults defaults) {
        return ManifestBuilder.build(this, defaults, Map.of(), digest());
    }

    static String digest(SortedMap<String, String> canonical) {
        StringBuilder text = new StringBuilder();
        canonical.forEach((key, json) -> text.append(key).append(' ').append(json).append('\n'));
        return Sha256.tagged(text.toString().getBytes(StandardCharsets.UTF_8));
    }

    /// Compares the documents by their normalized content.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ManifestDocuments documents
                && documents.tenants.equals(tenants)
                && documents.groups.equals(groups)
                && documents.nodes.equals(nodes)
                && documents.access.equals(access);
    }

    @Override
    public int hashCode() {
        return Objects.hash(tenants, groups, nodes, access);
    }

    @Override
    public String toString() {
        return digest();
    }
}
