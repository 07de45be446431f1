package io.lattice.cli.backup.undo;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.util.stream.LongStream;

/// Finds the keys that a plan is to restore, but that somebody has deleted since the planning began.
/// The guard of a write cannot find them, because it can test only that a key is absent.
final class Recreations {

    private final EtcdClient cluster;
    private final Prefix prefix;
    private DeletedKeys absent = new DeletedKeys(LongStream.empty());

    /// The last revision whose deletions are noted.
    private long read;

    private boolean complete = true;

    /// Prepares to read the deletions after a revision.
    Recreations(EtcdClient cluster, Prefix prefix, long revision) {
        this.cluster = cluster;
        this.prefix = prefix;
        this.read = revision;
    }

    /// Takes the keys to restore from a plan, and reads the deletions up to the present.
    void begin(StepFile plan) throws IOException, InterruptedException {
        LongStream.Builder fingerprints = LongStream.builder();
        Sequence<KeyStep> restores = plan.read(Verdict.RESTORE::equals);
        for (KeyStep step = restores.next(); step != null; step = restores.next()) {
            fingerprints.add(DeletedKeys.fingerprint(step.key()));
        }
        absent = new DeletedKeys(fingerprints.build());
        readUpTo(cluster.history().getRevision());
    }

    /// Reads the deletions before a revision that the undo itself has made.
    void readBefore(long own) throws IOException, InterruptedException {
        readUpTo(own - 1);
        read = own;
    }

    private void readUpTo(long last) throws IOException, InterruptedException {
        while (read < last && !absent.isEmpty()) {
            try (PastChanges deletions = PastChanges.deletions(cluster, prefix, read + 1, last)) {
                for (KeyValue key = deletions.next(); key != null; key = deletions.next()) {
                    absent.noteLaterDeletion(key.getKey());
                }
                read = last;
            } catch (EtcdException e) {
                if (!e.isCompacted()) {
                    throw e;
                }
                // The undo goes on, because its plan may now be the only copy of the old values.
                complete = false;
                read = Math.max(read + 1, cluster.history().getCompactRevision() - 1);
            }
        }
    }

    boolean includes(KeyStep write) {
        return absent.wasDeletedAgain(write.key());
    }

    /// Returns false if some revisions were compacted before they could be read.
    boolean isComplete() {
        return complete;
    }
}
