package io.lattice.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AppendBatchTest {
    private final Queue<AppendBatch.Waiting> queue = new ArrayDeque<>();

    /// Queues a request whose entries, and the one before them, are from term 1. Its call id is its first index.
    private CompletableFuture<AppendEntriesReplyProto> queue(
            long leaderTerm, long first, long last) {
        AppendEntriesRequestProto.Builder request =
                AppendEntriesRequestProto.newBuilder()
                        .setLeaderTerm(leaderTerm)
                        .setLeaderCommit(first - 1)
                        .setPreviousLog(TermIndex.valueOf(1, first - 1).toProto());
        request.getServerRequestBuilder().setCallId(first);
        LongStream.rangeClosed(first, last)
                .forEach(index -> request.addEntriesBuilder().setTerm(1).setIndex(index));
        CompletableFuture<AppendEntriesReplyProto> reply = new CompletableFuture<>();
        queue.add(new AppendBatch.Waiting(request.build(), reply));
        return reply;
    }

    @Test
    void consecutiveRequestsAreStoredTogetherAndAcknowledgedApart() {
        var replies = List.of(queue(1, 5, 6), queue(1, 7, 7));

        AppendBatch batch = new AppendBatch(queue);
        batch.respond(AppendEntriesReplyProto.newBuilder().setMatchIndex(7).build());

        assertThat(batch.request().getEntriesList())
                .map(LogEntryProto::getIndex)
                .containsExactly(5L, 6L, 7L);
        assertThat(batch.request().getPreviousLog().getIndex()).isEqualTo(4);
        assertThat(batch.request().getLeaderCommit()).isEqualTo(6);
        assertThat(replies).map(reply -> reply.resultNow().getMatchIndex()).containsExactly(6L, 7L);
        assertThat(replies)
                .map(reply -> reply.resultNow().getServerReply().getCallId())
                .containsExactly(5L, 7L);
    }

    @Test
    void aRejectionAcknowledgesNothing() {
        var replies = List.of(queue(1, 5, 6), queue(1, 7, 7));

        new AppendBatch(queue)
                .respond(
                        AppendEntriesReplyProto.newBuilder()
                                .setResult(AppendResult.INCONSISTENCY)
                                .setMatchIndex(-1)
                                .build());

        assertThat(replies).map(reply -> reply.resultNow().getMatchIndex()).containsOnly(-1L);
    }

    @ParameterizedTest
    @CsvSource({"2, 7, 7", "1, 8, 8", "1, 6, 7", "1, 7, 2053"})
    void anotherLeaderAGapARetryOrTooManyEntriesEndTheBatch(
            long leaderTerm, long first, long last) {
        queue(1, 5, 6);
        queue(leaderTerm, first, last);

        assertThat(new AppendBatch(queue).request().getEntriesCount()).isEqualTo(2);
        assertThat(queue).hasSize(1);
    }
}
