package io.lattice.server.backup.undo;

import com.google.protobuf.ByteString;
import io.lattice.proto.admin.DescribeHistoryResponse;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.server.client.EtcdClient;
import io.lattice.server.terminal.KeyText;
import io.lattice.statemachine.keyspace.Revision;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;

/// Lists the revisions in a cluster's history that deleted the most keys, so that a user can find
/// the one to undo.
public final class Deletions {
    private static final int LISTED_MAX = 10;

    private record Deletion(long revision, long keys, ByteString firstKey) {}

    private Deletions() {}

    /// Prints the largest deletions below a prefix, newest first. Of equal ones, it prefers the newer.
    public static void list(EtcdClient cluster, Prefix prefix, PrintWriter out)
            throws IOException, InterruptedException {
        DescribeHistoryResponse history = cluster.history();
        long first = Math.max(history.getCompactRevision(), Revision.EMPTY);
        Queue<Deletion> largest = largest(cluster, prefix, first, history.getRevision());
        out.println(
                "lattice: %s in revisions %d to %d of tenant %s"
                        .formatted(
                                largest.isEmpty() ? "nothing was deleted" : "the largest deletions",
                                first,
                                history.getRevision(),
                                history.getTenant()));
        if (!largest.isEmpty()) {
            out.printf("%12s %10s  %s%n", "REVISION", "KEYS", "FIRST KEY");
        }
        largest.stream()
                .sorted(Comparator.comparingLong(Deletion::revision).reversed())
                .forEach(one ->
                        out.printf(
                                "%12d %10d  %s%n",
                                one.revision(), one.keys(), KeyText.of(one.firstKey())));
        if (first > Revision.EMPTY) {
            out.println("lattice: older revisions are compacted; undo those with --to TIME");
        }
    }

    private static Queue<Deletion> largest(EtcdClient cluster, Prefix prefix, long first, long last)
            throws IOException, InterruptedException {
        Queue<Deletion> largest =
                new PriorityQueue<>(
                        Comparator.comparingLong(Deletion::keys)
                                .thenComparingLong(Deletion::revision));
        try (PastChanges deleted = PastChanges.deletions(cluster, prefix, first, last)) {
            KeyValue next = deleted.next();
            while (next != null) {
                KeyValue head = next;
                long keys = 0;
                while (next != null && next.getModRevision() == head.getModRevision()) {
                    keys++;
                    next = deleted.next();
                }
                largest.add(new Deletion(head.getModRevision(), keys, head.getKey()));
                if (largest.size() > LISTED_MAX) {
                    largest.remove();
                }
            }
        }
        return largest;
    }
}
