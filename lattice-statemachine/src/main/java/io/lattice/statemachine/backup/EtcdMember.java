package io.lattice.statemachine.backup;

import com.google.common.primitives.UnsignedLong;
import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import java.util.List;

/// A member of an etcd cluster, as etcd has stored it.
///
/// @param name the member's name, which is empty if the member was added but has never started
public record EtcdMember(
        long id, String name, List<String> peerUrls, List<String> clientUrls, boolean learner) {

    /// Returns the member as etcd stores and serves it, which leaves out the empty fields.
    public String toJson() {
        JsonObject json = new JsonObject();
        json.addProperty("id", UnsignedLong.fromLongBits(id).bigIntegerValue());
        json.add("peerURLs", array(peerUrls));
        if (learner) {
            json.addProperty("isLearner", true);
        }
        if (!name.isEmpty()) {
            json.addProperty("name", name);
        }
        if (!clientUrls.isEmpty()) {
            json.add("clientURLs", array(clientUrls));
        }
        return json.toString();
    }

    private static JsonArray array(List<String> texts) {
        JsonArray array = new JsonArray();
        texts.forEach(array::add);
        return array;
    }
}
