package io.lattice.raft.ratis;

import io.lattice.raft.ratis.AppendBatch.Waiting;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.raft.LatticeStateMachine;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.SnapshotInstallation;
import org.apache.ratis.util.ProtoUtils;
import org.apache.ratis.util.function.CheckedSupplier;
import org.jspecify.annotations.Nullable;

/// Serializes incoming AppendEntries requests, so that the Ratis server handles one request with
/// entries at a time in each group. The next request starts when the previous one has its response.
///
/// Ratis validates a request under its lock, but appends the entries afterwards, outside the lock.
/// Overlapping requests, from a leader that retries or from two leaders, race there. A follower may
/// then acknowledge entries that it does not have:
///
/// - An entry in the log's cache counts as stored before it is fsynced, so a retried request is
///   acknowledged immediately.
/// - Entries from a former leader may be appended after those of the current leader, and truncate
///   them.
/// - Ratis' composing of appends treats a request as a duplicate if it starts at the same index as
///   one that is being appended, regardless of its last index and its terms. It then acknowledges
///   the request up to its own last index (`ServerImplUtils.NavigableIndices`, Ratis 3.3.0). That
///   feature is turned off.
///
/// Snapshot chunks wait until the previous snapshot is installed. The last chunk takes a turn like an
/// append, because it changes the log.
///
/// A request that changes this node's role or term is handled on its own thread. Inside Ratis it
/// waits for an fsync and for the end of any election that this node is running, and that election
/// may need responses that arrive on the thread that delivered the request.
///
/// [Confirmations] performs the appends and decides what is acknowledged.
///
/// Heartbeats bypass the queue. The requests that have queued up are stored together
/// ([AppendBatch]), so a follower with a slow disk keeps up.
/// If the queue is full, a request fails and the leader retries it.
final class SerializedAppends {
    /// The maximum length of a group's queue. It exceeds a leader's requests in flight, so only
    /// retries can fill it.
    static final int WAITING_MAX = 32;

    /// The size at which a group's queue accepts no more requests. A leader of an earlier version
    /// has up to 64 MiB in flight.
    static final long WAITING_BYTES_MAX = 16 << 20;

    private static final Duration SNAPSHOT_PATIENCE = Duration.ofSeconds(5);
    private static final long SNAPSHOT_LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private final RaftServer server;
    private final ElectionGuard elections;
    private final Predicate<RaftGroupId> installing;
    private final Responder responder;
    private final Duration forgottenAfter;
    private final BiConsumer<RaftGroupId, LogPosition> stored;
    private final Consumer<RaftGroupId> beforeVote;
    private final Consumer<RaftGroupId> syncVote;
    private final Confirmations confirmations;
    private final DivergenceCheck divergence;

    /// One entry for each group that this process has opened.
    private final Map<RaftGroupId, Term> terms = new ConcurrentHashMap<>();

    /// The queue of each group that is appending.
    private final Map<RaftGroupId, Turns> busy = new HashMap<>();

    /// Has the last word on the response to a heartbeat. Must not block.
    @FunctionalInterface
    interface Responder {
        AppendEntriesReplyProto respond(
                AppendEntriesRequestProto request, AppendEntriesReplyProto response);
    }

    /// Keeps event loops from waiting for the fsync of a group's term.
    private static final class Term {
        /// Requests that may fsync a term under Ratis' lock share the read lock. An event loop enters
        /// Ratis only if it gets the write lock at once, so it keeps relaying clients while the disk hangs.
        private final ReadWriteLock changes = new ReentrantReadWriteLock();

        /// The latest term that is known to be on disk. A leader that steps down shows its new
        /// term while it still waits for the fsync, under Ratis' lock.
        private volatile long stored = -1;
    }

    /// The queue of one group's waiting requests. It exists from the arrival of a request at an
    /// idle group until the group is idle again.
    private static final class Turns {
        private final Queue<Waiting> waiting = new ArrayDeque<>();
        private long sinceNanos = System.nanoTime();

