package io.lattice.raft.ratis;

import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/// Rejects vote requests for candidates that this node may not help to elect, including this node's
/// own requests if it is such a candidate. The restriction applies after this node may have lost
/// acknowledged log entries: it must not help to elect a leader that lacks them. Ratis never sees a
/// rejected request, so the request does not change its term or vote.
record ElectionGuard(Electable electable) {
    /// Decides which candidates this node may help to elect.
    interface Electable {
        /// Returns whether a candidate may be elected.
        ///
        /// @param term the term of the last entry in the candidate's log; 0 if the log is empty
        /// @param index the index of that entry
        boolean test(RaftGroupId group, long term, long index);
    }

    /// Returns a rejection, in the name of the request's recipient, if the vote must not be
    /// granted. Returns null if it may be granted.
    @Nullable RequestVoteReplyProto refusal(RequestVoteRequestProto request) {
        RaftRpcRequestProto asked = request.getServerRequest();
        TermIndexProto last = request.getCandidateLastEntry();
        if (electable.test(
                ProtoUtils.toRaftGroupId(asked.getRaftGroupId()),
                last.getTerm(),
                last.getIndex())) {
            return null;
        }
        return rejection(asked);
    }

    /// Returns a rejection in the name of a vote request's recipient.
    static RequestVoteReplyProto rejection(RaftRpcRequestProto asked) {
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
