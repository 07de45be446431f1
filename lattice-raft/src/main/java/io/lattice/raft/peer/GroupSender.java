package io.lattice.raft.peer;

import com.google.protobuf.ByteString;
import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import java.util.function.Consumer;
import org.apache.ratis.protocol.RaftGroupId;
import org.jspecify.annotations.Nullable;

/// Sends peer requests to the members of one Raft group. It sets the group's id on each request and
/// delegates to another [PeerSender].
public record GroupSender(ByteString group, PeerSender sender) implements PeerSender {
    public GroupSender(RaftGroupId group, PeerSender sender) {
        this(group.toByteString(), sender);
    }

    @Override
    public void send(
            String node, PeerRequest.Builder request, Consumer<@Nullable PeerReply> callback) {
        sender.send(node, request.setGroupId(group), callback);
    }
}
