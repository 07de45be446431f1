package io.lattice.statemachine.raft;

import io.lattice.statemachine.raft.CheckpointStorage.Checkpoint;
import io.lattice.statemachine.raft.RepairStatus.State;
import io.lattice.statemachine.raft.SnapshotWire.Listing;
import io.lattice.statemachine.storage.DiskRoom;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Replaces the damaged store of one member with the leader's data. The member asks for a snapshot in
/// its response to a heartbeat, and receives it like a member that lags. If its log has the snapshot's
/// last entry, Ratis finds the snapshot needless. The member then keeps its log, and builds the new
/// store itself ([StoreRebuild]). Its term, vote and entries are never touched.
///
/// Thread-safe. Only [#receive] and [#close] may block.
public final class StoreRepair {
    private static final Logger LOG = LoggerFactory.getLogger(StoreRepair.class);

    /// How long the member waits for the leader's next request before it asks again.
    private static final Duration ASK_PAUSE = Duration.ofSeconds(1);

    /// The pause after a failed attempt doubles up to this, because each one makes the leader read
    /// its whole checkpoint.
    private static final Duration RETRY_PAUSE_MAX = Duration.ofSeconds(16);

    /// How long a stalled member that cannot be repaired keeps running. It sends a few health reports
    /// in that time, from which the other members learn the reason.
    private static final Duration EXIT_DELAY = Duration.ofSeconds(1);

    private static final String WAITING = "It waits for the checkpoint of a healthy leader";
    private static final long MIB = 1 << 20;

    private final boolean enabled;
    private final StoreDamage damage;
    private final RepairRecord record;
    private final SnapshotReceiver receiver;
    private final Member member;
    private final ApplyListener listener;
    private final AtomicBoolean replaying = new AtomicBoolean();

    /// Held while a snapshot request is handled or a store is built.
    private final ReentrantLock working = new ReentrantLock();

    private volatile long askNanos = System.nanoTime();
    private volatile long retryNanos = System.nanoTime();
    private volatile String progress = WAITING;
    private volatile @Nullable String failure;

    // Guarded by working.
    private Duration retryPause = Duration.ZERO;
    private long totalBytes;
    private long completeFilesBytes;

    /// Whether the present damage has been logged. Used only by [#tick].
    private boolean logged;

    /// The repair's access to the state machine that owns it.
    interface Member {
        /// Returns whether the group has a voter other than this member.
        boolean hasOtherVoters();

        /// Returns whether a complete replacement of the store is still being installed.
        boolean isInstalling();

        RaftLog log() throws IOException;

        /// Reserves the disk space for another store of the present size.
        DiskRoom reserveForCopy() throws IOException;

        /// Builds a new store, and hands it to the apply thread. The member must be stalled.
        ///
        /// @param base a verified checkpoint, or null to replay the whole log
        void rebuild(@Nullable Checkpoint base) throws IOException;
    }

    StoreRepair(
            boolean enabled,
            StoreDamage damage,
            RepairRecord record,
            SnapshotReceiver receiver,
            Member member,
            ApplyListener listener) {
        this.enabled = enabled;
        this.damage = damage;
        this.record = record;
        this.receiver = receiver;
        this.member = member;
        this.listener = listener;
    }

    /// Returns the damage and the progress of its repair, or null if no damage is known.
    public @Nullable RepairStatus status() {
        StoreDamage.Found found = damage.found();
        if (found == null) {
            return null;
        }
        State state = state(found);
        return new RepairStatus(found.cause().file(), state, detail(state));
    }

    private String detail(State state) {
        return switch (state) {
            case REPAIRING -> progress;
            case FAILING -> "Its repair has failed, and will be tried again: " + failure;
            case OFF -> "It does not repair itself, because raft.self_repair is off";
            case ALONE -> "It cannot repair itself, because no other voter has its data";
            case REPEATED ->
                    "It does not repair itself again, because its last repair was less than a day earlier";
        };
    }

    private State state(StoreDamage.Found found) {
        if (!member.hasOtherVoters()) {
            return State.ALONE;
        }
        if (!enabled) {
            return State.OFF;
        }
        if (found.repeated()) {
            return State.REPEATED;
        }
        return failure == null ? State.REPAIRING : State.FAILING;
    }

