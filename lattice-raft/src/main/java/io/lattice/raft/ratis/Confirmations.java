package io.lattice.raft.ratis;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.ProtoUtils;

/// Passes a leader's AppendEntries requests to the Ratis server, and makes the responses
/// acknowledge exactly what this node has stored. Stored means fsynced, except in the `ASYNC`
/// durability mode, in which the fsync may follow later. A response must not claim more, because
/// the leader counts it towards a quorum. It must not claim less, because the leader may be waiting
/// for just that acknowledgement. Three cases need correction:
///
/// - While this node is appending entries, Ratis may vote for a candidate that lacks them
///   ([VotesGiven]). If a vote request overlapped the append, this node therefore acknowledges the
///   entries only after checking that it still follows their leader.
/// - Ratis' response to a heartbeat does not report what is in the log. If a broken connection
///   loses the response to the leader's last entry, the leader would have to learn it from the
///   response to the next entry. But a Lattice leader may wait with the next entry until this one
///   is committed, which may need this follower. So the response to a heartbeat acknowledges the
///   heartbeat's previous log index. This is skipped while entries are being appended: they may
///   replace other entries, and for a while Ratis' flush index still counts the replaced ones as
///   being on disk.
/// - Ratis discards the configurations from a request's first entry on, even if the log keeps those
///   entries and later ones. A request that adds nothing is therefore passed on as a heartbeat.
///
/// Thread-safe.
final class Confirmations {
    private final RaftServer server;
    private final Predicate<RaftGroupId> appending;
    private final DivergenceCheck divergence;
    private final VotesGiven votes = new VotesGiven();

    /// Creates the wrapper for one Ratis server.
    ///
    /// @param appending whether a group has a request with entries in flight
    Confirmations(RaftServer server, Predicate<RaftGroupId> appending, DivergenceCheck divergence) {
        this.divergence = divergence;
        this.server = server;
        this.appending = appending;
    }

    RequestVoteReplyProto vote(RequestVoteRequestProto request) throws IOException {
        if (request.getPreVote()) {
            return server.requestVote(request);
        }
        votes.begin();
        try {
            return server.requestVote(request);
        } finally {
            votes.end();
        }
    }

    /// Handles an AppendEntries request. The caller must pass each group's requests with entries
    /// one at a time.
    CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request)
            throws IOException {
        if (divergence.isFoundIn(groupOf(request), request)) {
            // The process is ending. Without a response, no later request gets its turn meanwhile.
            return new CompletableFuture<>();
        }
        if (request.getEntriesCount() == 0) {
            return heartbeat(request);
        }
        RaftLog log = server.getDivision(groupOf(request)).getRaftLog();
        if (isDuplicate(request, log)) {
            return confirmDuplicate(request, log);
        }
        long before = votes.mark();
        CompletableFuture<AppendEntriesReplyProto> reply = server.appendEntriesAsync(request);
        if (votes.isUnchangedSince(before)) {
            return reply;
        }
        return reply.thenComposeAsync(
                done -> confirm(request, done),
                task -> Thread.ofVirtual().name("append-to-follow").start(task));
    }

    private static RaftGroupId groupOf(AppendEntriesRequestProto request) {
        return ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId());
    }

    private static AppendEntriesRequestProto heartbeatAfter(AppendEntriesRequestProto request) {
        return request.toBuilder()
                .clearEntries()
                .setPreviousLog(TermIndex.valueOf(request.getEntriesList().getLast()).toProto())
                .build();
    }

    /// Returns whether the log has all entries of a request. Ratis itself refuses a request that repeats a committed entry.
    private static boolean isDuplicate(AppendEntriesRequestProto request, RaftLog log) {
        LogEntryProto last = request.getEntriesList().getLast();
        return last.getIndex() < log.getNextIndex()
                && request.getEntries(0).getIndex() > log.getLastCommittedIndex()
                && log.contains(TermIndex.valueOf(last));
    }

    private CompletableFuture<AppendEntriesReplyProto> confirmDuplicate(
            AppendEntriesRequestProto request, RaftLog log) throws IOException {
        long last = request.getEntriesList().getLast().getIndex();
        return server.appendEntriesAsync(heartbeatAfter(request))
                .thenApply(checked -> {
                    AppendEntriesReplyProto.Builder reply =
                            checked.toBuilder().setIsHearbeat(false);
                    if (checked.getResult() != AppendResult.SUCCESS) {
                        return reply.build();
                    }
                    // A former leader may still be writing its own entries.
                    if (log.getFlushIndex() < last) {
                        throw new CompletionException(
                                new IOException("entry " + last + " is not stored yet"));
                    }
                    return reply.setMatchIndex(last).setNextIndex(last + 1).build();
                });
    }

    private CompletableFuture<AppendEntriesReplyProto> heartbeat(AppendEntriesRequestProto request)
            throws IOException {
        CompletableFuture<AppendEntriesReplyProto> reply = server.appendEntriesAsync(request);
        if (!request.hasPreviousLog()) {
            return reply;
        }
        long previous = request.getPreviousLog().getIndex();
        RaftGroupId group = groupOf(request);
        RaftLog log = server.getDivision(group).getRaftLog();
        return reply.thenApply(done ->
                done.getResult() == AppendResult.SUCCESS
                                && !appending.test(group)
                                && log.getFlushIndex() >= previous
                        ? done.toBuilder().setMatchIndex(previous).build()
                        : done);
    }

    /// Checks that this node still follows the leader, by passing Ratis a heartbeat that follows
    /// the last entry. Ratis checks the term and the log under the same lock under which it votes.
    private CompletableFuture<AppendEntriesReplyProto> confirm(
            AppendEntriesRequestProto request, AppendEntriesReplyProto done) {
        if (done.getResult() != AppendResult.SUCCESS) {
            return CompletableFuture.completedFuture(done);
        }
        try {
            return server.appendEntriesAsync(heartbeatAfter(request))
                    .thenApply(again ->
                            again.getResult() == AppendResult.SUCCESS
                                    ? done
                                    : again.toBuilder().setIsHearbeat(false).build());
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /// Detects whether this node may have voted while it was appending entries. Thread-safe.
    ///
    /// A follower grants its vote based on its log. Ratis first checks the term of an append, and
    /// then adds the entries to the log outside its lock (`RaftServerImpl.appendEntriesAsync`,
    /// 3.3.0). A vote between these two steps can go to a candidate that lacks the entries. If the
    /// entries were acknowledged anyway, the former leader could count them as stored by a majority
    /// although the next leader does not have them.
    private static final class VotesGiven {
        private static final long VOTING = -1;

        private final AtomicLong begun = new AtomicLong();
        private final AtomicLong ended = new AtomicLong();

        void begin() {
            begun.incrementAndGet();
        }

        void end() {
            ended.incrementAndGet();
        }

        /// Returns a mark. Take it before entries are appended.
        long mark() {
            long before = begun.get();
            return ended.get() == before ? before : VOTING;
        }

        /// Returns whether no vote was in progress when the mark was taken or at any time since.
        /// Call it when the entries are in the log.
        boolean isUnchangedSince(long mark) {
            return mark != VOTING && begun.get() == mark;
        }
    }
}
