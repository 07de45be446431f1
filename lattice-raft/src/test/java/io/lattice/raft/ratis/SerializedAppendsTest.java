package io.lattice.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.raft.TermHistory;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.LifeCycle;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Turns alone, before a server that answers when the test says so.
@Timeout(60)
class SerializedAppendsTest {
    private final RaftGroupId group = RaftGroupId.valueOf(new UUID(1, 1));
    private final List<Long> begun = new CopyOnWriteArrayList<>();
    private final List<CompletableFuture<AppendEntriesReplyProto>> answers =
            new CopyOnWriteArrayList<>();
    private final List<LogPosition> stored = new CopyOnWriteArrayList<>();
    private volatile boolean refusing;
    private volatile boolean installing;
    private volatile boolean following = true;
    private volatile long flushed;

    /// Comes while a request is being appended.
    private volatile @Nullable RequestVoteRequestProto ballot;

    private volatile Thread polling = Thread.currentThread();
    private final RaftServer turns =
            SerializedAppends.before(
                    server(),
                    new ElectionGuard((_, _, _) -> true),
                    _ -> installing,
                    (_, response) -> response,
                    Duration.ofMinutes(1),
                    (_, acknowledged) -> stored.add(acknowledged),
                    _ -> {},
                    _ -> {},
                    new DivergenceCheck(
                            server(), _ -> new TermHistory(), (_, evidence) -> fail(evidence)));

    /// The first request of a term is handled on a thread of its own.
    @BeforeEach
    void storeTheTerm() throws IOException {
        var _ = turns.requestVote(ballot(true));
    }

