package io.lattice.server.adoption;

import com.google.common.collect.Comparators;
import io.grpc.Deadline;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.store.HashComparison;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.backup.SnapshotComparison;
import io.lattice.statemachine.backup.SnapshotExport;
import io.lattice.statemachine.mvcc.ReadView;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;

/// Compares the copy's HashKV with that of a snapshot. etcd itself is not asked for its hash, because a member applies no
/// writes while it computes that. One thread at a time compares, and any thread may call the other methods.
final class HashComparer {
    private static final Duration POLL_PAUSE = Duration.ofMillis(50);
    private static final Duration POSTPONED_MAX = Duration.ofHours(1);

    private final AdoptedTenant tenant;
    private final SourceSnapshots snapshots;
    private final AdoptionReporter reporter;

    /// Whether the copy's compactions are held back. It can be hashed as if it were compacted further, but not less.
    private volatile boolean comparing;

    private volatile String postponement = "";
    private volatile Deadline postponed = Blocking.deadline(Duration.ZERO);

    HashComparer(AdoptedTenant tenant, SourceSnapshots snapshots, AdoptionReporter reporter) {
        this.tenant = tenant;
        this.snapshots = snapshots;
        this.reporter = reporter;
    }

    boolean holdsCompactions() {
        return comparing;
    }

    /// Returns why a comparison that is due was not made, or an empty string.
    String postponement() {
        return postponement;
    }

    void compareIfDue(SourceAccess access, SourceMember member)
            throws IOException, InterruptedException {
        if (!isDue(access) || !snapshots.isRested() || !postponed.isExpired()) {
            return;
        }
        comparing = true;
        try {
            snapshots.fetch(access, member, snapshot -> compare(access, snapshot));
        } catch (SourceException e) {
            postponement = "the comparison is postponed: " + SourceException.describe(e);
            postponed = Blocking.deadline(Comparators.min(interval(access), POSTPONED_MAX));
        } finally {
            comparing = false;
        }
    }

    private Duration interval(SourceAccess access) {
        return access.config().compareIntervalAt(snapshots.lastBytes());
    }

    boolean isDue(SourceAccess access) {
        HashComparison last = reporter.latest().getComparison();
        long now = Instant.now().getEpochSecond();
        // The interval may have been shortened, or the clock set back.
        long longest = access.config().compareIntervalAt(Long.MAX_VALUE).toSeconds();
        return now >= Math.min(last.getNextSecond(), last.getSecond() + longest)
                || now < last.getSecond();
    }

    /// Waits until the copy has all of a snapshot's revision, and reports both hashes.
    void compare(SourceAccess access, SnapshotExport snapshot)
            throws IOException, InterruptedException {
        long revision = snapshot.changes(_ -> {});
        while (tenant.state().completeRevision() < revision) {
            Thread.sleep(POLL_PAUSE);
        }
        StateStore store = tenant.group().store();
        try (ReadView view = store.view()) {
            reporter.noteComparison(
                    SnapshotComparison.hashes(
                            snapshot,
                            view,
                            tenant.keyspace(),
                            revision,
                            tenant.stopsReading(store)),
                    interval(access));
        }
        postponement = "";
    }
}
