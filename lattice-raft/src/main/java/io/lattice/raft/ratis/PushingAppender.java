package io.lattice.raft.ratis;

import io.grpc.Status;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.metrics.Count;
import io.lattice.statemachine.raft.FollowerHold;
import io.lattice.statemachine.raft.LatticeStateMachine;
import io.lattice.statemachine.raft.SnapshotWire;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import org.apache.ratis.grpc.metrics.GrpcServerMetrics;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.DirectCommit;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppenderBase;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.server.raftlog.segmented.LogReader;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sends the leader's entries, heartbeats, snapshots and commit notifications to one follower, for
/// one term. It replaces Ratis' `GrpcLogAppender`, which bounds requests but not bytes, and stops
/// sending heartbeats while entries or a snapshot wait for a slow link.
///
/// The data in flight stays below [#BYTES_IN_FLIGHT_MAX] plus one request. An unreachable follower
/// gets only heartbeats. A [FollowerHold] keeps the log entries and the checkpoint (a local
/// snapshot of the state) that the follower still needs from being deleted. A follower that repairs its
/// store gets entries and a snapshot at once, so that the group can count on it meanwhile.
///
/// [#run] has its own thread. A small entry for a follower that has been sent all earlier ones does
/// not wait for that thread: the thread that appended the entry sends it. Only the holder of
/// `sending` sends or moves the follower's next index. Responses arrive on event loops, which
/// record successes and leave the rest to the appender's thread.
///
/// The methods that other classes call are thread-safe and never block. The holder of `sending`
/// must never take the server's monitor, because a leader that steps down holds it while it waits
/// for the appender's thread.
final class PushingAppender extends LogAppenderBase implements DirectCommit.Announcer {
    private static final Logger LOG = LoggerFactory.getLogger(PushingAppender.class);

    /// A request ends with the entry that reaches this size.
    private static final int REQUEST_BYTES = 512 << 10;

    /// Well below the length of the queue before a follower's log, which blocks when it is full.
    private static final int REQUEST_ENTRIES_MAX = 1_024;

    private static final int BYTES_IN_FLIGHT_MAX = 2 << 20;
    private static final int REQUESTS_IN_FLIGHT_MAX = 24;

    /// A follower asks for a repair in its response to a heartbeat, so one is sent this often even while entries flow.
    private static final long HEARTBEAT_MS_MAX = 500;

    /// Larger entries are left to the appender's thread, because encoding them takes time.
    private static final int AT_ONCE_BYTES_MAX = 256 << 10;

    /// How long a follower that is catching up from a snapshot may be silent, for a restart for
    /// example, before its hold is released.
    private static final long HOLD_SILENCE_MS_MAX = TimeUnit.MINUTES.toMillis(5);

    private final String follower;
    private final CommitTeller teller;
    private final Runnable stored;
    private final BiConsumer<String, Throwable> fatal;
    private final GrpcServerMetrics metrics;
    private final FollowerChannels channels;
    private final AppendStream heartbeats;
    private final AppendStream entries;
    private final SnapshotTransfers snapshots;
    private final AtomicLong callId = new AtomicLong();

    /// Responses that the appender's thread has to handle; no more than there were requests.
    private final Queue<Rejection> rejections = new ConcurrentLinkedQueue<>();

    /// The last index that needs no commit notification: it was announced, or is in the response to a forwarded proposal.
    private final AtomicLong told = new AtomicLong(-1);

    /// Whether the follower gets no entries at present, so that a new entry needn't wake the
    /// thread.
    private volatile boolean blocked;

    /// Why heartbeats failed last.
    private volatile Status failure = Status.OK;

    /// The last entry of the snapshot that the follower got, which the log may not have any more.
    private volatile @Nullable TermIndex installed;

    private final ReentrantLock sending = new ReentrantLock();

    // Guarded by sending.
    private boolean catchingUpFromSnapshot;
    private boolean unreadable;

    /// Whether the follower has just asked for a snapshot with which to repair its store.
    private boolean repairAsked;

    /// Whether the next entries continue those that were sent last. If not, they get a [PreviousEntryChecksum].
    private boolean continuing;

    /// Requests with a smaller call id were sent before the next index was last corrected.
    private long firstCurrentCall;

    private record Rejection(long firstIndex, AppendEntriesReplyProto response) {}