    /// Looks more often than ten times a second.
    private static ConditionFactory promptly() {
        return Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1));
    }

    private RaftServer server() {
        return proxy(
                RaftServer.class,
                (method, argument) ->
                        switch (method) {
                            case "appendEntriesAsync" ->
                                    begin((AppendEntriesRequestProto) argument);
                            case "installSnapshot" ->
                                    InstallSnapshotReplyProto.getDefaultInstance();
                            case "requestVote" -> RequestVoteReplyProto.getDefaultInstance();
                            case "getDivision" -> division();
                            default -> throw new IOException(method);
                        });
    }

    /// A member of each group, in term 5.
    private RaftServer.Division division() {
        DivisionInfo info =
                proxy(
                        DivisionInfo.class,
                        (method, argument) ->
                                switch (method) {
                                    case "getLifeCycleState" -> LifeCycle.State.RUNNING;
                                    case "getCurrentTerm" -> 5L;
                                    case "isFollower" -> following;
                                    case "isListener" -> false;
                                    default -> throw new IOException(method);
                                });
        RaftLog log = proxy(RaftLog.class, (method, argument) -> flushed);
        return proxy(
                RaftServer.Division.class,
                (method, argument) -> method.equals("getRaftLog") ? log : info);
    }

    private CompletableFuture<AppendEntriesReplyProto> begin(AppendEntriesRequestProto request)
            throws IOException {
        polling = Thread.currentThread();
        begun.add(request.getServerRequest().getCallId());
        if (ballot != null) {
            var _ = turns.requestVote(ballot);
        }
        if (refusing) {
            throw new IOException("refused");
        }
        CompletableFuture<AppendEntriesReplyProto> answer = new CompletableFuture<>();
        answers.add(answer);
        return answer;
    }

    private interface Answering {
        Object answer(String method, Object argument) throws IOException;
    }

    private static <T> T proxy(Class<T> type, Answering answering) {
        return type.cast(
                Proxy.newProxyInstance(
                        type.getClassLoader(),
                        new Class<?>[] {type},
                        (proxy, method, arguments) ->
                                answering.answer(
                                        method.getName(), arguments == null ? "" : arguments[0])));
    }

    private AppendEntriesRequestProto request(long callId, RaftGroupId of, int entries) {
        AppendEntriesRequestProto.Builder request =
                AppendEntriesRequestProto.newBuilder()
                        .setLeaderTerm(5)
                        .setServerRequest(
                                RaftRpcRequestProto.newBuilder()
                                        .setCallId(callId)
                                        .setRaftGroupId(
                                                RaftGroupIdProto.newBuilder()
                                                        .setId(of.toByteString())));
        for (int i = 0; i < entries; i++) {
            request.addEntries(LogEntryProto.newBuilder().setIndex(i));
        }
        return request.build();
    }

    private RequestVoteRequestProto ballot(boolean tried) {
        return RequestVoteRequestProto.newBuilder()
                .setPreVote(tried)
                .setServerRequest(request(0, group, 0).getServerRequest())
                .build();
    }

    private CompletableFuture<AppendEntriesReplyProto> send(long callId) throws IOException {
        return turns.appendEntriesAsync(request(callId, group, 1));
    }

    private void answer(int which) {
        answers.get(which)
                .complete(
                        AppendEntriesReplyProto.newBuilder()
                                .setMatchIndex(begun.get(which))
                                .build());
    }

    @ParameterizedTest
    @EnumSource(names = {"SUCCESS", "NOT_LEADER"})
    void whatIsAppendedWhileThisNodeVotesIsConfirmedIfItStillFollows(AppendResult following)
            throws Exception {
        ballot = ballot(false);
        CompletableFuture<AppendEntriesReplyProto> overlapping = send(1);
        ballot = null;
        answer(0);
        promptly().until(() -> answers.size() == 2);
        assertThat(overlapping).isNotDone();
        assertThat(stored).isEmpty();

        answers.get(1)
                .complete(
                        AppendEntriesReplyProto.newBuilder()
                                .setResult(following)
                                .setIsHearbeat(true)
                                .build());

        AppendEntriesReplyProto reply = overlapping.get(30, TimeUnit.SECONDS);
        assertThat(reply.getResult()).isEqualTo(following);
        assertThat(reply.getIsHearbeat()).isFalse();
        assertThat(reply.getMatchIndex()).isEqualTo(following == AppendResult.SUCCESS ? 1 : 0);
        assertThat(stored)
                .as("what an announcement may commit")
                .isEqualTo(
                        following == AppendResult.SUCCESS
                                ? List.of(new LogPosition(5, 1))
                                : List.of());
    }

    @Test
    void aVoteThatIsOnlyTriedHoldsUpNothing() throws Exception {
        ballot = ballot(true);
        CompletableFuture<AppendEntriesReplyProto> overlapping = send(1);

        answer(0);

        assertThat(overlapping.get(30, TimeUnit.SECONDS).getMatchIndex()).isEqualTo(1);
        assertThat(begun).containsExactly(1L);
    }

    private long confirmedByHeartbeat(long previous) throws Exception {
        AppendEntriesRequestProto heartbeat =
                request(0, group, 0).toBuilder()
                        .setPreviousLog(TermIndexProto.newBuilder().setIndex(previous))
                        .build();
        CompletableFuture<AppendEntriesReplyProto> reply = turns.appendEntriesAsync(heartbeat);
        answers.getLast().complete(AppendEntriesReplyProto.getDefaultInstance());
        return reply.get(30, TimeUnit.SECONDS).getMatchIndex();
    }

    @Test
    void aHeartbeatIsToldWhatIsOnDisk() throws Exception {
        flushed = 7;

        assertThat(confirmedByHeartbeat(7)).isEqualTo(7);
        assertThat(confirmedByHeartbeat(8)).isZero();

        int appended = answers.size();
        send(1);
        assertThat(confirmedByHeartbeat(7)).isZero();
        answer(appended);
        assertThat(confirmedByHeartbeat(7)).isEqualTo(7);
    }

    @Test
    void theNextBeginsWhenTheOneBeforeItIsAnswered() throws Exception {
        List<CompletableFuture<AppendEntriesReplyProto>> replies = new ArrayList<>();
        for (long call = 0; call < 3; call++) {
            replies.add(send(call));
        }
        assertThat(begun).containsExactly(0L);

        for (int i = 0; i < 3; i++) {
            int turn = i;
            promptly().until(() -> begun.size() == turn + 1 && answers.size() == turn + 1);
            assertThat(replies.get(turn)).isNotDone();
            answer(turn);
            assertThat(replies.get(turn).get(30, TimeUnit.SECONDS).getMatchIndex()).isEqualTo(turn);
        }
        assertThat(begun).containsExactly(0L, 1L, 2L);

        send(3);
        assertThat(begun).endsWith(3L);
    }

    @Test
    void itIsToldWhenALogHasGrown() throws Exception {
        send(0);
        turns.appendEntriesAsync(request(1, group, 0));
        answer(1);
        assertThat(stored).isEmpty();

        answer(0);

        assertThat(stored).containsExactly(new LogPosition(5, 0));
    }

    @Test
    void heartbeatsAndOtherGroupsDoNotWait() throws Exception {
        send(0);

        turns.appendEntriesAsync(request(1, group, 0));
        turns.appendEntriesAsync(request(2, RaftGroupId.valueOf(new UUID(2, 2)), 1));

        promptly().untilAsserted(() -> assertThat(begun).containsExactly(0L, 1L, 2L));
    }

    @Test
    void whatChangesTheRoleOrTheTermIsLookedAtElsewhere() throws Exception {
        AppendEntriesRequestProto heartbeat = request(0, group, 0);
        turns.appendEntriesAsync(heartbeat);
        assertThat(polling).isSameAs(Thread.currentThread());

        AppendEntriesRequestProto later = heartbeat.toBuilder().setLeaderTerm(6).build();
        CompletableFuture<AppendEntriesReplyProto> newTerm = turns.appendEntriesAsync(later);
        promptly().until(() -> answers.size() == 2);
        assertThat(polling).isNotSameAs(Thread.currentThread());
        answer(1);
        assertThat(newTerm.get(30, TimeUnit.SECONDS).getMatchIndex()).isZero();

        following = false;
        polling = Thread.currentThread();
        CompletableFuture<AppendEntriesReplyProto> newLeader = send(3);
        promptly().until(() -> answers.size() == 3);
        assertThat(polling).isNotSameAs(Thread.currentThread());
        answer(2);
        assertThat(newLeader.get(30, TimeUnit.SECONDS).getMatchIndex()).isEqualTo(3);
    }

    @Test
    void oneTooManyFailsAndTheOthersKeepTheirTurns() throws Exception {
        List<CompletableFuture<AppendEntriesReplyProto>> replies = new ArrayList<>();
        for (long call = 0; call <= SerializedAppends.WAITING_MAX; call++) {
            replies.add(send(call));
        }

        assertThatThrownBy(() -> send(99).get(30, TimeUnit.SECONDS))
                .hasRootCauseInstanceOf(IOException.class)
                .hasMessageContaining("32 append requests wait");

        for (int i = 0; i < replies.size(); i++) {
            int turn = i;
            promptly().until(() -> answers.size() == turn + 1);
            answer(turn);
            assertThat(replies.get(turn).get(30, TimeUnit.SECONDS).getMatchIndex()).isEqualTo(turn);
        }
    }

    @Test
    void aFailureEndsItsTurn() throws Exception {
        CompletableFuture<AppendEntriesReplyProto> broken = send(0);
        CompletableFuture<AppendEntriesReplyProto> next = send(1);
        IOException cause = new IOException("not yet");

        answers.getFirst().completeExceptionally(cause);
        promptly().until(() -> answers.size() == 2);
        answer(1);

        assertThatThrownBy(() -> broken.get(30, TimeUnit.SECONDS)).hasCause(cause);
        assertThat(next.get(30, TimeUnit.SECONDS).getMatchIndex()).isEqualTo(1);
    }

    @Test
    void aRefusedRequestEndsItsTurn() throws Exception {
        CompletableFuture<AppendEntriesReplyProto> first = send(0);
        CompletableFuture<AppendEntriesReplyProto> second = send(1);
        refusing = true;
        answer(0);

        assertThat(first.get(30, TimeUnit.SECONDS).getMatchIndex()).isZero();
        assertThatThrownBy(() -> second.get(30, TimeUnit.SECONDS)).hasRootCauseMessage("refused");
        assertThatThrownBy(() -> send(2)).isInstanceOf(IOException.class).hasMessage("refused");
        refusing = false;
        send(3);
        assertThat(begun).containsExactly(0L, 1L, 2L, 3L);
    }

    @Test
    void everythingElseIsTheServers() {
        assertThatThrownBy(turns::getGroups)
                .isInstanceOf(IOException.class)
                .hasMessage("getGroups");
    }

    @Test
    void aSnapshotWaitsForTheFormerOne() throws Exception {
        InstallSnapshotRequestProto part =
                InstallSnapshotRequestProto.newBuilder()
                        .setServerRequest(request(1, group, 0).getServerRequest())
                        .build();
        installing = true;
        CompletableFuture<InstallSnapshotReplyProto> answer = new CompletableFuture<>();
        Thread sender =
                Thread.ofVirtual()
                        .start(() -> {
                            try {
                                answer.complete(turns.installSnapshot(part));
                            } catch (IOException e) {
                                answer.completeExceptionally(e);
                            }
                        });
        promptly().until(() -> sender.getState() == Thread.State.TIMED_WAITING);
        assertThat(answer).isNotDone();

        installing = false;

        assertThat(answer.get(30, TimeUnit.SECONDS))
                .isEqualTo(InstallSnapshotReplyProto.getDefaultInstance());

        installing = true;
        assertThatThrownBy(() -> turns.installSnapshot(part))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("is still being installed after PT5S");
    }
}
