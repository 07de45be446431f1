package io.lattice.server.adoption;

import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.store.Adoption;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The connections over which one node relays the calls of one adoption. It stays with a member until that fails.
/// Thread-safe.
final class SourceLink implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SourceLink.class);

    private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration POLL_PAUSE = Duration.ofMillis(10);

    /// After this time without a usable member, the files are read again and the connections are opened again.
    private static final Duration REOPEN_PAUSE = Duration.ofSeconds(4);

    private final AdoptionResources resources;
    private final Adoption adoption;
    private final LongSupplier raftIndex;
    private final ReentrantLock searching = new ReentrantLock();
    private final AtomicReference<@Nullable SourceMember> current = new AtomicReference<>();
    private volatile @Nullable SourceCluster cluster;
    private volatile boolean closed;

    // Guarded by searching.
    private int next = ThreadLocalRandom.current().nextInt(1 << 16);
    private Deadline reopening = Blocking.deadline(Duration.ZERO);

    /// Creates the link.
    ///
    /// @param raftIndex supplies the index that etcd is known to have reached; a restored etcd has a lower one
    SourceLink(AdoptionResources resources, Adoption adoption, LongSupplier raftIndex) {
        this.raftIndex = raftIndex;
        this.resources = resources;
        this.adoption = adoption;
    }

    /// Returns a connected member of the adoption's etcd.
    ///
    /// @throws RefusalException if there is none in time
    SourceMember member(Deadline deadline) throws InterruptedException {
        while (!closed && !deadline.isExpired()) {
            SourceMember known = current.get();
            if (known != null && known.isConnected()) {
                return known;
            }
            // A member that has reconnected is checked again.
            current.compareAndSet(known, null);
            if (!search()) {
                Thread.sleep(POLL_PAUSE);
            }
        }
        throw new RefusalException(Refusal.FENCED);
    }

    /// Makes the next call choose another member.
    void noteFailure(SourceMember member) {
        current.compareAndSet(member, null);
    }

    /// Tries each member once, unless another thread is doing that.
    private boolean search() {
        if (!searching.tryLock()) {
            return false;
        }
        try {
            List<SourceMember> members = open().members();
            for (int i = 0; i < members.size(); i++) {
                SourceMember member = members.get(Math.floorMod(next++, members.size()));
                if (member.isConnected() && serves(member)) {
                    current.set(member);
                    reopening = Blocking.deadline(REOPEN_PAUSE);
                    return true;
                }
            }
            if (reopening.isExpired()) {
                disconnect();
            }
        } catch (IOException e) {
            LOG.debug("the files of source {} cannot be used", adoption.getSource(), e);
        } finally {
            searching.unlock();
            if (closed) {
                disconnect();
            }
        }
        return false;
    }

    private SourceCluster open() throws IOException {
        SourceCluster known = cluster;
        if (known == null) {
            known = resources.connect(adoption);
            cluster = known;
            reopening = Blocking.deadline(REOPEN_PAUSE);
        }
        return known;
    }

    private boolean serves(SourceMember member) {
        try {
            member.logIn(CHECK_TIMEOUT);
            long reached = raftIndex.getAsLong();
            return member.header(CHECK_TIMEOUT).getClusterId() == adoption.getClusterId()
                    && member.status().getRaftIndex() >= reached;
        } catch (StatusRuntimeException e) {
            LOG.debug("no calls are relayed to {}", member.endpoint(), e);
            return false;
        }
    }

    private void disconnect() {
        SourceCluster known = cluster;
        cluster = null;
        current.set(null);
        if (known != null) {
            known.close();
        }
    }

    /// Closes the connections. The calls in flight fail.
    @Override
    public void close() {
        closed = true;
        disconnect();
    }
}