    /// Called under the server's lock.
    ///
    /// @param insistent whether heartbeats to a dead follower never slow down
    /// @param stored is called whenever the follower may have stored more; must not block
    /// @param fatal ends the process if the log is damaged, so that another member serves the follower
    PushingAppender(
            RaftServer.Division server,
            LeaderState state,
            FollowerInfo info,
            CommitTeller teller,
            boolean insistent,
            Runnable stored,
            BiConsumer<String, Throwable> fatal) {
        super(server, state, info);
        this.follower = info.getId().toString();
        this.teller = teller;
        this.stored = stored;
        this.fatal = fatal;
        this.metrics = new GrpcServerMetrics(server.getMemberId().toString());
        this.channels =
                new FollowerChannels(((DurableVoteRpc) getServerRpc()).channels(), info.getId());
        this.heartbeats =
                new AppendStream(
                        channels::heartbeats,
                        metrics.getGrpcLogAppenderLatencyTimer(follower, true),
                        insistent,
                        this::onResponse,
                        this::wake);
        this.entries =
                new AppendStream(
                        channels::entries,
                        metrics.getGrpcLogAppenderLatencyTimer(follower, false),
                        /* insistent= */ false,
                        this::onResponse,
                        this::wake);
        this.snapshots = new SnapshotTransfers(this, server.getInfo().getCurrentTerm(), channels);
        metrics.addPendingRequestsCount(follower, entries::requestsInFlight);
    }

    @Override
    public void run() throws InterruptedException, IOException {
        try (FollowerHold hold = machine().newHold()) {
            while (isRunning()) {
                long waitNanos = takeTurn(hold);
                getLeaderState().checkHealth(getFollower());
                getEventAwaitForSignal().await(waitNanos, TimeUnit.NANOSECONDS);
            }
        } catch (IllegalStateException e) {
            // Ratis asserts that the term is still that of the leadership.
            if (isRunning()) {
                throw e;
            }
            LOG.debug("{}: the leadership has ended", this, e);
        } finally {
            sending.lock();
            try {
                snapshots.close();
                entries.close();
                heartbeats.close();
            } finally {
                sending.unlock();
            }
        }
    }

    private LatticeStateMachine machine() {
        return (LatticeStateMachine) getServer().getStateMachine();
    }

    /// Does all that is due, and returns the nanoseconds until something else is.
    private long takeTurn(FollowerHold hold) throws InterruptedException, IOException {
        sending.lock();
        try {
            handleFailures();
            handleRejections();
            handleInstalledSnapshot();
            // Taken first, so that the thread also wakes for a pause that ends in between.
            long pauseNanos = entries.pauseNanos();
            replicate(hold);
            sendHeartbeatIfDue();
            return waitNanos(pauseNanos);
        } finally {
            sending.unlock();
        }
    }

    private long waitNanos(long earlierPauseNanos) {
        long heartbeat =
                Math.max(
                        TimeUnit.MILLISECONDS.toNanos(getHeartbeatWaitTimeMs()),
                        heartbeats.pauseNanos());
        long pause = Math.max(earlierPauseNanos, entries.pauseNanos());
        return pause > 0 ? Math.min(pause, heartbeat) : heartbeat;
    }

    private void wake() {
        getEventAwaitForSignal().signal();
    }

    /// Sends a new entry, or wakes the appender's thread if that can send something. Ratis calls
    /// this for each appended entry.
    @Override
    public void notifyLogAppender() {
        if (canSend() && !sendAtOnce()) {
            wake();
        }
    }

    private boolean canSend() {
        return !blocked && hasRoom() && hasAppendEntries();
    }

    /// Sends the log's last entry on the calling thread, if it is small and the follower needs
    /// nothing else. Returns whether it did.
    private boolean sendAtOnce() {
        if (sending.isHeldByCurrentThread() || !sending.tryLock()) {
            return false;
        }
        try {
            long next = getFollower().getNextIndex();
            if (!canSend() || !entries.isOpen() || next != getRaftLog().getNextIndex() - 1) {
                return false;
            }
            LogEntryProto entry = LogReader.cached(getRaftLog(), next);
            TermIndex previous = getPrevious(next);
            return continuing
                    && entry != null
                    && previous != null
                    && entry.hasStateMachineLogEntry()
                    && entry.getSerializedSize() <= AT_ONCE_BYTES_MAX
                    && send(entries, List.of(entry), previous);
        } catch (IOException | IllegalStateException e) {
            LOG.debug("{}: the leadership or the log has ended", this, e);
            return false;
        } finally {
            sending.unlock();
        }
    }

