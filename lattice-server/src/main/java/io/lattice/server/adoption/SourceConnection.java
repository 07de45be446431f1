package io.lattice.server.adoption;

import io.lattice.proto.etcdserverpb.StatusResponse;
import java.time.Duration;
import java.util.Comparator;

/// One uninterrupted connection to a member of etcd. A channel reconnects by itself and may then reach another etcd, so
/// what is known about the member holds only until then. Thread-safe.
final class SourceConnection {
    /// Puts the connection first that has gone longest without a failure.
    static final Comparator<SourceConnection> MOST_RELIABLE =
            Comparator.comparingLong(connection -> connection.reliableSinceNanos);

    private static final Duration OVERTAKEN_AFTER = Duration.ofMillis(500);

    private final SourceMember member;
    private final SourceRoles roles;

    private volatile long reliableSinceNanos = System.nanoTime();
    private volatile boolean lost;

    // When the last heartbeat began, and when the last one began that has a response.
    private volatile long askedNanos = reliableSinceNanos;
    private volatile long answeredNanos = askedNanos;

    /// Takes the connection that a member has now.
    SourceConnection(SourceMember member) {
        this.member = member;
        this.roles = new SourceRoles(member);
        member.onDisconnect(() -> lost = true);
    }

    SourceMember member() {
        return member;
    }

    SourceRoles roles() {
        return roles;
    }

    /// Makes the next call prefer another member.
    void noteFailure() {
        reliableSinceNanos = System.nanoTime();
    }

    /// Makes the connection count as closed.
    void abandon() {
        lost = true;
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

    /// Asks for the member's status. Only one thread calls this.
    StatusResponse heartbeat(long clusterId) throws SourceException {
        askedNanos = System.nanoTime();
        StatusResponse status = member.statusIn(clusterId);
        answeredNanos = askedNanos;
        return status;
    }

    /// Returns whether a heartbeat is waiting, although a much later one of another connection is over.
    boolean isOvertakenBy(SourceConnection other) {
        long asked = askedNanos;
        return asked - answeredNanos > 0 && other.answeredNanos - asked > OVERTAKEN_AFTER.toNanos();
    }
}