        boolean isFull() {
            return waiting.size() == WAITING_MAX
                    || waiting.stream().mapToLong(turn -> turn.request().getSerializedSize()).sum()
                            >= WAITING_BYTES_MAX;
        }
    }

    private SerializedAppends(
            RaftServer server,
            ElectionGuard elections,
            Predicate<RaftGroupId> installing,
            Responder responder,
            Duration forgottenAfter,
            BiConsumer<RaftGroupId, LogPosition> stored,
            Consumer<RaftGroupId> beforeVote,
            Consumer<RaftGroupId> syncVote,
            DivergenceCheck divergence) {
        this.stored = stored;
        this.beforeVote = beforeVote;
        this.syncVote = syncVote;
        this.elections = elections;
        this.server = server;
        this.confirmations = new Confirmations(server, this::isAppending, divergence);
        this.divergence = divergence;
        this.installing = installing;
        this.responder = responder;
        this.forgottenAfter = forgottenAfter;
    }

    /// Wraps a server in the proxy that the network layer is to call.
    ///
    /// @param elections rejects votes that this node must not grant
    /// @param installing whether a group has fully received a snapshot that is not installed yet
    /// @param forgottenAfter the timeout after which an append counts as dropped. Ratis drops
    ///     pending appends when it installs a snapshot or closes a group, and never responds to
    ///     them
    /// @param stored receives the leader's term and the last index of each append that this node acknowledges; must not block
    /// @param beforeVote is called before a request that may store a term or a vote
    /// @param syncVote makes a group's term and vote durable, so that no event loop has to
    static RaftServer before(
            RaftServer server,
            ElectionGuard elections,
            Predicate<RaftGroupId> installing,
            Responder responder,
            Duration forgottenAfter,
            BiConsumer<RaftGroupId, LogPosition> stored,
            Consumer<RaftGroupId> beforeVote,
            Consumer<RaftGroupId> syncVote,
            DivergenceCheck divergence) {
        SerializedAppends turns =
                new SerializedAppends(
                        server,
                        elections,
                        installing,
                        responder,
                        forgottenAfter,
                        stored,
                        beforeVote,
                        syncVote,
                        divergence);
        return (RaftServer)
                Proxy.newProxyInstance(
                        RaftServer.class.getClassLoader(),
                        new Class<?>[] {RaftServer.class},
                        (proxy, method, arguments) ->
                                switch (method.getName()) {
                                    case "appendEntriesAsync" ->
                                            turns.append((AppendEntriesRequestProto) arguments[0]);
                                    case "requestVote" ->
                                            turns.vote((RequestVoteRequestProto) arguments[0]);
                                    case "installSnapshot" ->
                                            turns.install(
                                                    (InstallSnapshotRequestProto) arguments[0]);
                                    default -> invoke(server, method, arguments);
                                });
    }

