package io.lattice.server.adoption;

import com.google.common.collect.Lists;
import io.lattice.proto.command.AdoptionStep;
import io.lattice.proto.store.AdoptionReport;
import io.lattice.proto.store.SwitchAttempt;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.backup.SnapshotComparison;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.lease.LeaseReader;
import io.lattice.statemachine.mvcc.ReadView;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;

/// A leader's work between a switch and `lattice adopt finish`. It first does what would have prolonged the pause: it
/// seals the fence, gives the leases their remaining times, and compares the hashes. It then checks that etcd stays
/// fenced. One thread runs it.
record FormerSource(
        AdoptedTenant tenant,
        SourceAccess access,
        SourceMember member,
        SourceSnapshots snapshots,
        AdoptionReporter reporter) {
    private static final Duration CHECK_PAUSE = Duration.ofSeconds(5);
    private static final int LEASES_PER_STEP = 1_024;

    /// Runs until something fails.
    void run() throws IOException, InterruptedException {
        SwitchAttempt done = tenant.attempt();
        while (true) {
            SourceFence.requireUnchanged(member, done);
            if (!reporter.latest().getSettled()) {
                boolean fenced = isFenced();
                if (fenced) {
                    SourceFence.seal(member, done);
                }
                settle(done.getRevision(), fenced);
            }
            if (!isFenced()) {
                throw new SourceException(
                        "the old etcd accepts writes again, because the CORRUPT alarm that fenced it at the switch is gone. Run `lattice adopt finish` to fence it again.");
            }
            reporter.update(AdoptionReport.Builder::clearFailure);
            Thread.sleep(CHECK_PAUSE);
        }
    }

    private boolean isFenced() {
        return SourceFence.count(member.status()) > 0;
    }

    private void settle(long revision, boolean fenced) throws IOException, InterruptedException {
        StateStore store = tenant.group().store();
        BooleanSupplier stopped = tenant.stopsReading(store);
        int keyspace = tenant.keyspace();
        // The view comes first, because a client's compaction would make the hashes incomparable.
        try (ReadView view = store.view()) {
            // An etcd without the fence may be a restored one, whose leases nobody has renewed.
            List<Long> leases = fenced ? new LeaseReader(view, keyspace).ids() : List.of();
            for (List<Long> ids : Lists.partition(leases, LEASES_PER_STEP)) {
                inheritTimes(ids);
            }
            if (view.compactRevision(keyspace) <= member.compactRevision(Revision.EMPTY)) {
                snapshots.fetch(
                        access,
                        member,
                        snapshot ->
                                reporter.noteComparison(
                                        SnapshotComparison.hashes(
                                                snapshot, view, keyspace, revision, stopped),
                                        Duration.ZERO));
            }
        }
        reporter.update(report -> report.setSettled(true));
    }

    private void inheritTimes(List<Long> ids) throws InterruptedException {
        AdoptionStep.LeaseTimes.Builder times = AdoptionStep.LeaseTimes.newBuilder();
        LeaseFollower.askAll(member, ids)
                .forEach((id, lease) -> {
                    if (lease.getGrantedTTL() > 0) {
                        times.addIds(id)
                                .addGranted(lease.getGrantedTTL())
                                .addRemaining(Math.max(0, lease.getTTL()));
                    }
                });
        var _ = tenant.apply(AdoptionStep.newBuilder().setLeaseTimes(times));
    }
}