    /// Returns the time of this member's latest repair, which may have been before a restart.
    public Optional<Instant> lastRepair() {
        return Optional.ofNullable(record.last());
    }

    /// Deletes the damaged file that the latest repair has kept, if any.
    public void deleteSample() throws IOException {
        record.deleteSample();
    }

    /// Returns whether this member has repaired its store within the last day.
    public boolean wasRepairedRecently() {
        return record.isRecentAt(Instant.now());
    }

    /// Returns whether the store is damaged, and another voter should lead for that reason.
    public boolean isUnfitToLead() {
        return damage.isFound() && member.hasOtherVoters();
    }

    /// Returns whether damage keeps this member from applying entries.
    public boolean isStalled() {
        return damage.isStalled();
    }

    /// Returns whether the store is damaged and is to be repaired.
    boolean isWanted() {
        StoreDamage.Found found = damage.found();
        return found != null && isRepairable(found);
    }

    private boolean isRepairable(StoreDamage.Found found) {
        return enabled && !found.repeated() && member.hasOtherVoters();
    }

    private boolean isDue() {
        return isWanted() && !member.isInstalling() && System.nanoTime() - retryNanos >= 0;
    }

    /// Logs what the member does about new damage, and ends the process if a stalled member will not
    /// be repaired. Its log would otherwise grow without a bound. Called periodically by one thread.
    public void tick(long nowNanos) {
        StoreDamage.Found found = damage.found();
        if (found == null) {
            logged = false;
            return;
        }
        if (!logged) {
            logged = true;
            LOG.warn(
                    "{} is damaged. {}. {}",
                    found.cause().file(),
                    detail(state(found)),
                    state(found) == State.REPEATED
                            ? "Replace the disk (docs/replace-a-disk.md)"
                            : "See LatticeStoreDamaged in docs/troubleshooting.md");
        }
        StoreDamage.Stall stall = damage.stall();
        if (stall != null
                && !isRepairable(found)
                && !member.isInstalling()
                && nowNanos - stall.sinceNanos() >= EXIT_DELAY.toNanos()) {
            listener.failed(stall.what() + ": " + found.cause().getMessage(), stall.cause());
        }
    }

    /// Returns the response to a leader's heartbeat, or to a request that begins with the log's first
    /// entry. The former may be turned into a request for a snapshot.
    public AppendEntriesReplyProto respond(
            AppendEntriesRequestProto request, AppendEntriesReplyProto response) {
        if (!isDue() || response.getResult() == AppendResult.NOT_LEADER) {
            return response;
        }
        if (request.getEntriesCount() > 0) {
            replayOwnLog();
            return response;
        }
        long now = System.nanoTime();
        if (response.getResult() != AppendResult.SUCCESS || now - askNanos < 0 || replaying.get()) {
            return response;
        }
        askNanos = now + ASK_PAUSE.toNanos();
        return SnapshotWire.askForRepair(response);
    }

    /// A leader of version 0.5.0 or earlier that has never made a checkpoint sends its whole log
    /// instead. This member has the same entries.
    private void replayOwnLog() {
        if (replaying.compareAndSet(false, true)) {
            Thread.ofPlatform().name("lattice-repair").daemon().start(this::rebuildFromLog);
        }
    }

    private void rebuildFromLog() {
        working.lock();
        try {
            if (isDue()) {
                StoreRebuild.requireContinued(member.log(), -1);
                try (DiskRoom _ = member.reserveForCopy()) {
                    rebuild(null);
                }
            }
        } catch (IOException | RuntimeException e) {
            noteFailure(e);
        } finally {
            working.unlock();
            replaying.set(false);
        }
    }

    /// Handles one request of a snapshot transfer, as [SnapshotReceiver#receive] does. While a repair
    /// is due, it also accepts a snapshot that the log has already passed.
    public InstallSnapshotReplyProto receive(
            InstallSnapshotRequestProto request, SnapshotReceiver.Installer ratis)
            throws IOException {
        working.lock();
        try {
            return isDue() ? receiveForRepair(request, ratis) : receiver.receive(request, ratis);
        } finally {
            working.unlock();
        }
    }

