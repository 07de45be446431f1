package io.lattice.server.adoption;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.lattice.proto.history.KeyChange;

/// The changes of a revision that was copied only in part. No hash of the history covers them, so etcd must send them
/// again before the copy is continued. One thread uses an instance.
final class PartialRevision {
    private final long revision;
    private final Hasher copied = Hashing.sha256().newHasher();
    private final Hasher repeated = Hashing.sha256().newHasher();

    PartialRevision(long revision) {
        this.revision = revision;
    }

    void addCopied(KeyChange change) {
        copied.putBytes(change.toByteArray());
    }

    /// Takes a change of etcd whose position the copy has passed. Those of earlier revisions are ignored.
    void addRepeated(KeyChange change) {
        if (change.getRevision() == revision) {
            repeated.putBytes(change.toByteArray());
        }
    }

    /// Checks that etcd has repeated exactly the copied changes. It must be called only once.
    void requireRepeated() throws SourceException {
        if (!copied.hash().equals(repeated.hash())) {
            throw SourceException.restored(
                    "its revision %d differs from the copied one".formatted(revision));
        }
    }
}
