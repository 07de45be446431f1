package io.lattice.server.adoption;

import io.grpc.Deadline;
import io.lattice.statemachine.auth.AuthState;
import java.util.Comparator;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// One uninterrupted connection to a member of etcd. A channel reconnects by itself and may then reach another etcd, so
/// what is known about the member holds only until then. Thread-safe.
final class SourceConnection {
    /// Puts the connection first that has gone longest without a failure.
    static final Comparator<SourceConnection> MOST_RELIABLE =
            Comparator.comparingLong(connection -> connection.reliableSinceNanos);

    private final SourceMember member;
    private final CountDownLatch compared = new CountDownLatch(1);
    private volatile long reliableSinceNanos = System.nanoTime();
    private volatile boolean lost;

    /// Guarded by this.
    private @Nullable KeptAccess keptAccess;

    /// Takes the connection that a member has now.
    SourceConnection(SourceMember member) {
        this.member = member;
        member.onDisconnect(() -> lost = true);
    }

    SourceMember member() {
        return member;
    }

    /// Makes the next call prefer another member.
    void noteFailure() {
        reliableSinceNanos = System.nanoTime();
    }

    /// Makes the connection count as closed.
    void abandon() {
        lost = true;
        compared.countDown();
    }

    boolean isOpen() {
        if (!member.isConnected()) {
            lost = true;
        }
        return !lost;
    }

    void requireOpen() throws SourceException {
        if (!isOpen()) {
            throw new SourceException(member.endpoint() + ": the connection was interrupted");
        }
    }

    /// Records that an attempt to prove the connection has not found another etcd behind it.
    void noteCompared() {
        compared.countDown();
    }

    /// Waits for the first attempt to prove the connection, and returns whether it is still open then.
    boolean awaitCompared(Deadline deadline) throws InterruptedException {
        return compared.await(deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS)
                && isOpen();
    }

    /// Returns what the member has kept of the copy's users.
    synchronized KeptAccess keptAccess(AuthState copied) {
        if (keptAccess == null || !keptAccess.isAbout(copied)) {
            keptAccess = new KeptAccess(member, copied);
        }
        return keptAccess;
    }
}