    @Override
    public void triggerHeartbeat() {
        super.triggerHeartbeat();
        wake();
    }

    /// Runs on an event loop.
    private void onResponse(long firstIndex, AppendEntriesReplyProto response) {
        FollowerInfo info = getFollower();
        info.updateLastRpcResponseTime();
        if (response.getResult() != AppendResult.SUCCESS) {
            rejections.add(new Rejection(firstIndex, response));
            wake();
            return;
        }
        metrics.onRequestSuccess(follower, response.getIsHearbeat());
        getLeaderState().onFollowerCommitIndex(info, response.getFollowerCommit());
        if (info.updateMatchIndex(response.getMatchIndex())) {
            DirectCommit.afterResponse(getServer(), getLeaderState(), info);
        }
        stored.run();
        if (blocked) {
            wake();
        } else {
            notifyLogAppender();
        }
    }

    private void handleFailures() throws IOException {
        AppendStream.Failure ofHeartbeats = heartbeats.poll();
        if (ofHeartbeats != null) {
            failure = ofHeartbeats.status();
            Count.FAILED_HEARTBEATS.increment();
            noteFailure(ofHeartbeats.status(), true);
            triggerHeartbeat();
        }
        AppendStream.Failure ofEntries = entries.poll();
        if (ofEntries != null) {
            noteFailure(ofEntries.status(), false);
            if (ofEntries.firstIndex() != AppendStream.NO_ENTRY) {
                continueAt(Math.min(ofEntries.firstIndex(), getFollower().getNextIndex()));
            }
        }
    }

