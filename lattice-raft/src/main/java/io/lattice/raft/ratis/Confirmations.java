package io.lattice.raft.ratis;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.ProtoUtils;

/// Has a Ratis server append what a leader sends, and tells the leader what this node has on disk. Not more: the leader counts
/// it as stored by a majority. And not less: the leader may wait for just that.
///
/// - A vote that is given while entries are appended doesn't look at them ([VotesGiven]). So once they are in the log, this node
///   asks itself whether it still follows their leader, and only then confirms them.
/// - Ratis' answer to a heartbeat doesn't say what is in the log. A leader that missed the answer to its last entry, because the
///   connection broke, would learn from the answer to the next one. But there is no next one before the last is committed, and
///   that may need this follower. So a heartbeat is answered with what it says to come before it. Not while entries are being
///   appended, though: they may replace others, and Ratis notes late that those aren't on disk any more.
///
/// Thread-safe.
final class Confirmations {
    private final RaftServer server;
    private final Predicate<RaftGroupId> appending;
    private final VotesGiven votes = new VotesGiven();

    /// @param appending whether a group has a request with entries under way
    Confirmations(RaftServer server, Predicate<RaftGroupId> appending) {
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

    /// Of each group's requests with entries, one at a time.
    CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request)
            throws IOException {
        if (request.getEntriesCount() == 0) {
            return heartbeat(request);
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

    private CompletableFuture<AppendEntriesReplyProto> heartbeat(AppendEntriesRequestProto request)
            throws IOException {
        CompletableFuture<AppendEntriesReplyProto> reply = server.appendEntriesAsync(request);
        if (!request.hasPreviousLog()) {
            return reply;
        }
        long previous = request.getPreviousLog().getIndex();
        RaftGroupId group = ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId());
        RaftLog log = server.getDivision(group).getRaftLog();
        return reply.thenApply(done ->
                done.getResult() == AppendResult.SUCCESS
                                && !appending.test(group)
                                && log.getFlushIndex() >= previous
                        ? done.toBuilder().setMatchIndex(previous).build()
                        : done);
    }

    /// Asks Ratis by a heartbeat behind the last entry. It looks at term and log under the lock under which it votes.
    private CompletableFuture<AppendEntriesReplyProto> confirm(
            AppendEntriesRequestProto request, AppendEntriesReplyProto done) {
        if (done.getResult() != AppendResult.SUCCESS) {
            return CompletableFuture.completedFuture(done);
        }
        LogEntryProto last = request.getEntries(request.getEntriesCount() - 1);
        AppendEntriesRequestProto heartbeat =
                request.toBuilder()
                        .clearEntries()
                        .setPreviousLog(
                                TermIndexProto.newBuilder()
                                        .setTerm(last.getTerm())
                                        .setIndex(last.getIndex()))
                        .build();
        try {
            return server.appendEntriesAsync(heartbeat)
                    .thenApply(again ->
                            again.getResult() == AppendResult.SUCCESS
                                    ? done
                                    : again.toBuilder().setIsHearbeat(false).build());
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /// Tells whether this node may have voted while it appended entries.
    ///
    /// A follower promises its vote by what is in its log. Ratis looks at an append's term first, and adds its entries to the log after,
    /// outside of its lock (`RaftServerImpl.appendEntriesAsync`, 3.3.0). A vote between the two is given to a candidate that lacks the
    /// entries; if they were confirmed all the same, the former leader could count them as stored by a majority, and the next one
    /// would not have them. Thread-safe.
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

        /// To be taken before entries are appended.
        long mark() {
            long before = begun.get();
            return ended.get() == before ? before : VOTING;
        }

        /// To be asked when they are in the log: whether no vote was under way since the mark, nor when it was taken.
        boolean isUnchangedSince(long mark) {
            return mark != VOTING && begun.get() == mark;
        }
    }
}
