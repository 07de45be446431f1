package io.lattice.gateway.rpc;

import io.grpc.Status;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.Share;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Limits the memory held by responses that clients have not read yet, across all connections of a
/// node. Each tenant has a share of the budget, and each of its clients has an [Account] in that share.
///
/// Code that produces a large response claims memory first. If none is free, the claim waits behind
/// its client's earlier claims. Tenants take turns, and within a tenant the client that holds the
/// least memory comes first. The limits on calls and streams bound the number of waiting claims.
/// A client that stops reading is cut off after a timeout, which is shorter while its memory is
/// needed: by default 10 seconds instead of 5 minutes. A response that already exists, such as that
/// of a write, cannot wait and is counted even beyond the budget. The client of such a response, or
/// of a watch stream, is cut off only while its memory is needed.
///
/// Thread-safe. Holders of claims are notified without a lock held, on threads that have other work
/// to do.
public final class ResponseMemory {
    private static final Comparator<Map.Entry<Share, ?>> BY_HELD =
            Comparator.comparingLong(client -> client.getKey().usedByClient());

    private final Pool pool;
    private final Duration patience;
    private final Duration patienceWhenShort;
    private volatile boolean anyWaiting;

    // Guarded by this.
    /// The waiting claims by the share of their tenant, and then by that of their client.
    private final Map<Share, Map<Share, Set<Claim>>> waiting = new LinkedHashMap<>();

    private final Set<Claim> held = new HashSet<>();
    private boolean granting;

    /// The owner of a memory claim, which receives callbacks about it.
    public interface Holder {
        /// Reports that the memory has been granted. May be called before the claim is returned.
        default void granted() {}

        /// Reports that the client has read nothing for too long. The holder must release the
        /// memory soon.
        void overdue();
    }

    /// Creates the budget with the given timeouts.
    ///
    /// @param patience how long a client may go without reading
    /// @param patienceWhenShort the timeout that applies instead while the client's memory is
    ///     needed
    public ResponseMemory(Pool pool, Duration patience, Duration patienceWhenShort) {
        this.pool = pool;
        this.patience = patience;
        this.patienceWhenShort = patienceWhenShort;
    }

    /// Creates the budget with a read timeout of five minutes, or ten seconds while the client's
    /// memory is needed.
    public ResponseMemory(Pool pool) {
        this(pool, Duration.ofMinutes(5), Duration.ofSeconds(10));
    }

    /// Returns the limit for all tenants together.
    public long bytesMax() {
        return pool.bound().value();
    }

    /// Returns the account of a client of the tenant that owns this keyspace (the ID of a tenant's data).
    public Account of(int keyspace, ClientId client) {
        return new Account(pool.of(keyspace).of(client));
    }

    /// One client's access to its tenant's share of the response memory.
    public final class Account {
        private final Share share;

        private Account(Share share) {
            this.share = share;
        }

        /// Claims memory. The claim is queued if the memory is not free. A claim larger than the
        /// tenant's share is reduced to the whole share.
        public Claim claim(long bytes, Holder holder) {
            return enqueue(new Claim(this, bytes, holder, false));
        }

        /// Claims memory like [#claim], but the client has no read timeout while the memory is not
        /// needed.
        public Claim claimForStream(long bytes, Holder holder) {
            return enqueue(new Claim(this, bytes, holder, true));
        }

        private Claim enqueue(Claim claim) {
            synchronized (ResponseMemory.this) {
                waiting.computeIfAbsent(share.ofTenant(), _ -> new LinkedHashMap<>())
                        .computeIfAbsent(share, _ -> new LinkedHashSet<>())
                        .add(claim);
                anyWaiting = true;
            }
            grant();
            return claim;
        }

        /// Claims memory for the client's next response, ahead of the waiting claims. Returns null
        /// if not enough is free.
        public @Nullable Claim tryClaim(long bytes, Holder holder) {
            return share.tryTake(bytes) ? hold(new Claim(this, bytes, holder, false)) : null;
        }

        /// Counts a response that could not wait for memory. The client has no read timeout while
        /// the memory is not needed.
        public Claim note(long bytes, Holder holder) {
            share.add(bytes);
            return hold(new Claim(this, bytes, holder, true));
        }

        /// Counts bytes without a claim, or releases them if the number is negative.
        public void count(long bytes) {
            share.add(bytes);
            if (bytes < 0 && anyWaiting) {
                grant();
            }
        }

        /// Returns whether responses that could not wait have taken the tenant beyond a multiple of
        /// its share. That does not concern a client that holds little.
        public boolean exceeds(double factor) {
            return exceeds(factor, 0);
        }

        private boolean exceeds(double factor, long bytes) {
            long excess = share.used() - (long) (factor * share.max());
            return excess > 0 && !share.isLight(excess + bytes, bytes);
        }

        /// Returns the status that refuses a further response if the tenant [exceeds][#exceeds] its
        /// share, or else null.
        public @Nullable Status refusalBeyond(double factor, long bytes) {
            long used = share.used();
            return exceeds(factor, bytes) ? share.refusalOf(used + bytes) : null;
        }

