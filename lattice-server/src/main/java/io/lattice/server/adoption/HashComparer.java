package io.lattice.server.adoption;

import io.grpc.StatusRuntimeException;
import io.lattice.proto.etcdserverpb.HashKVResponse;
import io.lattice.proto.store.HashComparison;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.backup.SnapshotExport;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.KeyspaceHash;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Compares the copy's HashKV with etcd's. A member of etcd applies no writes while it computes that hash, which takes
/// seconds for a gigabyte. Only a small etcd is therefore asked for it. A larger one is hashed here, from a snapshot.
///
/// One thread at a time compares. Any thread may call [#holdsCompactions].
final class HashComparer {
    private static final Logger LOG = LoggerFactory.getLogger(HashComparer.class);

    private static final long SMALL_BYTES_MAX = 32 << 20;
    private static final Duration POLL_PAUSE = Duration.ofMillis(50);

    private final AdoptedTenant tenant;
    private final SourceCluster source;
    private final SourceMember member;
    private final SourceSnapshots snapshots;
    private final AdoptionReporter reporter;

    /// Whether the copy's compactions are held back. It can be hashed as if it were compacted further, but not less.
    private volatile boolean comparing;

    /// Supplies etcd's hash once the copy has the same state.
    private interface SourceHash {
        int compute(ReadView copy, BooleanSupplier stopped) throws IOException;
    }

    HashComparer(
            AdoptedTenant tenant,
            SourceCluster source,
            SourceMember member,
            SourceSnapshots snapshots,
            AdoptionReporter reporter) {
        this.tenant = tenant;
        this.source = source;
        this.member = member;
        this.snapshots = snapshots;
        this.reporter = reporter;
    }

    boolean holdsCompactions() {
        return comparing;
    }

    void compareIfDue() throws IOException, InterruptedException {
        boolean small = isSmall();
        if (!isDue() || !(small || snapshots.isRested())) {
            return;
        }
        comparing = true;
        try {
            if (small) {
                compareByCall();
            } else {
                snapshots.fetch(member, this::compareBySnapshot);
            }
        } finally {
            comparing = false;
        }
    }

    /// Uses a snapshot that was just imported, if that saves etcd another one.
    void offer(SnapshotExport imported) throws IOException, InterruptedException {
        if (isDue() && !isSmall()) {
            compareBySnapshot(imported);
        }
    }

    /// Checks that a snapshot has the copy's history up to a revision, and may therefore continue it.
    void requireSameHistory(SnapshotExport snapshot, long revision)
            throws IOException, InterruptedException {
        if (snapshot.compactRevision() < tenant.state().compactRevision()) {
            throw SourceException.restored(
                    "it lacks the compaction at revision " + tenant.state().compactRevision());
        }
        HashComparison.Builder found = compare(snapshot, revision);
        if (found.getOwnHash() != found.getSourceHash()) {
            throw SourceException.restored(
                    "up to revision %d, the history of %s differs from the copy"
                            .formatted(revision, member.endpoint()));
        }
    }

    /// Returns whether a hash or a snapshot costs etcd little.
    boolean isSmall() {
        return reporter.latest().getUsedBytes() <= SMALL_BYTES_MAX;
    }

    private boolean isDue() {
        HashComparison last = reporter.latest().getComparison();
        long now = Instant.now().getEpochSecond();
        // The interval may have been changed, or the clock set back.
        return now >= Math.min(last.getNextSecond(), last.getSecond() + intervalSeconds())
                || now < last.getSecond();
    }

    private long intervalSeconds() {
        return source.access().config().compareInterval().toSeconds();
    }

    /// Asks for etcd's newest revision, because it may respond to a given one with a hash from before its last compaction.
    private void compareByCall() throws IOException, InterruptedException {
        HashKVResponse theirs = member.hash(0);
        HashComparison.Builder found =
                compare(
                        theirs.getHeader().getRevision(),
                        theirs.getCompactRevision(),
                        (_, _) -> theirs.getHash());
        if (found.getOwnHash() != found.getSourceHash()) {
            addMembers(found, theirs);
        }
        report(found);
    }

    private void compareBySnapshot(SnapshotExport snapshot)
            throws IOException, InterruptedException {
        report(compare(snapshot, snapshot.changes(_ -> {})));
    }

    private HashComparison.Builder compare(SnapshotExport snapshot, long revision)
            throws IOException, InterruptedException {
        long compacted = snapshot.compactRevision();
        boolean settled = snapshot.isSettled();
        return compare(
                revision,
                compacted,
                (copy, stopped) -> {
                    KeyspaceHash hash =
                            KeyspaceHash.ofOriginal(
                                    copy, tenant.keyspace(), revision, compacted, stopped);
                    var _ =
                            snapshot.changes(record -> {
                                if (record.getChange().getRevision() <= revision) {
                                    hash.addOriginal(record.getChange(), settled);
                                }
                            });
                    return hash.value();
                });
    }

    /// Waits until the copy has all of a revision, and hashes both sides.
    private HashComparison.Builder compare(long revision, long compacted, SourceHash theirs)
            throws IOException, InterruptedException {

        while (true) {
            StateStore store = tenant.group().store();
            try (ReadView view = store.view()) {
                Keyspace state = view.keyspaces().get(tenant.keyspace());
                if (state.compactRevision() > compacted) {
                    throw new SourceException(
                            "%s: found the compact revision %d; allowed %d or more"
                                    .formatted(
                                            member.endpoint(), compacted, state.compactRevision()));
                }
                if (state.completeRevision() >= revision) {
                    BooleanSupplier stopped = tenant.stopsReading(store);
                    return HashComparison.newBuilder()
                            .setRevision(revision)
                            .setOwnHash(
                                    KeyspaceHash.of(view, state.id(), revision, compacted, stopped))
                            .setSourceHash(theirs.compute(view, stopped));
                }
            }
            Thread.sleep(POLL_PAUSE);
        }
    }

    private void report(HashComparison.Builder found) {
        reporter.noteComparison(found, member, source.access().config().compareInterval());
    }

    /// Adds the hashes of etcd's members, which may differ from each other. Only one of them works at a time.
    private void addMembers(HashComparison.Builder found, HashKVResponse first) {
        for (SourceMember other : source.members()) {
            try {
                HashKVResponse hash =
                        other.equals(member) ? first : other.hash(found.getRevision());
                if (hash.getCompactRevision() == first.getCompactRevision()) {
                    found.addMembersBuilder().setEndpoint(other.endpoint()).setHash(hash.getHash());
                }
            } catch (StatusRuntimeException e) {
                LOG.warn("a member of etcd was not compared: {}", SourceException.describe(e));
            }
        }
    }
}
