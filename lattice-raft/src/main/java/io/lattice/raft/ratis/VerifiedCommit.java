package io.lattice.raft.ratis;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;

/// What a leader may call committed: what the follower has when it has taken the request, and nothing behind that.
///
/// Ratis counts one index too many if the request names no entry before its own. A heartbeat like that would have a follower keep for
/// ever what a former leader has put at the beginning of its log, and refuse what the others have there.
final class VerifiedCommit {
    private VerifiedCommit() {}

    /// The request, claiming no more than it proves.
    static AppendEntriesRequestProto of(AppendEntriesRequestProto request) {
        if (request.hasPreviousLog()) {
            return request;
        }
        int entries = request.getEntriesCount();
        long proved = entries == 0 ? -1 : request.getEntries(entries - 1).getIndex();
        return request.getLeaderCommit() <= proved
                ? request
                : request.toBuilder().setLeaderCommit(proved).build();
    }
}
