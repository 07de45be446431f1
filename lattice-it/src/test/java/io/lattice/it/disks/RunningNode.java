package io.lattice.it.disks;

import io.lattice.proto.etcdserverpb.HashKVRequest;
import java.io.IOException;

/// The scenarios of a lone node that serves writes.
final class RunningNode {
    private RunningNode() {}

    /// The log outgrows its segment.
    static final class NewSegment extends Scenario {
        private final LogFiles segments = new LogFiles(victim.node());
        private long newest;

        NewSegment(Site site) {
            super(site, 1, "");
        }

        @Override
        void prepare() throws IOException {
            newest = segments.starts().getLast();
        }

        @Override
        boolean advance() throws IOException {
            return writes.put(writer())
                    && Writes.ballast(writer(), 1)
                    && segments.starts().getLast() > newest;
        }
    }

    /// Work that ends when the node deletes the segments that a checkpoint covers.
    private abstract static class UntilPurged extends Scenario {
        private final LogFiles segments = new LogFiles(victim.node());
        private final String folder;
        private long oldest;

        /// @param folder the folder whose files belong to the scenario
        UntilPurged(Site site, String configuration, String folder) {
            super(site, 1, configuration + PURGES);
            this.folder = folder;
        }

        /// A start on a flushed store makes a checkpoint, and the new term closes a segment.
        @Override
        void setUp() throws IOException {
            super.setUp();
            victim.await("it has a state", () -> writes.put(writer()));
            victim.process().terminate(Victim.LIMIT);
            super.setUp();
        }

        @Override
        String files() {
            return victim.node().directory().resolve(folder) + "/*";
        }

        @Override
        void prepare() throws IOException {
            oldest = segments.starts().getFirst();
        }

        boolean isPurged() throws IOException {
            return segments.starts().getFirst() > oldest;
        }
    }

    /// The node purges its log. [Checkpoint] has the files of the checkpoint before that.
    static final class Purge extends UntilPurged {
        Purge(Site site) {
            super(site, CHECKPOINTS, "wal");
        }

        @Override
        boolean advance() throws IOException {
            return isPurged() || (writes.put(writer(), 20) && isPurged());
        }
    }

    /// The store writes its memory to tables, after 32 MiB of log. [NewSegment] and [Purge] have
    /// the log's files.
    static final class Flush extends UntilPurged {
        Flush(Site site) {
            super(site, "", "data");
        }

        @Override
        boolean advance() throws IOException {
            return isPurged()
                    || (writes.put(writer()) && Writes.ballast(writer(), 5) && isPurged());
        }
    }

    /// The node reads its history from tables that are in no cache.
    static final class Scan extends Scenario {
        Scan(Site site) {
            super(site, 1, "");
        }

        @Override
        String files() {
            return victim.node().directory() + "/data/*.sst";
        }

        @Override
        void prepare() {
            victim.await("it has a history", () -> writes.put(writer(), 5));
            victim.rewriteTables();
        }

        @Override
        boolean advance() {
            return writer().maintenance(Writes.TIMEOUT_SECONDS)
                    .hashKV(HashKVRequest.getDefaultInstance())
                    .hasHeader();
        }
    }

    /// The node copies its store.
    static final class Checkpoint extends Scenario {
        private static final String MADE = "made a checkpoint";

        private long before;

        Checkpoint(Site site) {
            super(site, 1, CHECKPOINTS);
        }

        @Override
        void prepare() {
            before = victim.countInLog(MADE);
        }

        @Override
        boolean advance() {
            return writes.put(writer(), 20) && victim.countInLog(MADE) > before;
        }
    }
}
