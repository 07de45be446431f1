package io.lattice.cli.migrate;

import com.google.common.math.LongMath;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.cli.client.KeyPages;
import io.lattice.cli.migrate.KeyWriter.Change;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.proto.mvccpb.Event;
import io.lattice.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Copies the keys and leases of a live source cluster into a target cluster, and then keeps the
/// target synchronized, unless a single pass was requested. Revisions, key history, users and roles
/// are not copied.
///
/// It compares the clusters first and writes only the differences, so it can be interrupted and
/// restarted at any time. Unless it is asked to overwrite the target, it refuses to start if other
/// clients have put keys there. Confined to one thread.
public final class Migration implements AutoCloseable {
    private static final Comparator<ByteString> ORDER =
            ByteString.unsignedLexicographicalComparator();
    private static final String LEASE_ENDED =
            "a lease expired or was revoked in the new cluster, but still exists in the old one; comparing all keys again";
    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final EtcdClient from;
    private final EtcdClient to;
    private final String endpoints;
    private final PrintWriter out;
    private final LeaseCopies leases;
    private long reportedNanos = System.nanoTime();

    /// Creates a migration between two clusters.
    ///
    /// @param out receives progress messages
    /// @throws IOException if the certificates cannot be used
    public Migration(ClusterAddress from, ClusterAddress to, PrintWriter out) throws IOException {
        this.from = new EtcdClient(from);
        this.to = new EtcdClient(to);
        this.endpoints =
                from.endpoints().stream()
                        .map(URI::toString)
                        .sorted()
                        .collect(Collectors.joining(","));
        this.out = out;
        this.leases = new LeaseCopies(this.from, this.to, out);
    }

    /// Copies all keys and leases, and then replicates each change.
    ///
    /// @param overwrite whether the target may hold keys that no migration from this source has
    ///     written; such keys are lost
    /// @param once whether to return after catching up with the revision that the source had at the
    ///     end of the initial copy
    /// @param bump how far above the source's revision the target begins; 0 leaves its revision as it is
    /// @throws IOException if a cluster rejects a request or does not respond for a long time, or
    ///     if other clients write to the target
    public void run(boolean overwrite, boolean once, long bump)
            throws IOException, InterruptedException {
        ResponseHeader source = from.range(all().setCountOnly(true)).getHeader();
        // The id alone is ambiguous: small clusters started with the same options share it.
        String origin = "cluster %x at %s".formatted(source.getClusterId(), endpoints);
        TargetRevision revision = new TargetRevision(to);
        if (bump > 0) {
            revision.raiseIfUnused(LongMath.saturatedAdd(source.getRevision(), bump));
        }
        if (!overwrite) {
            KeyWriter.requireOwn(to, origin);
        }
        if (bump > 0) {
            revision.requireAbove(source.getRevision());
        }
        KeyWriter writer = KeyWriter.open(to, origin);
        requireTwoClusters(writer);
        out.println("not copied: the keys' revisions, versions and history, and users and roles");
        boolean done = false;
        while (!done) {
            try {
                done = follow(writer, copy(writer), once);
            } catch (EtcdException e) {
                if (!e.isCompacted() && !e.hasCode(Status.Code.NOT_FOUND)) {
                    throw e;
                }
                out.println(
                        e.isCompacted()
                                ? "the old cluster compacted revisions that were not copied yet; comparing all keys again"
                                : LEASE_ENDED);
            }
        }
    }

    private void requireTwoClusters(KeyWriter writer) throws IOException, InterruptedException {
        RangeResponse marked = from.range(RangeRequest.newBuilder().setKey(KeyWriter.MARK));
        if (marked.getKvsCount() > 0 && writer.hasWritten(marked.getKvs(0))) {
            throw new IOException(
                    "--from and --to are the same cluster. Pass the endpoints of the new cluster to --to.");
        }
    }

    private static RangeRequest.Builder all() {
        return RangeRequest.newBuilder().setKey(EtcdClient.EDGE).setRangeEnd(EtcdClient.EDGE);
    }

