package io.lattice.cli.inspect;

import io.lattice.cli.client.EtcdClient;
import io.lattice.proto.admin.DescribeHistoryResponse;
import io.lattice.server.time.Moments;
import java.io.IOException;

/// Finds the revision that a tenant had at a time.
public final class RevisionTimes {
    private RevisionTimes() {}

    /// Returns the revision at a time in seconds since 1970.
    ///
    /// @throws IOException if the history does not know it
    public static long revisionAt(EtcdClient cluster, long second)
            throws IOException, InterruptedException {
        DescribeHistoryResponse history = cluster.history(second);
        if (history.hasSetback()) {
            throw new IOException(Moments.describe(history.getSetback()));
        }
        if (history.getRevisionAt() == 0) {
            String allowed =
                    history.getEarliestSecond() == 0
                            ? "a revision, because the history records no times"
                            : "a time from %s on, where the history begins"
                                    .formatted(Moments.format(history.getEarliestSecond()));
            throw new IOException(
                    "found %s; allowed %s".formatted(Moments.format(second), allowed));
        }
        return history.getRevisionAt();
    }
}