        /// The caller holds the memory's monitor.
        private boolean isNeeded() {
            return waiting.containsKey(share.ofTenant())
                    || share.used() > share.max()
                    || (anyWaiting && share.isBorrowing());
        }
    }

    /// A reservation of response memory, which is either granted or still queued.
    public final class Claim {
        private final Account account;
        private final Holder holder;

        /// Whether the client has no time limit while the memory is not needed.
        private final boolean lasting;

        // Guarded by the memory's monitor.
        private long bytes;
        private boolean awaits;
        private long sinceNanos;

        private Claim(Account account, long bytes, Holder holder, boolean lasting) {
            this.account = account;
            this.bytes = bytes;
            this.holder = holder;
            this.lasting = lasting;
        }

        /// Returns whether the memory has been granted and not yet released.
        public boolean isHeld() {
            synchronized (ResponseMemory.this) {
                return held.contains(this);
            }
        }

        /// Starts the timeout for the client to read what it was sent.
        public void awaitClient() {
            synchronized (ResponseMemory.this) {
                awaits = true;
                sinceNanos = System.nanoTime();
            }
        }

        /// Suspends the client's read timeout while the node produces more of the response.
        public void work() {
            synchronized (ResponseMemory.this) {
                awaits = false;
            }
        }

        /// Corrects a held claim once the real size is known.
        public void resize(long realBytes) {
            long change;
            synchronized (ResponseMemory.this) {
                change = held.contains(this) ? realBytes - bytes : 0;
                bytes += change;
            }
            account.count(change);
        }

        /// Releases the memory, or removes the claim from the queue. Further calls do nothing.
        public void release() {
            synchronized (ResponseMemory.this) {
                if (held.remove(this)) {
                    account.share.release(bytes);
                } else {
                    dequeue(this);
                }
            }
            if (anyWaiting) {
                grant();
            }
        }
    }

    private synchronized Claim hold(Claim claim) {
        held.add(claim);
        claim.awaitClient();
        return claim;
    }

    /// Notifies the holders whose clients are overdue. Must be called periodically.
    public void poll() {
        List<Claim> overdue = new ArrayList<>();
        synchronized (this) {
            long now = System.nanoTime();
            for (Claim claim : held) {
                boolean needed = claim.account.isNeeded();
                long pauseNanos = (needed ? patienceWhenShort : patience).toNanos();
                if (claim.awaits
                        && (needed || !claim.lasting)
                        && now - claim.sinceNanos > pauseNanos) {
                    overdue.add(claim);
                }
            }
        }
        overdue.forEach(claim -> claim.holder.overdue());
        // The shares may have grown, or a claim may have lost a race for the last bytes.
        grant();
    }

    /// Grants the waiting claims that fit. Runs on one thread at a time and never recursively,
    /// because a holder may release its claim from within the callback.
    private void grant() {
        synchronized (this) {
            if (granting) {
                return;
            }
            granting = true;
        }
        for (Claim next = takeNext(); next != null; next = takeNext()) {
            next.holder.granted();
        }
    }

    /// Returns the next claim to grant, serving the tenants round-robin.
    private synchronized @Nullable Claim takeNext() {
        Claim next = firstThatFits();
        if (next == null) {
            anyWaiting = !waiting.isEmpty();
            granting = false;
            return null;
        }
        dequeue(next);
        Share client = next.account.share;
        Map<Share, Set<Claim>> clients = waiting.get(client.ofTenant());
        if (clients != null) {
            moveToEnd(waiting, client.ofTenant());
            moveToEnd(clients, client);
        }
        held.add(next);
        return next;
    }

    private static <T> void moveToEnd(Map<Share, T> turns, Share share) {
        T queue = turns.remove(share);
        if (queue != null) {
            turns.put(share, queue);
        }
    }

    /// Removes a claim from its queue, if it waits. The caller holds the monitor.
    private void dequeue(Claim claim) {
        Share client = claim.account.share;
        Map<Share, Set<Claim>> clients = waiting.get(client.ofTenant());
        Set<Claim> claims = clients == null ? null : clients.get(client);
        if (clients != null && claims != null && claims.remove(claim) && claims.isEmpty()) {
            clients.remove(client);
            if (clients.isEmpty()) {
                waiting.remove(client.ofTenant());
            }
        }
    }

    /// Takes the bytes of the returned claim from its share. Only one client of a tenant is tried, so that
    /// the small claims of others cannot keep a large one waiting.
    private @Nullable Claim firstThatFits() {
        for (Map<Share, Set<Claim>> clients : waiting.values()) {
            Map.Entry<Share, Set<Claim>> lightest = Collections.min(clients.entrySet(), BY_HELD);
            Share share = lightest.getKey();
            Claim first = lightest.getValue().iterator().next();
            first.bytes = Math.min(first.bytes, share.max());
            if (share.tryTake(first.bytes)) {
                return first;
            }
        }
        return null;
    }
}
