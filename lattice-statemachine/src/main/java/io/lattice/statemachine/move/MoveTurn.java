package io.lattice.statemachine.move;

import com.google.protobuf.ByteString;
import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.store.Move;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.DataHash;
import io.lattice.statemachine.query.DataPart;
import io.lattice.statemachine.transfer.HistoryExport;
import io.lattice.statemachine.transfer.HistorySink;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// One turn of an attempt to move a keyspace: it takes the attempt up, copies until little is left,
/// freezes the keyspace, copies the rest and releases it.
///
/// A turn keeps no progress of its own. After any failure, on this node or on the next leader,
/// another turn continues from the position that the target has. It also thaws the keyspace.
public final class MoveTurn {
    /// How long a keyspace may be frozen before the turn is abandoned.
    private static final Duration FREEZE_MAX = Duration.ofSeconds(2);

    /// The timeout of a step in the target while the keyspace is not frozen.
    public static final Duration STEP_TIMEOUT = Duration.ofSeconds(10);

    private static final int FREEZES_MAX = 3;

    /// The keyspace is frozen after a pass that was this small or this quick.
    private static final long SMALL_PASS_BYTES = 1 << 20;

    private static final long QUICK_PASS_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /// After this many passes the keyspace is frozen, however much is left.
    private static final int PASSES_MAX = 20;

    /// A view is replaced after about this much was read from it, because it keeps old files.
    private static final long VIEW_BYTES = 64 << 20;

    private static final int HASHED_KEYS_MAX = 5_000;
    private static final long HASHED_BYTES_MAX = 4 << 20;

    private final MoveGroups groups;
    private final int keyspace;
    private final long epoch;
    private final int turn;
    private final LongSupplier nanos;

    /// The turn ends if this store is replaced, because the next one does not know what was sent.
    private final StateStore store;

    private final CopyParts parts;
    private @Nullable Long frozenNanos;

    private MoveTurn(MoveGroups groups, int keyspace, Move move, LongSupplier nanos)
            throws IOException, InterruptedException {
        this.groups = groups;
        this.keyspace = keyspace;
        this.epoch = move.getEpoch();
        this.turn = move.getTurn();
        this.nanos = nanos;
        this.store = groups.store();
        this.parts = new CopyParts(arrive(), this::copy);
    }

    /// Runs a turn, and returns once the source has released the keyspace.
    ///
    /// @param nanos a monotonic clock
    /// @throws IOException if the turn has ended, and another one may succeed
    /// @throws RefusalException if one of the groups has refused a step
    /// @throws MoveFailedException if no further turn should be tried
    public static void run(
            MoveGroups groups, int keyspace, long epoch, String target, LongSupplier nanos)
            throws IOException, InterruptedException, MoveFailedException {
        ResidenceStep.Builder begin = ResidenceStep.newBuilder().setEpoch(epoch);
        begin.getBeginBuilder().setTarget(target);
        Move move = groups.atSource(begin.build()).getMove();
        if (move.getFreezes() >= FREEZES_MAX) {
            throw new MoveFailedException(
                    "the last changes were not copied within %d s in %d tries"
                            .formatted(FREEZE_MAX.toSeconds(), FREEZES_MAX));
        }
        awaitCompaction(groups.store(), keyspace, move.getHold());
        new MoveTurn(groups, keyspace, move, nanos).run();
    }

    /// Waits until the history below the hold no longer changes. A put could otherwise be copied
    /// and its deletion dropped, which would bring the key back.
    private static void awaitCompaction(StateStore store, int keyspace, long hold)
            throws IOException, InterruptedException {
        if (hold == Revision.NEVER_COMPACTED) {
            return;
        }
        Future<Void> compacted = store.compacted(keyspace, hold);
        try {
            compacted.get();
        } catch (ExecutionException | CancellationException e) {
            throw new IOException("the compaction below the hold did not finish", e);
        } finally {
            compacted.cancel(false);
        }
    }

    private ResidenceStep.Builder step() {
        return ResidenceStep.newBuilder().setEpoch(epoch).setTurn(turn);
    }

    private Residence arrive() throws IOException, InterruptedException {
        Residence original = store.keyspaces().get(keyspace).residence();
        if (!Keyspace.isResident(original)) {
            throw new IOException("another mover has released the keyspace");
        }
        ResidenceStep arrive =
                step().setTenantId(original.getTenantId())
                        .setArrive(ResidenceStep.Arrive.getDefaultInstance())
                        .build();
        Residence target;
        do {
            target = groups.atTarget(arrive, STEP_TIMEOUT);
        } while (target.getState() == Residence.State.GONE);
        return target;
    }