    private static @Nullable Object invoke(
            RaftServer server, Method method, @Nullable Object[] arguments) throws Throwable {
        try {
            return method.invoke(server, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    /// Waits on the caller's thread, on which the chunk is also written.
    private InstallSnapshotReplyProto install(InstallSnapshotRequestProto request)
            throws IOException {
        RaftGroupId group = ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId());
        await(
                () -> !installing.test(group),
                "the previous snapshot of " + group + " is still being installed");
        if (!request.hasSnapshotChunk()) {
            return server.installSnapshot(request);
        }
        if (divergence.isFoundIn(group, request)) {
            throw new IOException("the follower has committed entries that the snapshot lacks");
        }
        var machine = (LatticeStateMachine) server.getDivision(group).getStateMachine();
        InstallSnapshotReplyProto reply =
                machine.repair()
                        .receive(
                                request,
                                checked ->
                                        checked.getSnapshotChunk().getDone()
                                                ? complete(group, checked)
                                                : server.installSnapshot(checked));
        SnapshotChunkProto chunk = request.getSnapshotChunk();
        if (chunk.getDone() && reply.getResult() == InstallSnapshotResult.SUCCESS) {
            machine.history().adopt(request, chunk.getTermIndex().getIndex());
        }
        return reply;
    }

    private InstallSnapshotReplyProto complete(
            RaftGroupId group, InstallSnapshotRequestProto request) throws IOException {
        RaftServer.Division division = server.getDivision(group);
        Path logFolder = division.getRaftStorage().getStorageDir().getCurrentDir().toPath();
        Turns turns = new Turns();
        await(() -> begin(group, turns), "the appends to " + group + " have not ended");
        try {
            return SnapshotInstallation.complete(
                    division, request, () -> FileTrees.sync(logFolder));
        } finally {
            next(group, turns);
        }
    }

    /// Takes the turn of an idle group, and returns whether it was idle.
    private boolean begin(RaftGroupId group, Turns begun) {
        synchronized (busy) {
            if (current(group) != null) {
                return false;
            }
            busy.put(group, begun);
            return true;
        }
    }

    /// Returns a group's queue, or null if the group is idle. The caller holds the lock, and replaces a forgotten queue.
    private @Nullable Turns current(RaftGroupId group) {
        Turns turns = busy.get(group);
        if (turns != null && isForgotten(turns)) {
            fail(turns);
            return null;
        }
        return turns;
    }

    private static void await(BooleanSupplier condition, String failure) throws IOException {
        long since = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - since > SNAPSHOT_PATIENCE.toNanos()) {
                throw new IOException(failure + " after " + SNAPSHOT_PATIENCE);
            }
            LockSupport.parkNanos(SNAPSHOT_LOOK_NANOS);
        }
    }

