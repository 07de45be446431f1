package io.lattice.gateway.rpc;

import io.grpc.Status;
import io.lattice.gateway.admission.PerKeyspace;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.Share;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Limits the memory held by responses that clients have not read yet, across all connections of a
/// node. Each tenant has an [Account] with its share of the budget.
///
/// Code that produces a large response claims memory first. If none is free, the claim waits behind
/// the tenant's earlier claims. The limits on calls and streams bound the number of waiting claims.
/// A client that stops reading is cut off after a timeout, which is shorter while its memory is
/// needed: by default 10 seconds instead of 5 minutes. A response that already exists, such as that
/// of a write, cannot wait and is counted even beyond the budget. The client of such a response, or
/// of a watch stream, is cut off only while its memory is needed.
///
/// Thread-safe. Holders of claims are notified without a lock held, on threads that have other work
/// to do.
public final class ResponseMemory {
    private final Pool pool;
    private final Duration patience;
    private final Duration patienceWhenShort;
    private final PerKeyspace<Account> accounts;
    private volatile boolean anyWaiting;

    // Guarded by this.
    private final Set<Account> withWaiting = new LinkedHashSet<>();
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
        this.accounts = new PerKeyspace<>(keyspace -> new Account(pool.of(keyspace)));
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

    /// Returns the account of the tenant that owns this keyspace (the ID of a tenant's data).
    public Account of(int keyspace) {
        return accounts.of(keyspace);
    }

    /// One tenant's share of the response memory, with its queue of waiting claims.
    public final class Account {
        private final Share share;

        /// Guarded by the memory's monitor.
        private final Set<Claim> waiting = new LinkedHashSet<>();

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
                waiting.add(claim);
                withWaiting.add(this);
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
        /// its share.
        public boolean exceeds(double factor) {
            return share.used() > factor * share.max();
        }

        /// Returns the status that refuses a further response if the tenant [exceeds][#exceeds] its
        /// share, or else null.
        public @Nullable Status refusalBeyond(double factor, long bytes) {
            long used = share.used();
            return used > factor * share.max() ? share.refusalOf(used + bytes) : null;
        }

        /// The caller holds the memory's monitor.
        private boolean isNeeded() {
            return !waiting.isEmpty() || exceeds(1) || (anyWaiting && share.isBorrowing());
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
                } else if (account.waiting.remove(this) && account.waiting.isEmpty()) {
                    withWaiting.remove(account);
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
            anyWaiting = !withWaiting.isEmpty();
            granting = false;
            return null;
        }
        Account account = next.account;
        account.waiting.remove(next);
        withWaiting.remove(account);
        if (!account.waiting.isEmpty()) {
            withWaiting.add(account);
        }
        held.add(next);
        return next;
    }

    /// Takes the bytes of the returned claim from its share.
    private @Nullable Claim firstThatFits() {
        for (Account account : withWaiting) {
            Claim first = account.waiting.iterator().next();
            first.bytes = Math.min(first.bytes, account.share.max());
            if (account.share.tryTake(first.bytes)) {
                return first;
            }
        }
        return null;
    }
}
