package io.lattice.server.adoption;

import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.rpc.Proposals;
import io.lattice.proto.command.AdoptionStep;
import io.lattice.proto.store.Adoption;
import io.lattice.proto.store.AdoptionReport;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.ClockSetback;
import io.lattice.proto.store.HashComparison;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Collects what the leader learns about etcd, and replicates it each second if it has changed. Every node can then
/// describe the adoption, and the next leader continues from there. Thread-safe. One thread runs it.
final class AdoptionReporter implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(AdoptionReporter.class);

    private static final Duration PAUSE = Duration.ofSeconds(1);
    private static final Duration HOLDING_PAUSE = Duration.ofMillis(100);
    private static final Duration MARK_TIMEOUT = Duration.ofSeconds(10);

    private final AdoptedTenant tenant;

    /// Keeps the reports in their order.
    private final Lock publishing = new ReentrantLock();

    /// Guarded by this.
    private final AdoptionReport.Builder report;

    AdoptionReporter(AdoptedTenant tenant) {
        this.tenant = tenant;
        this.report = tenant.adoption().getReport().toBuilder();
    }

    synchronized void update(Consumer<AdoptionReport.Builder> change) {
        change.accept(report);
        if (!tenant.group().has(FeatureLevel.BRIDGED_GAPS)) {
            report.clearGivingWay().getDirectBuilder().clearDetails();
        }
    }

    synchronized AdoptionReport latest() {
        return report.build();
    }

    /// Records the hashes that were just compared with etcd's.
    ///
    /// @param interval the time until the next comparison
    void noteComparison(HashComparison.Builder found, Duration interval) {
        long now = Instant.now().getEpochSecond();
        found.setSecond(now).setNextSecond(now + interval.toSeconds());
        if (found.getOwnHash() == found.getSourceHash()) {
            update(known -> known.setComparison(found).setEqualSecond(now));
            return;
        }
        found.addMembersBuilder()
                .setEndpoint(latest().getEndpoint())
                .setHash(found.getSourceHash());
        LOG.error("tenant {}: {}.", tenant.name(), AdoptionVerdict.difference(found));
        update(known -> known.setComparison(found));
    }

    @Override
    public void run() {
        try {
            while (true) {
                try {
                    publish();
                } catch (RuntimeException e) {
                    LOG.debug("the report about tenant {} is tried again", tenant.name(), e);
                }
                Thread.sleep(
                        AdoptionVerdict.holdsClients(tenant.adoption().getReport())
                                ? HOLDING_PAUSE
                                : PAUSE);
            }
        } catch (InterruptedException e) {
            LOG.debug("this node no longer follows etcd", e);
        }
    }

    /// Ends the proofs of all connections to etcd, and returns once that is in the log.
    void beginLineage() throws InterruptedException {
        if (tenant.group().has(FeatureLevel.LINEAGES)) {
            update(known -> known.setLineage(known.getLineage() + 1));
            publish();
        }
    }

    private void publish() throws InterruptedException {
        publishing.lockInterruptibly();
        try {
            publishLatest();
        } finally {
            publishing.unlock();
        }
    }

    private void publishLatest() throws InterruptedException {
        AdoptionReport latest = latest();
        Adoption known = tenant.adoption();
        // The report comes second, because it makes the next leader forget the lag.
        if (tenant.state().isFollowing()) {
            recordLag(
                    AdoptionVerdict.currentSecond(known, known.getReport()),
                    AdoptionVerdict.currentSecond(known, latest));
        }
        if (!latest.equals(known.getReport())) {
            var _ = tenant.apply(AdoptionStep.newBuilder().setReport(latest));
        }
    }

    private void recordLag(long before, long current) throws InterruptedException {
        Keyspace state = tenant.state();
        long now = Instant.now().getEpochSecond();
        List<ClockSetback> known = state.backup().getSetbacksList();
        List<ClockSetback> updated =
                LagPeriods.updated(known, before, current, state.markedSecond(), now);
        if (updated.equals(known)) {
            return;
        }
        // The request makes even an idle tenant write a segment that names the period.
        CompletableFuture<BackupMark> changed =
                Proposals.changeMark(
                        tenant.group(),
                        tenant.route(),
                        mark ->
                                tenant.state().isFollowing() && mark.getSetbacksList().equals(known)
                                        ? mark.clearSetbacks()
                                                .addAllSetbacks(updated)
                                                .setRequests(mark.getRequests() + 1)
                                        : null);
        var _ = Blocking.await(changed, Blocking.deadline(MARK_TIMEOUT));
    }
}
