package io.lattice.raft.ratis;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.protocol.TermIndex;

/// Consecutive AppendEntries requests of one leader, which a follower stores with one fsync. Together
/// they form a request that the leader could have sent itself. Used by one thread at a time.
final class AppendBatch {
    /// Well below the length of the queue before the log, which blocks when it is full.
    static final int ENTRIES_MAX = 2_048;

    /// A request with entries, and its future response.
    record Waiting(
            AppendEntriesRequestProto request, CompletableFuture<AppendEntriesReplyProto> reply) {}

    private final List<Waiting> parts = new ArrayList<>();

    /// Takes the first request of a queue, and those after it that continue it.
    AppendBatch(Queue<Waiting> queue) {
        int entries = 0;
        do {
            parts.add(queue.remove());
            entries += parts.getLast().request().getEntriesCount();
        } while (!queue.isEmpty()
                && continues(queue.element().request())
                && entries + queue.element().request().getEntriesCount() <= ENTRIES_MAX);
    }

    private boolean continues(AppendEntriesRequestProto next) {
        AppendEntriesRequestProto last = parts.getLast().request();
        return next.getLeaderTerm() == last.getLeaderTerm()
                && next.hasPreviousLog()
                && TermIndex.valueOf(next.getPreviousLog())
                        .equals(TermIndex.valueOf(last.getEntriesList().getLast()));
    }

    /// Returns the single request that has all entries.
    AppendEntriesRequestProto request() {
        if (parts.size() == 1) {
            return parts.getFirst().request();
        }
        AppendEntriesRequestProto.Builder merged = parts.getFirst().request().toBuilder();
        for (Waiting part : parts.subList(1, parts.size())) {
            merged.addAllEntries(part.request().getEntriesList())
                    .setLeaderCommit(part.request().getLeaderCommit());
        }
        return merged.build();
    }

    /// Responds to each request, given the response to [#request]. A success acknowledges only the
    /// entries of its own request.
    void respond(AppendEntriesReplyProto merged) {
        if (parts.size() == 1) {
            parts.getFirst().reply().complete(merged);
            return;
        }
        for (Waiting part : parts) {
            AppendEntriesReplyProto.Builder reply = merged.toBuilder();
            reply.getServerReplyBuilder().setCallId(part.request().getServerRequest().getCallId());
            if (merged.getResult() == AppendResult.SUCCESS) {
                long last = part.request().getEntriesList().getLast().getIndex();
                reply.setMatchIndex(last).setNextIndex(last + 1);
            }
            part.reply().complete(reply.build());
        }
    }

    void fail(Throwable cause) {
        parts.forEach(part -> part.reply().completeExceptionally(cause));
    }
}