    private void requireTurn(Keyspace source) {
        Move move = source.residence().getMove();
        if (!move.getRunning() || move.getEpoch() != epoch || move.getTurn() != turn) {
            throw new RefusalException(Refusal.STALE_STEP);
        }
    }

    private Residence copy(ResidenceStep.Copy part) throws IOException, InterruptedException {
        requireTurn(store.keyspaces().get(keyspace));
        Duration timeout =
                frozenNanos == null
                        ? STEP_TIMEOUT
                        : FREEZE_MAX.minusNanos(nanos.getAsLong() - frozenNanos);
        if (!timeout.isPositive()) {
            throw new IOException("the keyspace was frozen for too long");
        }
        return groups.atTarget(step().setCopy(part).build(), timeout);
    }

    private void run() throws IOException, InterruptedException, MoveFailedException {
        compare(pass(null));
        try (SentLeases leases = new SentLeases(store, keyspace)) {
            catchUp(leases);
            handOver(leases);
        }
    }

    private void catchUp(SentLeases leases) throws IOException, InterruptedException {
        for (int passes = 0; passes < PASSES_MAX; passes++) {
            long bytes = parts.sentBytes();
            long began = nanos.getAsLong();
            var _ = pass(leases);
            // The first of these passes sends all leases, so it says little about the next one.
            if (passes > 0
                    && (parts.sentBytes() - bytes < SMALL_PASS_BYTES
                            || nanos.getAsLong() - began < QUICK_PASS_NANOS)) {
                break;
            }
        }
    }

    private void handOver(SentLeases leases) throws IOException, InterruptedException {
        var _ =
                groups.atSource(
                        step().setFreeze(ResidenceStep.Freeze.getDefaultInstance()).build());
        frozenNanos = nanos.getAsLong();
        try (ReadView view = store.view()) {
            var _ = addChanges(view, view.revision(keyspace), Long.MAX_VALUE);
            leases.passChanged(view, parts::addLease);
            parts.sendLast(view.keyspaces().get(keyspace));
        }
        var _ =
                groups.atSource(
                        step().setRelease(ResidenceStep.Release.getDefaultInstance()).build());
    }

    /// Copies the history up to the keyspace's current revision, and returns that revision.
    ///
    /// @param leases null to copy no leases
    private long pass(@Nullable SentLeases leases) throws IOException, InterruptedException {
        long revision = store.keyspaces().get(keyspace).revision();
        // With durability "async", a power cut could otherwise take back what the target has got.
        var _ =
                groups.atSource(
                        step().setConfirm(ResidenceStep.Confirm.getDefaultInstance()).build());
        boolean whole = false;
        while (!whole) {
            try (ReadView view = store.view()) {
                whole = addChanges(view, revision, VIEW_BYTES);
                if (whole) {
                    parts.add(HistoryExport.boundary(revision, Revision.NEVER_COMPACTED));
                }
                if (whole && leases != null) {
                    leases.passChanged(view, parts::addLease);
                }
            }
            parts.send();
        }
        return revision;
    }

    /// Adds the changes that the target lacks, up to a revision. Returns false if it has stopped
    /// early because of the size.
    private boolean addChanges(ReadView view, long revision, long bytesMax)
            throws IOException, InterruptedException {
        long before = parts.sentBytes();
        HistorySink sink =
                record -> {
                    try {
                        parts.add(record);
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                        throw new InterruptedIOException("the move was interrupted");
                    }
                };
        Revision position = parts.position();
        long from = position.main() + (position.sub() == Integer.MAX_VALUE ? 1 : 0);
        return new HistoryExport(view, keyspace, sink)
                .changesWithoutLeases(from, revision, () -> parts.sentBytes() - before >= bytesMax);
    }

    /// Compares the keys that both groups have at a revision.
    private void compare(long revision)
            throws IOException, InterruptedException, MoveFailedException {
        DataPart rest = new DataPart.Keys(ByteString.EMPTY, ByteString.EMPTY);
        while (rest instanceof DataPart.Keys) {
            DataHash.Hashed own;
            try (ReadView view = store.view()) {
                // Only the hold of a running turn keeps the history at this revision.
                requireTurn(view.keyspaces().get(keyspace));
                own =
                        DataHash.beginning(
                                view,
                                keyspace,
                                revision,
                                rest,
                                false,
                                HASHED_KEYS_MAX,
                                HASHED_BYTES_MAX);
            }
            if (groups.hashAtTarget((DataPart.Keys) own.part(), revision) != own.hash()) {
                // If the turn is over, the hold may be gone too, and the difference means nothing.
                var _ =
                        groups.atSource(
                                step().setConfirm(ResidenceStep.Confirm.getDefaultInstance())
                                        .build());
                throw new MoveFailedException(
                        "the copy differs from the original at revision " + revision);
            }
            rest = own.rest();
        }
    }
}