    private void noteFailure(Status status, boolean heartbeat) throws IOException {
        LOG.debug("{}: a stream failed: {}", this, status);
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
            metrics.onRequestTimeout(follower, heartbeat);
        }
        metrics.onRequestRetry();
        channels.reconnect();
    }

    private void handleRejections() {
        for (Rejection next = rejections.poll(); next != null; next = rejections.poll()) {
            AppendEntriesReplyProto response = next.response();
            if (response.getResult() == AppendResult.NOT_LEADER) {
                metrics.onRequestNotLeader(follower);
                machine().beforeLogWrite();
                // LogAppender.onFollowerTerm would take the server's monitor.
                getLeaderState().onFollowerTerm(getFollower(), response.getTerm());
                continue;
            }
            if (SnapshotWire.asksForRepair(response)) {
                repairAsked = !snapshots.isRunning();
                continue;
            }
            metrics.onRequestInconsistency(follower);
            if (response.getServerReply().getCallId() >= firstCurrentCall
                    && !snapshots.holdsEntries()) {
                goBack(next);
            }
        }
    }

    /// Moves the next index back after a rejection. A follower that lost power before an fsync may
    /// lack entries that it has acknowledged, so its match index is not a lower bound. Up to the
    /// follower's commit index, its log equals the leader's.
    private void goBack(Rejection rejection) {
        AppendEntriesReplyProto response = rejection.response();
        long next = Math.max(response.getNextIndex(), response.getFollowerCommit() + 1);
        if (next == rejection.firstIndex()) {
            // The same request would be rejected again at once.
            entries.pause();
        }
        continueAt(next);
        if (!response.getIsHearbeat()
                && response.getFollowerCommit() > getFollower().getMatchIndex()) {
            // The follower has committed an announced entry, and its acknowledgement was lost.
            // Ratis refuses the repetition, but a heartbeat's response acknowledges the entry.
            triggerHeartbeat();
        }
    }

    private void continueAt(long index) {
        getFollower().setNextIndex(index);
        firstCurrentCall = callId.get();
        continuing = false;
    }

    private void handleInstalledSnapshot() throws InterruptedException {
        boolean heldEntries = snapshots.holdsEntries();
        TermIndex last = snapshots.poll();
        FollowerInfo info = getFollower();
        if (last == null || (!heldEntries && info.getNextIndex() > last.getIndex())) {
            return;
        }
        installed = last;
        info.updateMatchIndex(last.getIndex());
        info.setAttemptedToInstallSnapshot();
        continueAt(last.getIndex() + 1);
        metrics.onInstallSnapshot();
        getLeaderState().onFollowerCommitIndex(info, last.getIndex());
        getLeaderState().onFollowerSuccessAppendEntries(info);
        stored.run();
    }

    /// Sends the entries or the snapshot that the follower needs, if it can be reached.
    private void replicate(FollowerHold hold) throws IOException {
        if (snapshots.holdsEntries()) {
            return;
        }
        SnapshotInfo needed = shouldInstallSnapshot();
        if (repairAsked && needed == null && !machine().repair().isUnfitToLead()) {
            snapshots.begin(hold, machine().getLastAppliedTermIndex(), true);
        }
        repairAsked = false;
        if (!snapshots.isRunning()) {
            adjust(hold, needed != null);
        }
        blocked = needed != null || heartbeats.isFailing() || entries.pauseNanos() > 0;
        if (!blocked) {
            sendEntries();
            catchingUpFromSnapshot &= hasAppendEntries();
        } else if (needed != null
                && !snapshots.isRunning()
                && !heartbeats.isFailing()
                && !isSilent()) {
            catchingUpFromSnapshot = true;
            snapshots.begin(hold, needed.getTermIndex(), false);
        }
    }

    /// Keeps the entries that the follower needs, unless it has been silent for too long.
    private void adjust(FollowerHold hold, boolean needsSnapshot) {
        if (catchingUpFromSnapshot ? silenceMs() > HOLD_SILENCE_MS_MAX : isSilent()) {
            hold.release();
        } else if (!needsSnapshot) {
            long inFlight = entries.firstIndexInFlight();
            long first =
                    inFlight == AppendStream.NO_ENTRY ? getFollower().getNextIndex() : inFlight;
            // A request names the term of the entry before its first one.
            hold.keepLogFrom(first - 1);
        }
    }

    private boolean hasRoom() {
        return entries.bytesInFlight() < BYTES_IN_FLIGHT_MAX
                && entries.requestsInFlight() < REQUESTS_IN_FLIGHT_MAX;
    }

    /// Returns when the window is full or a heartbeat is due, or when the log lacks the next entry:
    /// it may be purged at any moment, and the next round then sends a snapshot.
    private void sendEntries() throws IOException {
        while (hasRoom() && hasAppendEntries()) {
            long next = getFollower().getNextIndex();
            TermIndex previous = getPrevious(next);
            List<LogEntryProto> batch = previous == null && next > 0 ? List.of() : read(next);
            if (batch.isEmpty() || !send(entries, batch, previous)) {
                return;
            }
            if (getHeartbeatWaitTimeMs() <= 0) {
                wake();
                return;
            }
        }
    }

    private List<LogEntryProto> read(long first) {
        try {
            List<LogEntryProto> batch =
                    LogReader.read(getRaftLog(), first, REQUEST_ENTRIES_MAX, REQUEST_BYTES);
            unreadable = false;
            for (int i = 0; i < batch.size(); i++) {
                if (isWithheld(batch.get(i))) {
                    return batch.subList(0, i);
                }
            }
            return batch;
        } catch (IOException e) {
            // A file is truncated only after its node has stopped leading.
            if (!(e instanceof FileNotFoundException) && isRunning()) {
                fatal.accept("cannot read Raft log entries that a follower needs", e);
            } else if (!unreadable && first >= getRaftLog().getStartIndex()) {
                LOG.error(
                        "cannot read entry {} from the Raft log to send it to {}. The leader tries again by itself. If that member does not catch up, check the disk of this node's log directory.",
                        first,
                        follower,
                        e);
            }
            unreadable = true;
            entries.pause();
            return List.of();
        }
    }

    /// A configuration in which the follower has no vote is sent only when it is committed.
    /// Otherwise a demoted voter could hold the longest log, unable to stand for election and
    /// refusing every other candidate. Ratis notifies this appender of the commit.
    private boolean isWithheld(LogEntryProto entry) {
        return entry.hasConfigurationEntry()
                && entry.getIndex() > getRaftLog().getLastCommittedIndex()
                && LogProtoUtils.toRaftConfiguration(entry).getPeer(getFollowerId()) == null;
    }

    private void sendHeartbeatIfDue() throws IOException {

        boolean due = getHeartbeatWaitTimeMs() <= 0 || isHeartbeatOld();
        if (!due || heartbeats.pauseNanos() > 0) {
            return;
        }

        resetHeartbeatTrigger();
        // The follower can't have the previous entry yet if that is on its way.
        boolean inFlight = entries.requestsInFlight() > 0 || snapshots.holdsEntries();
        send(heartbeats, List.of(), inFlight ? null : getPrevious(getFollower().getNextIndex()));
    }

    private boolean isHeartbeatOld() {
        return heartbeats.requestsInFlight() == 0
                && getFollower().getLastHeartbeatSendTime().elapsedTimeMs() >= HEARTBEAT_MS_MAX;
    }

    /// Returns false if this node has stopped leading: it may have read entries of another leader.
    private boolean send(
            AppendStream stream, List<LogEntryProto> batch, @Nullable TermIndex previous)
            throws IOException {
        FollowerInfo info = getFollower();
        AppendEntriesRequestProto request =
                getLeaderState()
                        .newAppendEntriesRequestProto(
                                info, batch, previous, callId.getAndIncrement());
        if (!continuing && !batch.isEmpty()) {
            request = PreviousEntryChecksum.add(request, getRaftLog());
        }
        if (!isRunning()) {
            return false;
        }
        if (!batch.isEmpty()) {
            continuing = true;
            info.increaseNextIndex(batch.getLast().getIndex() + 1);
        }
        metrics.onRequestCreate(batch.isEmpty());
        stream.send(VerifiedCommit.of(request));
        info.updateLastRpcSendTime(batch.isEmpty());
        return true;
    }

    /// Returns whether the follower needs a snapshot. That includes a follower with an empty log,
    /// which gets the state sooner from a checkpoint than from the whole log.
    @Override
    public boolean shouldInstallSnapshot(boolean hasSnapshot) {
        return super.shouldInstallSnapshot(hasSnapshot) || getFollower().getNextIndex() == 0;
    }

    /// Returns the term and index of the entry before `nextIndex`. Unlike Ratis, which knows only
    /// the last entry of the latest checkpoint, it also knows that of the snapshot that the
    /// follower got.
    @Override
    public @Nullable TermIndex getPrevious(long nextIndex) {
        TermIndex last = installed;
        return last != null && last.getIndex() == nextIndex - 1
                ? last
                : super.getPrevious(nextIndex);
    }

    /// Returns the milliseconds since the follower last responded.
    long silenceMs() {
        return getFollower().getLastRpcResponseTime().elapsedTimeMs();
    }

    /// Returns whether the follower has been silent for the maximum election timeout.
    private boolean isSilent() {
        return silenceMs() >= getServer().properties().maxRpcTimeoutMs();
    }

    boolean isResponding() {
        return isRunning() && !isSilent();
    }

    /// Returns why the follower is silent, as far as that is known.
    String trouble() {
        return heartbeats.isFailing() ? PeerAvailability.describe(failure) : "no response";
    }

    /// Returns an upper bound of the bytes that were sent and have no response yet.
    long bytesInFlight() {
        if (!isRunning()) {
            return 0;
        }
        return entries.bytesInFlight()
                + (isSendingSnapshot() ? SnapshotSender.BYTES_IN_FLIGHT_MAX : 0);
    }

    /// Returns how long the entries in flight take on a very slow link.
    long transferNanos() {
        return entries.transferNanos();
    }

    boolean isSendingSnapshot() {
        return snapshots.isRunning();
    }

    /// Returns whether the follower has `index` on disk. If so, the caller must notify the follower
    /// of the commit, in the response to its forwarded proposal.
    boolean leaveToAnswer(long index) {
        if (getFollower().getMatchIndex() < index) {
            return false;
        }
        told.accumulateAndGet(index, Math::max);
        return true;
    }

    /// Sends the follower a commit notification, unless it has been notified already or is silent.
    void tellCommitted(LogPosition committed) {
        if (committed.index() > told.get() && !isSilent()) {
            teller.tell(follower, committed);
        }
    }

    @Override
    public void announce(TermIndex entry) {
        if (!isSilent()
                && teller.announce(follower, new LogPosition(entry.getTerm(), entry.getIndex()))) {
            told.accumulateAndGet(entry.getIndex(), Math::max);
        }
    }

    @Override
    public long getCallId() {
        return callId.get();
    }

    @Override
    public Comparator<Long> getCallIdComparator() {
        return Comparator.naturalOrder();
    }

    @Override
    public CompletableFuture<LifeCycle.State> stopAsync() {
        metrics.unregister();
        return super.stopAsync();
    }
}
