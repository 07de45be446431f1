package io.lattice.raft.member;

import io.lattice.proto.peer.LeaveReply;
import io.lattice.proto.peer.ProbeReply;
import io.lattice.raft.log.KnownIndex;
import io.lattice.statemachine.raft.CommittedConfiguration;
import io.lattice.statemachine.raft.TermHistory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/// Decides whether to believe a leader that does not have this node among its members. That is a removal only if the
/// leader's log continues this node's. A group that was bootstrapped again, or put back from images older than this node's
/// membership, has never had this node, which may then hold the only copy of some writes.
///
/// The check reads files beside the log, which may be open. Thread-safe.
///
/// @param hadEntries whether the log had entries when this process opened it
record RemovalCheck(
        Founders records, UUID group, Path logFolder, boolean hadEntries, Origin origin) {

    /// Describes why the leader's log is not known to continue this node's; empty if the removal is to be believed.
    ///
    /// @param leader the probe response of the node that has sent the reply
    Optional<String> difference(LeaveReply reply, ProbeReply leader) throws IOException {
        return difference(reply, leader, new CommittedConfiguration(logFolder).read());
    }

    /// Does the same without reading the stored configuration, which may be damaged.
    ///
    /// @param members that configuration, or null
    Optional<String> difference(
            LeaveReply reply, ProbeReply leader, @Nullable LogEntryProto members)
            throws IOException {
        // The known index lags, so it can show that there is data, but never that there is none.
        long reached =
                Math.max(KnownIndex.read(logFolder), members == null ? -1 : members.getIndex());
        Optional<String> otherId = otherId(leader);
        if (!hadEntries && reached < 0) {
            // This log has never had a leader, so only its initial state can be lost.
            return otherId.isEmpty() || origin.isKeptBy(leader)
                    ? Optional.empty()
                    : Optional.of("their group did not begin with " + origin);
        }
        if (otherId.isPresent()) {
            return otherId;
        }
        if (leader.getStored() > 0 && leader.getStored() < reached) {
            return Optional.of(
                    "their log ends at entry %d, but this node's reached entry %d"
                            .formatted(leader.getStored(), reached));
        }
        // A configuration that came with a snapshot may have the snapshot's index instead of its
        // own.
        LogEntryProto committed =
                members == null || records.isFetching(group)
                        ? LogEntryProto.getDefaultInstance()
                        : members;
        return Optional.ofNullable(
                TermHistory.read(logFolder)
                        .contradiction(
                                reply.getHistory(), committed.getTerm(), committed.getIndex()));
    }

    /// The cluster ids must be equal even if one is [PublicIds#BY_NAME], because a log that is bootstrapped again gets an
    /// id of its own. The log ids tell apart the logs that continue the same etcd.
    private Optional<String> otherId(ProbeReply leader) {
        if (leader.getPublicId() != records.publicId(group)) {
            return Optional.of(
                    "their group has another cluster ID, %x".formatted(leader.getPublicId()));
        }
        return PublicIds.differ(leader.getLogId(), records.logId(group))
                ? Optional.of("their group was migrated from etcd separately")
                : Optional.empty();
    }
}
