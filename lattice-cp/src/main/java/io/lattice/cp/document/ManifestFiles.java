package io.lattice.cp.document;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.lattice.proto.manifest.AccessDocument;
import io.lattice.proto.manifest.GroupDocument;
import io.lattice.proto.manifest.NodeDocument;
import io.lattice.proto.manifest.TenantDocument;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// Reads manifest documents (the descriptions of tenants and Raft groups) from JSON files. Each
/// file is an object with the members `groups`, `tenants` and `nodes`, each of which maps names
/// to documents, and `access`, which is one document. Several files are merged into one set.
public final class ManifestFiles {
    static final String GROUPS = "groups";
    static final String TENANTS = "tenants";
    static final String NODES = "nodes";
    static final String ACCESS = "access";

    private final DocumentDraft draft = new DocumentDraft(Set.of());
    private final List<Problem> problems = new ArrayList<>();
    private boolean hasAccess;

    /// Adds a file.
    ///
    /// @param name the file's name in problem reports
    public void add(String name, String json) {
        JsonDocument.Sink sink =
                (field, message) -> problems.add(new Problem(name, field, message));
        JsonDocument.members(
                json,
                sink,
                (kind, documents) -> {
                    switch (kind) {
                        case GROUPS ->
                                read(
                                        documents,
                                        sink,
                                        kind,
                                        GroupDocument.getDefaultInstance(),
                                        draft.groups());
                        case TENANTS ->
                                read(
                                        documents,
                                        sink,
                                        kind,
                                        TenantDocument.getDefaultInstance(),
                                        draft.tenants());
                        case NODES ->
                                read(
                                        documents,
                                        sink,
                                        kind,
                                        NodeDocument.getDefaultInstance(),
                                        draft.nodes());
                        case ACCESS -> readAccess(documents, sink);
                        default -> {
                            sink.problem(
                                    kind,
                                    "unknown field: expected one of "
                                            + String.join(", ", GROUPS, TENANTS, NODES, ACCESS));
                            documents.skip();
                        }
                    }
                });
    }

    private void readAccess(JsonDocument document, JsonDocument.Sink sink) {
        AccessDocument.Builder access = AccessDocument.newBuilder();
        document.message(access, ACCESS);
        if (hasAccess) {
            sink.problem(ACCESS, "this document is defined twice");
        }
        hasAccess = true;
        draft.setAccess(access.build());
    }

    @SuppressWarnings("unchecked") // A message's builder builds messages of the same type.
    private static <T extends Message> void read(
            JsonDocument documents,
            JsonDocument.Sink sink,
            String kind,
            T prototype,
            Map<String, T> known) {
        documents.nested(
                kind,
                (name, value) -> {
                    Message.Builder target = prototype.newBuilderForType();
                    value.message(target, kind + "." + name);
                    if (known.putIfAbsent(name, (T) target.build()) != null) {
                        sink.problem(kind + "." + name, "this document is defined twice");
                    }
                });
    }

    /// Validates the files' documents as a complete manifest.
    public ManifestDocuments.Outcome alone() {
        return ManifestDocuments.check(draft, problems);
    }

    /// Overlays the files' documents on the existing ones, replacing those with the same key, and
    /// validates the result. The revocations stay, and so do the administrators unless the files
    /// have an access document, and the restrictions of clients unless it has that field.
    ///
    /// @param before the control plane's contents, which may be invalid because the files may
    ///     repair them
    /// @param prune whether to drop the documents that are not in the files
    public ManifestDocuments.Outcome over(Map<String, ByteString> before, boolean prune) {
        if (!problems.isEmpty()) {
            return alone();
        }
        Map<String, ByteString> values = new TreeMap<>(prune ? Map.of() : before);
        if (hasAccess) {
            values.remove(ManifestDocuments.ACCESS);
        } else if (before.containsKey(ManifestDocuments.ACCESS)) {
            values.put(ManifestDocuments.ACCESS, before.get(ManifestDocuments.ACCESS));
        }
        draft.byKey().forEach((key, document) -> values.put(key, json(document)));
        ManifestDocuments.Outcome outcome = ManifestDocuments.parse(values);
        if (!(outcome instanceof ManifestDocuments.Outcome.Good(ManifestDocuments documents))) {
            return outcome;
        }
        DocumentDraft earlier = ManifestDocuments.readable(before);
        DocumentDraft edited = documents.draft();
        if (earlier.access().hasRestrictions() && !edited.access().hasRestrictions()) {
            edited.setAccess(
                    edited.access().toBuilder()
                            .setRestrictions(earlier.access().getRestrictions())
                            .build());
        }
        // Otherwise an older node may follow these documents, and the nodes keep the record
        // themselves.
        if (earlier.needsIdentities() || edited.needsIdentities()) {
            Revocations.record(earlier, edited);
        }
        return edited.check();
    }

    private static ByteString json(Message document) {
        return ByteString.copyFromUtf8(CanonicalJson.of(document).toString());
    }
}
