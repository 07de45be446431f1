package io.lattice.raft.ratis;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;

/// Caps the commit index in an AppendEntries request at the last index that the request proves to
/// match the leader's log.
///
/// Ratis counts one index too many if the request has no previous log entry. Such a heartbeat could
/// make a follower commit the entry that a former leader put at the start of its log. The follower
/// would keep that entry forever, and reject the entry that the other members have at that index.
final class VerifiedCommit {
    private VerifiedCommit() {}

    /// Returns the request with its commit index capped.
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
