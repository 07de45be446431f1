package io.lattice.statemachine.raft;

import io.lattice.statemachine.metrics.Count;
import io.lattice.statemachine.raft.CheckpointStorage.Checkpoint;
import io.lattice.statemachine.raft.RepairStatus.State;
import io.lattice.statemachine.raft.SnapshotWire.Listing;
import io.lattice.statemachine.storage.NoRoomException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Replaces the damaged store of one member from the nearest good source. It tries the member's own checkpoints and log
/// first. If they do not suffice, the member asks for a snapshot in its response to a heartbeat, and receives it like a
/// member that lags. If its log has the snapshot's last entry, Ratis finds the snapshot needless. The member then keeps its
/// log, and builds the new store itself ([StoreRebuild]). Its term, vote and entries are never touched.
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
    private static final String FROM_OWN_FILES =
            "It is repairing itself, and tries its own checkpoints and log first";
    private static final long MIB = 1 << 20;

    private final boolean enabled;
    private final StoreDamage damage;
    private final RepairRecord record;
    private final SnapshotReceiver receiver;
    private final StoreRebuild rebuild;
    private final Member member;
    private final ApplyListener listener;
    private final AtomicBoolean replaying = new AtomicBoolean();

    /// Held while a snapshot request is handled or a store is built.
    private final ReentrantLock working = new ReentrantLock();

    private volatile long askNanos = System.nanoTime();
    private volatile long retryNanos = System.nanoTime();
    private volatile String progress = WAITING;
    private volatile @Nullable String failure;

    /// The damage that the member's own files cannot repair.
    private volatile StoreDamage.@Nullable Found beyondOwnFiles;

    // Guarded by working.
    private Duration retryPause = Duration.ZERO;
    private long totalBytes;
    private long completeFilesBytes;

    /// The state in which the present damage was logged. Used only by [#tick].
    private @Nullable State logged;

    /// The repair's access to the state machine that owns it.
    interface Member {
        /// Returns whether the group has a voter other than this member.
        boolean hasOtherVoters();

        /// Returns whether a complete replacement of the store is still being installed.
        boolean isInstalling();

        /// Returns whether a store is open.
        boolean hasStore();

        /// Returns whether the member is closing, which abandons the work.
        boolean isClosed();

        /// Returns the index of the last entry that the apply thread has passed.
        long delivered();

        RaftLog log() throws IOException;

        /// Makes the apply thread replace the store by the new database. The member must be stalled.
        void adoptNewDatabase() throws IOException;
    }

    StoreRepair(
            boolean enabled, RepairRecord record, StoreRebuild rebuild, ApplyListener listener) {
        this.enabled = enabled;
        this.record = record;
        this.rebuild = rebuild;
        this.damage = rebuild.damage();
        this.receiver = rebuild.storage().receiver();
        this.member = rebuild.member();
        this.listener = listener;
    }

    /// Returns the damage and the progress of its repair, or null if no damage is known.
    public @Nullable RepairStatus status() {
        StoreDamage.Found found = damage.found();
        if (found == null) {
            return null;
        }
        State state = state(found);
        return new RepairStatus(found.cause().file(), state, detail(found));
    }

    private String detail(StoreDamage.Found found) {
        return switch (state(found)) {
            case REPAIRING -> found.equals(beyondOwnFiles) ? progress : FROM_OWN_FILES;
            case FAILING -> "Its repair has failed, and will be tried again: " + failure;
            case OFF -> "It does not repair itself, because raft.self_repair is off";
            case ALONE ->
                    "It cannot repair itself, because no other voter has its data, and it has no intact checkpoint that its log continues";
            case REPEATED ->
                    "It does not repair itself again, because its last repair was less than a day earlier";
        };
    }

    private State state(StoreDamage.Found found) {
        if (!enabled) {
            return State.OFF;
        }
        if (found.repeated()) {
            return State.REPEATED;
        }
        if (found.equals(beyondOwnFiles) && !member.hasOtherVoters()) {
            return State.ALONE;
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

    /// Records a repair for which this member has fetched everything again.
    public void noteRejoined(String finding) {
        record.begin(finding);
        record.complete();
        Count.STORE_REPAIRS.increment();
    }

    /// Returns whether a member has repaired the store in a directory within the last day.
    public static boolean wasRepairedRecently(Path dataDirectory) throws IOException {
        RepairRecord stored = new RepairRecord(dataDirectory);
        stored.load();
        return stored.isRecentAt(Instant.now());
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
    public boolean isWanted() {
        StoreDamage.Found found = damage.found();
        return found != null && isRepairable(found);
    }

    private boolean isRepairable(StoreDamage.Found found) {
        State state = state(found);
        return state == State.REPAIRING || state == State.FAILING;
    }

    /// Throws if the store is damaged, and will not be repaired.
    public void requireRepairable() throws IOException {
        StoreDamage.Found found = damage.found();
        if (found != null && !isRepairable(found)) {
            throw new IOException(detail(found) + ". " + found.cause().getMessage(), found.cause());
        }
    }

    private boolean isDue() {
        return isWanted() && !member.isInstalling() && System.nanoTime() - retryNanos >= 0;
    }

    /// Logs what the member does about new damage, begins a repair from its own files, and ends the process if a stalled member will not
    /// be repaired. Its log would otherwise grow without a bound. Called periodically by one thread.
    public void tick(long nowNanos) {
        StoreDamage.Found found = damage.found();
        if (found == null) {
            logged = null;
            return;
        }
        State state = state(found);
        if (logged == null || (state == State.ALONE && logged != state)) {
            logged = state;
            LOG.warn(
                    "{} is damaged. {}. {}",
                    found.cause().file(),
                    detail(found),
                    state == State.REPEATED
                            ? "Replace the disk (docs/replace-a-disk.md)"
                            : "See LatticeStoreDamaged in docs/troubleshooting.md");
        }
        if (!found.equals(beyondOwnFiles) && isDue() && replaying.compareAndSet(false, true)) {
            Thread.ofPlatform().name("lattice-repair").daemon().start(() -> tryOwnFiles(found));
        }
        StoreDamage.Stall stall = damage.stall();
        // Without a store, the start fails.
        if (stall != null
                && !isRepairable(found)
                && member.hasStore()
                && !member.isInstalling()
                && nowNanos - stall.sinceNanos() >= EXIT_DELAY.toNanos()) {
            listener.failed(stall.what() + ": " + found.cause().getMessage(), stall.cause());
        }
    }

    private void tryOwnFiles(StoreDamage.Found found) {
        working.lock();
        try {
            if (found.equals(damage.found()) && isDue()) {
                switch (rebuild.fromOwnFiles(found.cause().file())) {
                    case REBUILT -> LOG.info("rebuilt the store from this member's own files");
                    case TOO_EARLY -> retryNanos = System.nanoTime() + ASK_PAUSE.toNanos();
                    case NO_SOURCE -> beyondOwnFiles = found;
                }
                failure = null;
            }
        } catch (NoRoomException e) {
            noteFailure(e);
        } catch (IOException | RuntimeException e) {
            LOG.warn(
                    "cannot rebuild the damaged store from this member's own checkpoint and log, so only a leader's checkpoint can repair it. Check this node's disk. The cause: {}",
                    e.toString());
            beyondOwnFiles = found;
        } finally {
            working.unlock();
            replaying.set(false);
        }
    }

    /// Returns the response to a leader's heartbeat, which may be turned into a request for a snapshot.
    public AppendEntriesReplyProto respond(AppendEntriesReplyProto response) {
        if (!isDue()
                || !Objects.equals(damage.found(), beyondOwnFiles)
                || response.getResult() != AppendResult.SUCCESS
                || System.nanoTime() - askNanos < 0) {
            return response;
        }
        askNanos = System.nanoTime() + ASK_PAUSE.toNanos();
        return SnapshotWire.askForRepair(response);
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

    private void rebuild(Checkpoint base) throws IOException {
        if (damage.isFound()) {
            failure = null;
            progress = "It is repairing itself, and is applying its log to the new store";
            var _ = rebuild.from(base);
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
