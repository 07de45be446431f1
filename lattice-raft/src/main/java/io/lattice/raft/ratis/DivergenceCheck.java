package io.lattice.raft.ratis;

import io.lattice.statemachine.raft.TermHistory;
import java.io.IOException;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/// Finds out from a leader's requests that the leader lacks entries which this node has committed. Raft rules that out,
/// unless a majority has been put back from older disk images. Such a request must not reach Ratis. Thread-safe.
///
/// @param histories returns what a group's member remembers of its committed entries
/// @param diverged receives the evidence, and ends the process
record DivergenceCheck(
        RaftServer server,
        Function<RaftGroupId, TermHistory> histories,
        BiConsumer<RaftGroupId, String> diverged) {

    /// Checks an append or a heartbeat, and reports what it finds.
    boolean isFoundIn(RaftGroupId group, AppendEntriesRequestProto request) throws IOException {
        TermIndex differing =
                request.getEntriesCount() == 0
                        ? null
                        : differingEntry(request, server.getDivision(group).getRaftLog());
        if (differing != null) {
            diverged.accept(
                    group,
                    "log entry %d of term %d differs between the leader and this node"
                            .formatted(differing.getIndex(), differing.getTerm()));
            return true;
        }
        TermHistory history = histories.apply(group);
        TermIndexProto previous = request.getPreviousLog();
        String evidence = history.contradiction(previous.getTerm(), previous.getIndex());
        for (int i = 0; evidence == null && i < request.getEntriesCount(); i++) {
            LogEntryProto entry = request.getEntries(i);
            evidence = history.contradiction(entry.getTerm(), entry.getIndex());
        }
        return isReported(group, request.getLeaderTerm(), evidence);
    }

    /// Checks a part of a snapshot, and reports what it finds.
    boolean isFoundIn(RaftGroupId group, InstallSnapshotRequestProto request) throws IOException {
        TermHistory history = histories.apply(group);
        RaftLog log = server.getDivision(group).getRaftLog();
        long committed = log.getLastCommittedIndex();
        TermIndex own = committed < 0 ? null : log.getTermIndex(committed);
        String evidence =
                history.contradiction(request, own == null ? 0 : own.getTerm(), committed);
        if (evidence == null) {
            TermIndexProto last = request.getSnapshotChunk().getTermIndex();
            evidence = history.contradiction(last.getTerm(), last.getIndex());
        }
        return isReported(group, request.getLeaderTerm(), evidence);
    }

    /// A former leader may have other entries, which were never committed. The term is read after the evidence, so that
    /// the entries were committed in that term or before it.
    private boolean isReported(RaftGroupId group, long leaderTerm, @Nullable String evidence)
            throws IOException {
        if (evidence == null || leaderTerm < server.getDivision(group).getInfo().getCurrentTerm()) {
            return false;
        }
        diverged.accept(group, evidence);
        return true;
    }

    /// Returns an entry that differs between the leader and this node, or null.
    ///
    /// Raft takes two entries with the same term and index to be equal. They differ if a majority has forgotten a term, and
    /// has used its number again.
    private static @Nullable TermIndex differingEntry(
            AppendEntriesRequestProto request, RaftLog log) throws IOException {
        if (PreviousEntryChecksum.differs(request, log)) {
            return TermIndex.valueOf(request.getPreviousLog());
        }
        for (LogEntryProto sent : request.getEntriesList()) {
            if (sent.getIndex() >= log.getNextIndex()) {
                break;
            }
            LogEntryProto own = sent.hasStateMachineLogEntry() ? log.get(sent.getIndex()) : null;
            if (own != null
                    && own.getTerm() == sent.getTerm()
                    && !own.getStateMachineLogEntry()
                            .getLogData()
                            .equals(sent.getStateMachineLogEntry().getLogData())) {
                return TermIndex.valueOf(sent);
            }
        }
        return null;
    }
}
