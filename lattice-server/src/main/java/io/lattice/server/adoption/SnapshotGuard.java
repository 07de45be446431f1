package io.lattice.server.adoption;

import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.etcdserverpb.StatusResponse;
import java.net.URI;
import java.time.Duration;

/// Watches a member while it sends a snapshot, and ends the download before etcd's own clients suffer. The member reuses
/// no freed page meanwhile, and a defragmentation waits for the snapshot while it blocks all calls. One thread uses a guard.
final class SnapshotGuard implements AutoCloseable {
    private static final Duration PAUSE = Duration.ofMillis(250);
    private static final Duration RESPONSE_TIME_MAX = Duration.ofSeconds(2);

    /// The growth since the last check must fit this many times more.
    private static final int CHECKS_AHEAD = 20;

    private static final int CONNECTIONS_MAX = 12;
    private static final long DEFAULT_QUOTA_BYTES = 2L << 30;

    private final SourceMember observer;
    private final long quotaBytes;
    private final long bytesMax;
    private long usedBytes = Long.MAX_VALUE;
    private Deadline due = Blocking.deadline(Duration.ZERO);

    SnapshotGuard(SourceAccess access, SourceMember member, StatusResponse status)
            throws SourceException, InterruptedException {
        try (SourceMetrics metrics = access.openMetrics()) {
            this.quotaBytes = orAssumed(metrics.quotaBytes(status), status);
        }
        this.bytesMax = bytesMax(status, quotaBytes);
        this.observer = connect(access, member.endpoint(), status.getHeader().getMemberId());
    }

    /// Replaces an unknown quota by etcd's default, or by the largest that etcd suggests if the file is above that.
    static long orAssumed(long quotaBytes, StatusResponse status) {
        long assumed = status.getDbSize() < DEFAULT_QUOTA_BYTES ? DEFAULT_QUOTA_BYTES : 8L << 30;
        return quotaBytes == 0 ? assumed : quotaBytes;
    }

    /// Returns the size to which a snapshot may let etcd's file grow.
    static long bytesMax(StatusResponse status, long quotaBytes) {
        return Math.max(status.getDbSize(), quotaBytes - quotaBytes / 20);
    }

    /// Opens a second connection, on which no response waits behind the snapshot. A balancer may need several tries.
    private static SourceMember connect(SourceAccess access, String endpoint, long id)
            throws SourceException {
        for (int i = 0; i < CONNECTIONS_MAX; i++) {
            SourceMember other = access.connect(URI.create(endpoint));
            try {
                if (other.status().getHeader().getMemberId() == id) {
                    return other;
                }
            } catch (StatusRuntimeException e) {
                other.close();
                throw e;
            }
            other.close();
        }
        throw new SourceException(endpoint + " no longer leads to the followed member");
    }

    /// Throws if the download has to end, and returns the time of the next check.
    Deadline checkIfDue() throws SourceException {
        if (!due.isExpired()) {
            return due;
        }
        StatusResponse status = observer.status(RESPONSE_TIME_MAX);
        long growth = Math.max(0, status.getDbSizeInUse() - usedBytes);
        usedBytes = status.getDbSizeInUse();
        // An etcd with an alarm refuses writes anyway.
        if (Math.max(status.getDbSize(), usedBytes + CHECKS_AHEAD * growth) > bytesMax
                && SourceCluster.alarms(status).isEmpty()) {
            throw new SourceException(
                    "etcd's database at %s is growing towards its quota: %d bytes are in use, and it must stay well below %d during a snapshot. Compact etcd, or raise its quota of %d bytes."
                            .formatted(observer.endpoint(), usedBytes, bytesMax, quotaBytes));
        }
        due = Blocking.deadline(PAUSE);
        return due;
    }

    @Override
    public void close() {
        observer.close();
    }
}
