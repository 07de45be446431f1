package io.lattice.raft.write;

import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.raft.peer.RecentMinimum;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Decides when log entries are kept short, so that a client with a backlog of writes does not delay
/// the others. A fair queue is not enough for that, because every write and every linearizable read
/// of the group waits for the entry that is being applied. Short entries cost throughput, so they are
/// used only while somebody gains.
///
/// A client is *heavy* for a second after it has had more than a [#share] of work queued. It is
/// *light* for ten seconds after any other request. A node *protects* its light clients while any
/// node of the group has a heavy one. Entries are short while any node protects. The nodes tell each
/// other both facts through hints in their proposals, which do not affect the replicated state.
///
/// Guarded by the proposer's lock, except for [#hasHeavyClient] and [#hintIf].
final class Backlogs {
    /// About 120 small puts, or 200 KiB, in the units of [CommandQueue.Pending#cost].
    static final long SHARE_MIN = 4_500;

    private static final long HEAVY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long LIGHT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /// How long a hint keeps entries short. A node repeats its hint three times as often.
    private static final long HINT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /// The least share is worth its batch if a batch of one command takes at most this long.
    private static final long QUICK_BATCH_NANOS = TimeUnit.MICROSECONDS.toNanos(1_500);

    private static final int ALONE_SHARES = 2;

    /// A short entry should take no longer than this, or than [#CALM_BATCHES] batches without a backlog.
    private static final long SHORT_ENTRY_NANOS = TimeUnit.MILLISECONDS.toNanos(14);

    private static final int CALM_BATCHES = 4;

    /// Slow processors get down to this part of a share into a batch, in steps of one percent for each entry.
    /// With less, a heavy client would lose most of its throughput.
    private static final int PERCENT_MIN = 50;

    /// Further clients count as light, and are not remembered.
    private static final int CLIENTS_MAX = 4_096;

    private final Map<Integer, Client> clients = new HashMap<>();
    private final RecentMinimum calmBatch = new RecentMinimum(256);

    private volatile BooleanSupplier mayHint = () -> false;

    /// A client that was light when this was last checked.
    private @Nullable Client witness;

    /// The process whose proposal has named a heavy client most recently.
    private long heavyOrigin;

    /// The part of its share that a client may add to a short batch.
    private int percent = 100;

    // These are System.nanoTime values.
    private final long createdNanos;
    private volatile long heavyUntil;
    private long shortUntil;
    private long severalNodesUntil;
    private long hintDue;
    private long sweepDue;
    private long appliedNanos;

    private static final class Client {
        private long heavyUntil;
        private long lightUntil;

        Client(long pastNanos) {
            heavyUntil = pastNanos;
            lightUntil = pastNanos;
        }
    }

    Backlogs(long nowNanos) {
        createdNanos = nowNanos;
        heavyUntil = nowNanos;
        shortUntil = nowNanos;
        severalNodesUntil = nowNanos;
        hintDue = nowNanos;
        sweepDue = nowNanos;
        appliedNanos = nowNanos;
    }

    /// Sets the test of whether the log may hold hints.
    void hintIf(BooleanSupplier allowed) {
        mayHint = allowed;
    }

    /// Returns the work beyond which a client has a backlog. It grows with the time that the disks
    /// and the network take for any batch, so that a heavy client keeps its part of the throughput.
    long share() {
        return SHARE_MIN * Math.max(QUICK_BATCH_NANOS, calmBatch.get()) / QUICK_BATCH_NANOS;
    }

    /// Returns the work that one client may add to a short batch. The shares of several nodes meet in one
    /// entry, so the only node with a backlog may add more.
    long batchShare(long nowNanos) {
        int shares = severalNodesUntil - nowNanos > 0 ? 1 : ALONE_SHARES;
        return shares * share() * percent / 100;
    }

    /// Records how long one of this node's batches took until it was applied.
    void batchEnded(long beganNanos, long nowNanos) {
        if (!hasHeavyClient(nowNanos)) {
            calmBatch.add(nowNanos - beganNanos);
        }
    }

