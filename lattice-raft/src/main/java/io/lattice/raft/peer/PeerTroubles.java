package io.lattice.raft.peer;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs why the connections to one peer address keep failing, at a limited rate. Thread-safe. The
/// diagnosis runs on a virtual thread.
final class PeerTroubles {
    private static final Logger LOG = LoggerFactory.getLogger(PeerTroubles.class);

    private static final long STARTING_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long RUNNING_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final PeerDiagnosis diagnosis;
    private final boolean starting;
    private final AtomicLong dueNanos = new AtomicLong(System.nanoTime() + STARTING_NANOS);

    /// Creates the reporter for one address.
    ///
    /// @param starting whether this node waits for the peer before it can start; a running node
    ///     does not report a peer that is merely down, because the leader does that
    PeerTroubles(PeerDiagnosis diagnosis, boolean starting) {
        this.diagnosis = diagnosis;
        this.starting = starting;
    }

    /// Notes that another connection has failed without any response.
    void failed() {
        long now = System.nanoTime();
        long due = dueNanos.get();
        long next = now + (starting ? STARTING_NANOS : RUNNING_NANOS);
        if (now - due >= 0 && dueNanos.compareAndSet(due, next)) {
            Thread.ofVirtual().name("peer-diagnosis").start(this::report);
        }
    }

    private void report() {
        diagnosis
                .run()
                .filter(reason -> starting || !reason.down())
                .ifPresent(reason ->
                        LOG.warn(
                                "the member at {} gives no response: {}",
                                diagnosis.address(),
                                reason.text()));
    }
}
