package io.lattice.server.migrate;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.proto.mvccpb.Event;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.server.migrate.KeyWriter.Change;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Makes one cluster equal to another that is in use, and keeps it so. Compares first, and writes only what differs: so it may end at any
/// time, and begin again. Belongs to one thread.
public final class Migration implements AutoCloseable {
    private static final Comparator<ByteString> ORDER =
            ByteString.unsignedLexicographicalComparator();
    private static final String LEASE_ENDED =
            "a lease has ended in the new cluster only: comparing all keys again";
    private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final EtcdClient from;
    private final EtcdClient to;
    private final String endpoints;
    private final PrintWriter out;
    private final LeaseCopies leases;
    private long reportedNanos = System.nanoTime();

    /// @param out is told how far it is
    /// @throws IOException if certificates can't be used
    public Migration(ClusterAddress from, ClusterAddress to, PrintWriter out) throws IOException {
        this.from = new EtcdClient(from);
        this.to = new EtcdClient(to);
        this.endpoints =
                from.endpoints().stream()
                        .map(URI::toString)
                        .sorted()
                        .collect(Collectors.joining(","));
        this.out = out;
        this.leases = new LeaseCopies(this.from, this.to);
    }

    /// Copies all keys and leases, and then each change.
    ///
    /// @param overwrite whether the new cluster may hold keys that no migration from the old one has written: they are lost
    /// @param once whether to end when all is copied that was there at that time
    /// @throws IOException if a cluster refuses something, or doesn't answer for long, or if others write to the new one
    public void run(boolean overwrite, boolean once) throws IOException, InterruptedException {
        long id = from.range(all().setCountOnly(true)).getHeader().getClusterId();
        // Small clusters that were started alike have the same id.
        String origin = "cluster %x at %s".formatted(id, endpoints);
        KeyWriter writer = KeyWriter.open(to, origin, overwrite);
        requireTwoClusters(writer);
        out.println(
                "not copied: revisions and versions of the keys, what they were before, users and roles");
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
                                ? "what comes next was compacted meanwhile: comparing all keys again"
                                : LEASE_ENDED);
            }
        }
    }

    private void requireTwoClusters(KeyWriter writer) throws IOException, InterruptedException {
        RangeResponse marked = from.range(RangeRequest.newBuilder().setKey(KeyWriter.MARK));
        if (marked.getKvsCount() > 0 && writer.hasWritten(marked.getKvs(0))) {
            throw new IOException("--to: found the cluster of --from; allowed another one");
        }
    }

    private static RangeRequest.Builder all() {
        return RangeRequest.newBuilder().setKey(EtcdClient.EDGE).setRangeEnd(EtcdClient.EDGE);
    }

    /// Makes the new cluster equal to what the old one is now.
    ///
    /// @return at which revision that is
    private long copy(KeyWriter writer) throws IOException, InterruptedException {
        writer.restart();
        // Before the new cluster is read: keys of a lease that has ended there are missing then,
        // and written.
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
                out.printf("%,d of %,d keys%n", compared, counted.getCount());
            }
        }
        writer.flush();
        out.printf(
                "copied: %,d keys, of which %,d were written, and %,d others deleted%n",
                compared, written, deleted);
        return revision;
    }

    /// Which of two keys comes first; one that isn't there comes last.
    private static int order(@Nullable KeyValue left, @Nullable KeyValue right) {
        if (left == null || right == null) {
            return left == null ? 1 : -1;
        }
        return ORDER.compare(left.getKey(), right.getKey());
    }

    /// What makes a key as it should be; null if nothing has to.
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

    /// A key whose lease has just ended is about to be deleted, and gets none.
    private long leaseOf(KeyValue key) throws IOException, InterruptedException {
        long lease = key.getLease();
        return lease != 0 && leases.hold(lease) ? lease : 0;
    }

    /// Copies each change behind a revision.
    ///
    /// @return true if that is all; false if keys have to be compared again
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
            out.printf("all is copied up to revision %d%n", changes.reached());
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

    /// Changes of one revision are written together.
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

    /// Tells how far behind the new cluster is, if that has changed.
    ///
    /// @return the revision that was told
    private long report(long reached, long told) throws IOException, InterruptedException {
        long behind = Math.max(0, from.revision() - reached);
        if (behind > 0) {
            out.printf("%,d revisions behind%n", behind);
            return 0;
        }
        if (reached != told) {
            out.printf("in step at revision %d%n", reached);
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
