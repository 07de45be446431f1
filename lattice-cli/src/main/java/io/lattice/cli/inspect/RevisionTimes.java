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
            throw new IOException(
                    Moments.describe(history.getSetback())
                            + ". Choose another time, or give a revision number instead.");
        }
        if (history.getRevisionAt() == 0) {
            String reason =
                    history.getEarliestSecond() == 0
                            ? "the history records no times. Give a revision number instead."
                            : "the history begins at %s. Give that time or a later one."
                                    .formatted(Moments.format(history.getEarliestSecond()));
            throw new IOException(
                    "cannot find the revision at %s: %s".formatted(Moments.format(second), reason));
        }
        return history.getRevisionAt();
    }
}