    /// Makes the target cluster equal to the source at its current revision.
    ///
    /// @return the source revision that was copied
    private long copy(KeyWriter writer) throws IOException, InterruptedException {
        writer.restart();
        // Runs before the target is read, so that the keys of a lease that has expired there show
        // up as missing and are written again.
        leases.follow();
        var _ = leases.takeLost();
        RangeResponse counted = from.range(all().setCountOnly(true));
        long revision = counted.getHeader().getRevision();
        out.printf("copying %,d keys at revision %d%n", counted.getCount(), revision);
        KeyPages wanted = new KeyPages(from, revision);
        KeyPages present = new KeyPages(to, 0);
        KeyValue old = wanted.next();
        KeyValue copy = present.next();
        long compared = 0;
        long written = 0;
        long deleted = 0;
        while (old != null || copy != null) {
            int order = order(old, copy);
            if (old != null && order <= 0) {
                Change put = difference(old, order == 0 ? copy : null);
                if (put != null) {
                    writer.write(List.of(put));
                    written++;
                }
                compared++;
                old = wanted.next();
            } else if (copy != null && !copy.getKey().equals(KeyWriter.MARK)) {
                writer.write(List.of(Change.delete(copy.getKey())));
                deleted++;
            }
            if (copy != null && order >= 0) {
                copy = present.next();
            }
            if (isReportDue()) {
                out.printf("compared %,d of %,d keys%n", compared, counted.getCount());
            }
        }
        writer.flush();
        out.printf(
                "copied: %,d keys compared, %,d written, %,d extra keys deleted from the new cluster%n",
                compared, written, deleted);
        return revision;
    }

    /// Compares two keys. A null key sorts last.
    private static int order(@Nullable KeyValue left, @Nullable KeyValue right) {
        if (left == null || right == null) {
            return left == null ? 1 : -1;
        }
        return ORDER.compare(left.getKey(), right.getKey());
    }

    /// Returns the change that makes a key match the source, or null if none is needed.
    private @Nullable Change difference(KeyValue wanted, @Nullable KeyValue present)
            throws IOException, InterruptedException {
        if (wanted.getKey().equals(KeyWriter.MARK)) {
            return null;
        }
        long lease = leaseOf(wanted);
        return present != null
                        && present.getLease() == lease
                        && present.getValue().equals(wanted.getValue())
                ? null
                : Change.put(wanted, lease);
    }

    /// Returns the lease to attach to a key's copy. Returns 0 if the lease has just ended, because
    /// the key is then about to be deleted.
    private long leaseOf(KeyValue key) throws IOException, InterruptedException {
        long lease = key.getLease();
        return lease != 0 && leases.hold(lease) ? lease : 0;
    }

    /// Replicates each change after the given revision.
    ///
    /// @return true if the migration is complete; false if all keys must be compared again
    private boolean follow(KeyWriter writer, long copied, boolean once)
            throws IOException, InterruptedException {
        long last = once ? from.revision() : Long.MAX_VALUE;
        long told = -1;
        try (Changes changes = new Changes(from, copied + 1)) {
            while (changes.reached() < last) {
                WatchResponse response = changes.next();
                if (response != null) {
                    write(writer, response.getEventsList());
                }
                if (isReportDue() || (told < 0 && response == null)) {
                    leases.follow();
                    told = report(changes.reached(), told);
                }
                if (hasLostLease()) {
                    return false;
                }
            }
            leases.follow();
            if (hasLostLease()) {
                return false;
            }
            out.printf("everything is copied up to revision %d%n", changes.reached());
            return true;
        }
    }

    private boolean hasLostLease() throws IOException {
        boolean lost = leases.takeLost();
        if (lost) {
            out.println(LEASE_ENDED);
        }
        return lost;
    }

    /// Writes events to the target, keeping the changes of one revision together.
    private void write(KeyWriter writer, List<Event> events)
            throws IOException, InterruptedException {
        List<Change> together = new ArrayList<>();
        long revision = 0;
        for (Event event : events) {
            KeyValue key = event.getKv();
            if (key.getKey().equals(KeyWriter.MARK)) {
                continue;
            }
            if (key.getModRevision() != revision) {
                writer.write(together);
                together.clear();
                revision = key.getModRevision();
            }
            together.add(
                    event.getType() == Event.EventType.DELETE
                            ? Change.delete(key.getKey())
                            : Change.put(key, leaseOf(key)));
        }
        writer.write(together);
        writer.flush();
    }

    /// Prints how far the target lags. If it has caught up, prints that once per revision.
    ///
    /// @return the revision reported as synchronized, or 0 if the target lags
    private long report(long reached, long told) throws IOException, InterruptedException {
        long behind = Math.max(0, from.revision() - reached);
        if (behind > 0) {
            out.printf("%,d revisions behind%n", behind);
            return 0;
        }
        if (reached != told) {
            out.printf("in sync at revision %d%n", reached);
        }
        return reached;
    }

    private boolean isReportDue() {
        long now = System.nanoTime();
        if (now - reportedNanos < REPORT_NANOS) {
            return false;
        }
        reportedNanos = now;
        return true;
    }

    @Override
    public void close() {
        leases.close();
        from.close();
        to.close();
    }
}
