package io.lattice.gateway.rpc;

import io.grpc.Status;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.Share;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// The memory of responses that clients have not read yet, over all connections of a node. Each
/// tenant has an [Account] with its share. The maker of a large response claims memory first, and
/// waits behind the tenant's earlier claims if there is none. The limits on calls and streams bound
/// the claims that wait. Clients that read nothing are cut off, sooner if their memory is needed.
///
/// Thread-safe. Holders are notified without a lock, on threads that have other things to do.
public final class ResponseMemory {
    private final Pool pool;
    private final Duration patience;
    private final Duration patienceWhenShort;
    private final Map<Integer, Account> accounts = new ConcurrentHashMap<>();
    private volatile boolean anyWaiting;

    // Guarded by this.
    private final Set<Account> withWaiting = new LinkedHashSet<>();
    private final Set<Claim> held = new HashSet<>();
    private boolean granting;

    /// The owner of a claim.
    public interface Holder {
        /// Called when the memory is there, perhaps before the claim is returned.
        default void granted() {}

        /// Called when the client has read nothing for too long. The memory must be released soon.
        void overdue();
    }

    /// @param patience how long a client may read nothing
    /// @param patienceWhenShort the same while its memory is needed
    public ResponseMemory(Pool pool, Duration patience, Duration patienceWhenShort) {
        this.pool = pool;
        this.patience = patience;
        this.patienceWhenShort = patienceWhenShort;
    }

    /// Gives clients five minutes, and ten seconds while their memory is needed.
    public ResponseMemory(Pool pool) {
        this(pool, Duration.ofMinutes(5), Duration.ofSeconds(10));
    }

    /// Returns the limit for all tenants together.
    public long bytesMax() {
        return pool.bound().value();
    }

    /// Returns the account of the tenant with this keyspace.
    public Account of(int keyspace) {
        Account account = accounts.get(keyspace);
        return account != null
                ? account
                : accounts.computeIfAbsent(keyspace, _ -> new Account(pool.of(keyspace)));
    }

    /// One tenant's part of the memory.
    public final class Account {
        private final Share share;

        /// Guarded by the memory's monitor.
        private final Set<Claim> waiting = new LinkedHashSet<>();

        private Account(Share share) {
            this.share = share;
        }

        /// Claims memory, and waits for it if need be. A claim of more than the share gets all of it.
        public Claim claim(long bytes, Holder holder) {
            return enqueue(new Claim(this, bytes, holder, false));
        }

        /// As [#claim], but the client may take its time while the memory is not needed.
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

        /// Claims memory for what the client is sent next, ahead of the claims that wait. Returns
        /// null if there is not enough.
        public @Nullable Claim tryClaim(long bytes, Holder holder) {
            return share.tryTake(bytes) ? hold(new Claim(this, bytes, holder, false)) : null;
        }

        /// Counts a response that could not wait. The client may take its time while the memory is
        /// not needed.
        public Claim note(long bytes, Holder holder) {
            share.add(bytes);
            return hold(new Claim(this, bytes, holder, true));
        }

        /// Counts bytes without a claim, or releases them if the number is negative.
        void count(long bytes) {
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

        /// Returns the refusal of a further response if the tenant [exceeds][#exceeds] its share, or
        /// else null.
        @Nullable Status refusalBeyond(double factor, long bytes) {
            long used = share.used();
            return used > factor * share.max() ? share.refusalOf(used + bytes) : null;
        }

        /// The caller holds the memory's monitor.
        private boolean isNeeded() {
            return !waiting.isEmpty() || exceeds(1) || (anyWaiting && share.isBorrowing());
        }
    }

    /// A part of the memory, or a place in the queue for it.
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

        /// Returns whether the memory is there.
        public boolean isHeld() {
            synchronized (ResponseMemory.this) {
                return held.contains(this);
            }
        }

        /// Starts the time that the client has to read what it was sent.
        public void awaitClient() {
            synchronized (ResponseMemory.this) {
                awaits = true;
                sinceNanos = System.nanoTime();
            }
        }

        /// Stops the client's time while the node works.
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

        /// Gives the memory or the place back. Further calls do nothing.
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

    /// Runs on one thread at a time: a holder may release at once, which must not deepen the stack.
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

    /// Serves the tenants in turn.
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