    private RequestVoteReplyProto vote(RequestVoteRequestProto request) throws IOException {
        RequestVoteReplyProto refusal = elections.refusal(request);
        RaftGroupId group = ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId());
        return refusal != null ? refusal : changingTerm(group, () -> confirmations.vote(request));
    }

    private CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request)
            throws IOException {
        CompletableFuture<AppendEntriesReplyProto> reply = appendInTurn(request);
        return request.getEntriesCount() == 0
                ? reply.thenApply(response -> responder.respond(request, response))
                : reply;
    }

    private CompletableFuture<AppendEntriesReplyProto> appendInTurn(
            AppendEntriesRequestProto request) throws IOException {
        RaftGroupId group = ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId());
        if (request.getEntriesCount() == 0) {
            return appendNow(group, request);
        }
        Turns begun;
        synchronized (busy) {
            Turns turns = current(group);
            if (turns != null) {
                if (turns.isFull()) {
                    return CompletableFuture.failedFuture(
                            new IOException(
                                    "%d append requests wait for the log of %s already"
                                            .formatted(turns.waiting.size(), group)));
                }
                Waiting turn = new Waiting(request, new CompletableFuture<>());
                turns.waiting.add(turn);
                return turn.reply();
            }
            begun = new Turns();
            busy.put(group, begun);
        }
        return start(group, begun, request);
    }

    private CompletableFuture<AppendEntriesReplyProto> appendNow(
            RaftGroupId group, AppendEntriesRequestProto request) throws IOException {
        // This throws for an unknown group, which therefore leaves no entry.
        DivisionInfo info = server.getDivision(group).getInfo();
        Term term = term(group);
        Lock quick = term.changes.writeLock();
        if (quick.tryLock()) {
            try {
                if (!changesRole(info, term.stored, request)) {
                    return confirmations.append(request);
                }
            } finally {
                quick.unlock();
            }
        }
        CompletableFuture<AppendEntriesReplyProto> reply = new CompletableFuture<>();
        Attempt append = () -> changingTerm(group, () -> confirmations.append(request));
        Thread.ofVirtual()
                .name("append-to-follow")
                .start(() -> answer(append, reply::complete, reply::completeExceptionally));
        return reply;
    }

    private Term term(RaftGroupId group) {
        return terms.computeIfAbsent(group, _ -> new Term());
    }

    /// Handles a request that may store a term or a vote.
    private <T> T changingTerm(RaftGroupId group, CheckedSupplier<T, IOException> request)
            throws IOException {
        long current = server.getDivision(group).getInfo().getCurrentTerm();
        Term term = term(group);
        Lock slow = term.changes.readLock();
        slow.lock();
        try {
            beforeVote.accept(group);
            T response = request.get();
            syncVote.accept(group);
            term.stored = current;
            return response;
        } finally {
            slow.unlock();
        }
    }

    /// Returns whether a request meets a change of this node's role or term. Returns false if the group is
    /// not running, so that the rejection happens on the caller's thread: Ratis reports a
    /// heartbeat's failure to the leader only if it is thrown.
    private static boolean changesRole(
            DivisionInfo info, long storedTerm, AppendEntriesRequestProto request) {
        return info.getLifeCycleState().isRunning()
                && (info.getCurrentTerm() < request.getLeaderTerm()
                        || info.getCurrentTerm() != storedTerm
                        || !info.isFollower());
    }

    private boolean isAppending(RaftGroupId group) {
        synchronized (busy) {
            return busy.containsKey(group);
        }
    }

    private boolean isForgotten(Turns turns) {
        return System.nanoTime() - turns.sinceNanos > forgottenAfter.toNanos();
    }

    /// Fails the queued requests on another thread, because their callbacks may reenter this class.
    private static void fail(Turns turns) {
        IOException forgotten =
                new IOException(
                        "an earlier append never completed, so the appends queued behind it were dropped (this can happen when a snapshot is installed or a group stops; the leader sends them again, and nothing needs doing)");
        List<Waiting> failed = List.copyOf(turns.waiting);
        Thread.ofVirtual()
                .name("append-in-turn")
                .start(() -> failed.forEach(turn -> turn.reply().completeExceptionally(forgotten)));
    }

    /// Starts a request. The returned future completes after the next request has been admitted.
    private CompletableFuture<AppendEntriesReplyProto> start(
            RaftGroupId group, Turns turns, AppendEntriesRequestProto request) throws IOException {
        CompletableFuture<AppendEntriesReplyProto> reply;
        try {
            reply = appendNow(group, request);
        } catch (IOException | RuntimeException | Error e) {
            next(group, turns);
            throw e;
        }
        return reply.whenComplete((done, failure) -> {
            next(group, turns);
            if (failure == null && done.getResult() == AppendResult.SUCCESS) {
                stored.accept(
                        group, new LogPosition(request.getLeaderTerm(), done.getMatchIndex()));
            }
        });
    }

    private void next(RaftGroupId group, Turns turns) {
        AppendBatch batch;
        synchronized (busy) {
            if (busy.get(group) != turns) {
                // The request had timed out, but got its response after all.
                return;
            }
            if (turns.waiting.isEmpty()) {
                busy.remove(group);
                return;
            }
            batch = new AppendBatch(turns.waiting);
            turns.sinceNanos = System.nanoTime();
        }
        // Not here: this may be a thread of Ratis' log, and appending may wait for that.
        Thread.ofVirtual().name("append-in-turn").start(() -> take(group, turns, batch));
    }

    private void take(RaftGroupId group, Turns turns, AppendBatch batch) {
        answer(() -> start(group, turns, batch.request()), batch::respond, batch::fail);
    }

    private interface Attempt {
        CompletableFuture<AppendEntriesReplyProto> begin() throws IOException;
    }

    private static void answer(
            Attempt attempt, Consumer<AppendEntriesReplyProto> respond, Consumer<Throwable> fail) {
        try {
            var _ =
                    attempt.begin()
                            .whenComplete((done, failure) -> {
                                if (failure == null) {
                                    respond.accept(done);
                                } else {
                                    fail.accept(failure);
                                }
                            });
        } catch (IOException | RuntimeException | Error e) {
            fail.accept(e);
        }
    }
}