    private InstallSnapshotReplyProto receiveForRepair(
            InstallSnapshotRequestProto request, SnapshotReceiver.Installer ratis)
            throws IOException {
        try {
            InstallSnapshotReplyProto reply =
                    receiver.receive(request, checked -> install(checked, ratis));
            if (reply.getResult() == InstallSnapshotResult.SUCCESS) {
                noteProgress(request);
            }
            return reply;
        } catch (IOException | RuntimeException e) {
            noteFailure(e);
            if (member.log().getLastCommittedIndex()
                    < request.getSnapshotChunk().getTermIndex().getIndex()) {
                throw e;
            }
            // Ratis finds the snapshot needless. After an error, a leader of version 0.5.0 would
            // keep trying, and send no entries meanwhile.
            return receiver.receive(request, ratis);
        } finally {
            askNanos = System.nanoTime() + ASK_PAUSE.toNanos();
        }
    }

    private InstallSnapshotReplyProto install(
            InstallSnapshotRequestProto request, SnapshotReceiver.Installer ratis)
            throws IOException {
        InstallSnapshotReplyProto reply = ratis.installSnapshot(request);
        if (reply.getResult() != InstallSnapshotResult.ALREADY_INSTALLED) {
            return reply;
        }
        if (request.getSnapshotChunk().getDone()) {
            rebuild(receiver.received());
        }
        return reply.toBuilder().setResult(InstallSnapshotResult.SUCCESS).build();
    }

    private void noteProgress(InstallSnapshotRequestProto request) throws IOException {
        Listing chosen = Listing.of(request);
        if (chosen != null) {
            try {
                StoreRebuild.requireContinued(member.log(), chosen.checkpoint().getIndex());
            } catch (IOException e) {
                // The leader would resume with the same checkpoint.
                receiver.abandon();
                throw e;
            }
            totalBytes = chosen.bytes();
            completeFilesBytes = 0;
        }
        for (FileChunkProto chunk : request.getSnapshotChunk().getFileChunksList()) {
            long fetched = completeFilesBytes + chunk.getOffset() + chunk.getData().size();
            if (chunk.getDone()) {
                completeFilesBytes = fetched;
            }
            if (!request.getSnapshotChunk().getDone()) {
                failure = null;
                progress =
                        "It is repairing itself, and has fetched %d of %d MiB from the leader"
                                .formatted(fetched / MIB, Math.ceilDiv(totalBytes, MIB));
            }
        }
    }

    private void rebuild(@Nullable Checkpoint base) throws IOException {
        StoreDamage.Found found = damage.found();
        if (found != null) {
            failure = null;
            progress = "It is repairing itself, and is applying its log to the new store";
            damage.stop("the store can't be repaired", found.cause());
            member.rebuild(base);
        }
    }

    private void noteFailure(Exception cause) {
        Duration doubled = retryPause.isZero() ? ASK_PAUSE : retryPause.multipliedBy(2);
        retryPause = doubled.compareTo(RETRY_PAUSE_MAX) < 0 ? doubled : RETRY_PAUSE_MAX;
        retryNanos = System.nanoTime() + retryPause.toNanos();
        progress = WAITING;
        String reason = String.valueOf(cause.getMessage());
        if (failure == null) {
            LOG.warn(
                    "the automatic repair of a damaged store on this node has failed, and will be tried again within 20 s. `lattice status` names the store and shows the progress. Act only if the repair keeps failing: remove the cause, or replace this node's data (docs/replace-a-disk.md). The cause: {}",
                    reason);
        }
        failure = reason;
    }

    /// Forgets the progress and the last failure, because the store has been replaced. Called on the apply thread.
    void reset() {
        failure = null;
        progress = WAITING;
    }

    /// Waits up to a minute for a store that is being built, which ends early once the member closes.
    void close() {
        try {
            if (working.tryLock(1, TimeUnit.MINUTES)) {
                working.unlock();
            } else {
                LOG.warn(
                        "the node is stopping while it still receives a snapshot or repairs its store. No action is needed: it catches up after its next start.");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