    /// Records a request that is not part of a backlog.
    void noteRequest(int number, long nowNanos) {
        Client client = number == Writer.NODE.client() ? null : client(number, nowNanos);
        if (client != null && client.heavyUntil - nowNanos <= 0) {
            client.lightUntil = nowNanos + LIGHT_NANOS;
            witness = client;
        }
    }

    /// Records that a client has more than a share of work queued, on any node.
    void noteBacklog(int number, long nowNanos) {
        heavyUntil = nowNanos + HEAVY_NANOS;
        Client client = client(number, nowNanos);
        if (client != null) {
            client.heavyUntil = heavyUntil;
            client.lightUntil = nowNanos;
        }
    }

    private @Nullable Client client(int number, long nowNanos) {
        if (nowNanos - sweepDue >= 0) {
            sweepDue = nowNanos + LIGHT_NANOS;
            clients.values()
                    .removeIf(c -> c.heavyUntil - nowNanos <= 0 && c.lightUntil - nowNanos <= 0);
        }
        Client client = clients.get(number);
        if (client == null && clients.size() < CLIENTS_MAX) {
            client = new Client(createdNanos);
            clients.put(number, client);
        }
        return client;
    }

    /// Adds this node's hints to its proposal.
    ///
    /// @param heavy the clients in the proposal that had a backlog
    void hint(Proposal.Builder proposal, List<Integer> heavy, long nowNanos) {
        if (mayHint.getAsBoolean()) {
            proposal.addAllHeavyClients(heavy);
            if (protects(nowNanos)) {
                proposal.setProtects(true);
                hinted(nowNanos);
            }
        }
    }

    /// Reads the hints in an entry that was applied, and adjusts the size of short batches to the time that it took.
    void applied(CommandBatch batch, long nowNanos) {
        boolean heavy = false;
        for (Proposal proposal : batch.getProposalsList()) {
            heavy |= proposal.getHeavyClientsCount() > 0;
            if (proposal.getHeavyClientsCount() > 0 && proposal.getOrigin() != heavyOrigin) {
                heavyOrigin = proposal.getOrigin();
                severalNodesUntil = nowNanos + HEAVY_NANOS;
            }
            for (int i = 0; i < proposal.getHeavyClientsCount(); i++) {
                noteBacklog(proposal.getHeavyClients(i), nowNanos);
            }
            if (proposal.getProtects()) {
                shortUntil = nowNanos + HINT_NANOS;
            }
        }
        if (heavy && keepsEntriesShort(nowNanos)) {
            long nanosMax = Math.max(SHORT_ENTRY_NANOS, CALM_BATCHES * calmBatch.get());
            int step = nowNanos - appliedNanos > nanosMax ? -1 : 1;
            percent = Math.clamp(percent + step, PERCENT_MIN, 100);
        }
        appliedNanos = nowNanos;
    }

    /// Returns whether any node of the group has a heavy client. Thread-safe.
    boolean hasHeavyClient(long nowNanos) {
        return heavyUntil - nowNanos > 0;
    }

    boolean isHeavy(int number, long nowNanos) {
        Client client = clients.get(number);
        return client != null && client.heavyUntil - nowNanos > 0;
    }

    /// Returns whether this node protects light clients.
    boolean protects(long nowNanos) {
        if (!hasHeavyClient(nowNanos)) {
            return false;
        }
        // Only a request makes a client light, and it sets the witness. So a failed search is not
        // repeated.
        if (witness != null && witness.lightUntil - nowNanos <= 0) {
            witness =
                    clients.values().stream()
                            .filter(client -> client.lightUntil - nowNanos > 0)
                            .findAny()
                            .orElse(null);
        }
        return witness != null;
    }

    /// Returns whether each client may add only its share to a batch.
    boolean keepsEntriesShort(long nowNanos) {
        return shortUntil - nowNanos > 0 || protects(nowNanos);
    }

    /// Returns whether this node has to propose something, because its light clients only read or are pausing.
    boolean owesHint(long nowNanos) {
        return nowNanos - hintDue >= 0 && protects(nowNanos) && mayHint.getAsBoolean();
    }

    /// Records that the other nodes are about to hear that this node protects.
    void hinted(long nowNanos) {
        hintDue = nowNanos + HINT_NANOS / 3;
    }
}
