package io.lattice.raft.ratis;

import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/// Refuses votes for candidates that this node may not help to elect, and its own candidacy if it is such a one. Ratis hears of
/// neither, so that its term and vote stay as they are.
record ElectionGuard(Electable electable) {
    /// Says who may be elected.
    interface Electable {
        /// Whether a candidate may be.
        ///
        /// @param term of the last entry in its log; 0 if that is empty
        /// @param index of that entry
        boolean test(RaftGroupId group, long term, long index);
    }

    /// The answer to a request that must not be granted, in the name of whom it is addressed to; null if it may be.
    @Nullable RequestVoteReplyProto refusal(RequestVoteRequestProto request) {
        RaftRpcRequestProto asked = request.getServerRequest();
        TermIndexProto last = request.getCandidateLastEntry();
        if (electable.test(
                ProtoUtils.toRaftGroupId(asked.getRaftGroupId()),
                last.getTerm(),
                last.getIndex())) {
            return null;
        }
        return RequestVoteReplyProto.newBuilder()
                .setServerReply(
                        RaftRpcReplyProto.newBuilder()
                                .setRequestorId(asked.getRequestorId())
                                .setReplyId(asked.getReplyId())
                                .setRaftGroupId(asked.getRaftGroupId())
                                .setCallId(asked.getCallId())
                                .setSuccess(false))
                .build();
    }
}
