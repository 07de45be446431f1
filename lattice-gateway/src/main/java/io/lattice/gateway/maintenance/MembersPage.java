package io.lattice.gateway.maintenance;

import com.google.common.primitives.UnsignedLong;
import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.lattice.proto.etcdserverpb.Member;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.connections.JsonPage;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/// Renders `/members` of etcd's peer port from this node's own state. It does not block.
public final class MembersPage {
    private MembersPage() {}

    /// Returns a group's members in the order of their IDs.
    ///
    /// @throws io.lattice.statemachine.apply.StoreUnavailableException while the store is replaced
    public static JsonPage of(GroupHandle group, long clusterId) {
        MemberDirectory directory = new MemberDirectory(group);
        JsonArray members = new JsonArray();
        directory.list(directory.members().all()).stream()
                .sorted(Comparator.comparing(Member::getID, Long::compareUnsigned))
                .forEach(member -> members.add(json(member)));
        // An older node takes a port for etcd's if this name has etcd's capitals.
        return new JsonPage(
                members + "\n", Map.of("x-etcd-cluster-id", Long.toHexString(clusterId)));
    }

    private static JsonObject json(Member member) {
        JsonObject json = new JsonObject();
        json.addProperty("id", UnsignedLong.fromLongBits(member.getID()).bigIntegerValue());
        json.add("peerURLs", array(member.getPeerURLsList()));
        if (member.getIsLearner()) {
            json.addProperty("isLearner", true);
        }
        if (!member.getName().isEmpty()) {
            json.addProperty("name", member.getName());
        }
        if (member.getClientURLsCount() > 0) {
            json.add("clientURLs", array(member.getClientURLsList()));
        }
        return json;
    }

    private static JsonArray array(List<String> urls) {
        JsonArray array = new JsonArray();
        urls.forEach(array::add);
        return array;
    }
}
