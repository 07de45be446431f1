package io.lattice.statemachine.backup;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// Reconstructs the members of an etcd cluster from a member's database or v2 store, and the
/// later entries of its log. A membership change that etcd rejects when it applies the entry is skipped here too.
final class EtcdMembership {
    // The fields and types of raftpb.ConfChange.
    private static final int CHANGE_TYPE = 2;
    private static final int CHANGE_MEMBER = 3;
    private static final int CHANGE_JSON = 4;
    private static final int REMOVE = 1;
    private static final int UPDATE = 2;
    private static final int ADD_LEARNER = 3;

    // The fields of membershippb.ClusterMemberAttrSetRequest and its Attributes.
    private static final int ATTRIBUTES_MEMBER = 1;
    private static final int ATTRIBUTES = 2;
    private static final int NAME = 1;
    private static final int CLIENT_URLS = 2;

    // The fields of the v2 request with which etcd 3.5 publishes the attributes.
    private static final int V2_PATH = 3;
    private static final int V2_VALUE = 4;

    private final Map<Long, EtcdMember> members = new TreeMap<>(Long::compareUnsigned);
    private final Set<String> removed = new HashSet<>();

    EtcdMembership(SnapshotFile file) throws IOException {
        file.database()
                .read(
                        EtcdSchema.MEMBERS,
                        (_, value) -> put(member(json(new String(value, StandardCharsets.UTF_8)))));
        file.database()
                .read(
                        EtcdSchema.MEMBERS_REMOVED,
                        (id, _) -> removed.add(new String(id, StandardCharsets.UTF_8)));
    }

    EtcdMembership(EtcdV2Snapshot snapshot) throws IOException {
        removed.addAll(snapshot.children("removed_members").keySet());
        for (Map.Entry<String, JsonElement> member : snapshot.children("members").entrySet()) {
            JsonObject node = member.getValue().getAsJsonObject();
            JsonObject raft = json(EtcdV2Snapshot.value(node, "raftAttributes"));
            JsonObject published = json(EtcdV2Snapshot.value(node, "attributes"));
            put(
                    new EtcdMember(
                            Long.parseUnsignedLong(member.getKey(), 16),
                            text(published, "name"),
                            texts(raft, "peerURLs"),
                            texts(published, "clientURLs"),
                            isOn(raft, "isLearner")));
        }
    }

    /// Returns the members, sorted by ID.
    List<EtcdMember> members() {
        return List.copyOf(members.values());
    }

    /// Applies a log entry. Entries that do not concern the members have no effect.
    void apply(EtcdWal.Entry entry) throws IOException {
        ProtoFields fields = ProtoFields.parse(entry.data());
        if (!entry.isRequest()) {
            change(fields);
        } else if (fields.present().contains(EtcdRequests.MEMBER_ATTRIBUTES)) {
            ProtoFields request = ProtoFields.parse(fields.bytes(EtcdRequests.MEMBER_ATTRIBUTES));
            ProtoFields attributes = ProtoFields.parse(request.bytes(ATTRIBUTES));
            publish(
                    request.number(ATTRIBUTES_MEMBER),
                    attributes.bytes(NAME).toStringUtf8(),
                    attributes.texts(CLIENT_URLS));
        } else if (fields.present().contains(EtcdRequests.V2)) {
            publishByV2(fields);
        }
    }

    private void publishByV2(ProtoFields request) throws IOException {
        String path = request.bytes(V2_PATH).toStringUtf8();
        for (EtcdMember member : members()) {
            if (path.equals("/0/members/%x/attributes".formatted(member.id()))) {
                JsonObject attributes = json(request.bytes(V2_VALUE).toStringUtf8());
                publish(member.id(), text(attributes, "name"), texts(attributes, "clientURLs"));
            }
        }
    }

    private void publish(long id, String name, List<String> clientUrls) {
        EtcdMember known = members.get(id);
        if (known != null) {
            put(new EtcdMember(id, name, known.peerUrls(), clientUrls, known.learner()));
        }
    }

    private void change(ProtoFields change) throws IOException {
        long id = change.number(CHANGE_MEMBER);
        long type = change.number(CHANGE_TYPE);
        if (removed.contains(Long.toHexString(id))) {
            return;
        }
        EtcdMember known = members.get(id);
        if (type == REMOVE) {
            if (members.remove(id) != null) {
                removed.add(Long.toHexString(id));
            }
            return;
        }
        JsonObject json = json(change.bytes(CHANGE_JSON).toStringUtf8());
        List<String> urls = texts(json, "peerURLs");
        if (known == null) {
            if (type != UPDATE && !isOn(json, "isPromote") && areFree(id, urls)) {
                put(
                        new EtcdMember(
                                id,
                                text(json, "name"),
                                urls,
                                texts(json, "clientURLs"),
                                type == ADD_LEARNER));
            }
        } else if (isOn(json, "isPromote")) {
            put(new EtcdMember(id, known.name(), known.peerUrls(), known.clientUrls(), false));
        } else if (type == UPDATE && areFree(id, urls)) {
            put(new EtcdMember(id, known.name(), urls, known.clientUrls(), known.learner()));
        }
    }

    private boolean areFree(long id, List<String> urls) {
        return members.values().stream()
                .allMatch(
                        other -> other.id() == id || Collections.disjoint(other.peerUrls(), urls));
    }

    private void put(EtcdMember member) {
        members.put(member.id(), member);
    }

    private static EtcdMember member(JsonObject json) throws IOException {
        if (!json.has("id")) {
            throw new IOException("the database is damaged: a member has no ID");
        }
        return new EtcdMember(
                json.get("id").getAsBigInteger().longValue(),
                text(json, "name"),
                texts(json, "peerURLs"),
                texts(json, "clientURLs"),
                isOn(json, "isLearner"));
    }

    static JsonObject json(String text) throws IOException {
        try {
            return JsonParser.parseString(text).getAsJsonObject();
        } catch (JsonParseException | IllegalStateException e) {
            throw new IOException("the record of a member is damaged: " + e.getMessage(), e);
        }
    }

    private static boolean isOn(JsonObject json, String name) {
        return json.has(name) && json.get(name).getAsBoolean();
    }

    private static String text(JsonObject json, String name) {
        return json.has(name) ? json.get(name).getAsString() : "";
    }

    private static List<String> texts(JsonObject json, String name) {
        return json.has(name) && json.get(name).isJsonArray()
                ? json.getAsJsonArray(name).asList().stream().map(JsonElement::getAsString).toList()
                : List.of();
    }
}
