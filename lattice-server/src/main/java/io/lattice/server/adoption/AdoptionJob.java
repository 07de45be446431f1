package io.lattice.server.adoption;

import com.google.common.collect.Comparators;
import io.grpc.StatusRuntimeException;
import io.lattice.proto.command.AdoptionStep;
import io.lattice.proto.store.Adoption;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.io.IOException;
import java.time.Duration;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A leader's work on one adoption. It runs one [FollowSession] after another, and a [FormerSource] after the
/// switch, until its thread is interrupted.
final class AdoptionJob implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(AdoptionJob.class);

    private static final Duration PAUSE_MIN = Duration.ofMillis(250);
    private static final Duration PAUSE_MAX = Duration.ofSeconds(10);

    /// The longest pause after refused credentials. Relayed clients wait until the replaced files are read.
    private static final Duration LOGIN_PAUSE_MAX = Duration.ofSeconds(2);

    /// The pause while a limit is too low. The restart that raises the limit ends it.
    private static final Duration LIMIT_PAUSE = Duration.ofMinutes(10);

    private final AdoptedTenant tenant;
    private final AdoptionResources resources;
    private final SourceLink link;
    private final IntPredicate overQuota;
    private final SourceSnapshots snapshots;
    private final AdoptionReporter reporter;
    private final HashComparer hashes;
    private Duration pause = PAUSE_MIN;
    private String lastEndpoint = "";

    /// The revision after which a watch has failed to deliver the changes.
    private long undeliveredAfter = -1;

    AdoptionJob(
            AdoptedTenant tenant,
            AdoptionResources resources,
            SourceLink link,
            IntPredicate overQuota) {
        this.tenant = tenant;
        this.resources = resources;
        this.link = link;
        this.overQuota = overQuota;
        this.snapshots =
                new SourceSnapshots(
                        resources.scratch(),
                        () ->
                                tenant.state().hasSwitched()
                                        || AdoptionVerdict.hasClients(tenant.adoption()));
        this.reporter = new AdoptionReporter(tenant);
        this.hashes = new HashComparer(tenant, snapshots, reporter);
    }

    @Override
    public void run() {
        Thread reporting = Thread.ofVirtual().name("lattice-adopt-report").start(reporter);
        try {
            while (!reporter.latest().getStopped() && tenant.adoption().getId() == tenant.id()) {
                attempt();
            }
            // The backup of a stopped copy must go on saying that it lacks etcd's changes.
            reporting.join();
        } catch (InterruptedException e) {
            LOG.debug("this node no longer follows etcd", e);
        } finally {
            reporting.interrupt();
        }
    }

    private void attempt() throws InterruptedException {
        long began = System.nanoTime();
        try {
            follow();
        } catch (IOException | RuntimeException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException(e.getMessage());
            }
            report(e);
            if (SourceException.remedyOf(e) == SourceException.Remedy.SNAPSHOT) {
                undeliveredAfter = tenant.state().revision();
            }
            abortSwitch(e);
            boolean hasWorked = System.nanoTime() - began > PAUSE_MAX.toNanos();
            Duration longest = SourceMember.isUnauthorized(e) ? LOGIN_PAUSE_MAX : PAUSE_MAX;
            pause = hasWorked ? PAUSE_MIN : Comparators.min(pause.multipliedBy(2), longest);
            Thread.sleep(
                    SourceException.remedyOf(e) == SourceException.Remedy.CONFIGURE
                            ? LIMIT_PAUSE
                            : pause);
        }
    }

    private void follow() throws IOException, InterruptedException {
        resources.requireOwn(tenant.adoption());
        // Only the session that was running when a switch was requested carries it out.
        tenant.abortSwitch("the leader changed, or replication from etcd was interrupted");
        Adoption adoption = tenant.adoption();
        SourceAccess access = resources.access(adoption);
        try (SourceCluster source = new SourceCluster(access)) {
            SourceMember member =
                    source.choose(adoption.getClusterId(), lastEndpoint, link.refusals().keySet());
            lastEndpoint = member.endpoint();
            SourceFence.liftAborted(member, adoption);
            if (!tenant.state().hasSwitched()) {
                if (overQuota.test(tenant.keyspace())) {
                    throw SourceException.overQuota(tenant.name());
                }
                discardPartialCopy();
                CopyWriter writer = new CopyWriter(tenant, resources, overQuota);
                new FollowSession(
                                tenant, resources, access, member, link, writer, snapshots, hashes,
                                reporter)
                        .run(writer.revision() != undeliveredAfter);
            }
            new FormerSource(tenant, access, member, snapshots, reporter).run();
        }
    }

    private void abortSwitch(Exception failure) throws InterruptedException {
        try {
            // The original of a copied cluster may have committed the switch.
            if (resources.owns(tenant.adoption())) {
                tenant.abortSwitch(SourceException.describe(failure));
            }
        } catch (StatusRuntimeException | RefusalException e) {
            LOG.debug(
                    "the switch of tenant {} is left to the next attempt or leader",
                    tenant.name(),
                    e);
        }
    }

    /// An interrupted first copy cannot be continued, because the next snapshot may be compacted differently.
    private void discardPartialCopy() throws IOException, InterruptedException {
        Residence residence = tenant.state().residence();
        if (residence.getCopied() || residence.getImports() == 0) {
            return;
        }
        do {
            residence =
                    tenant.apply(
                            AdoptionStep.newBuilder()
                                    .setRestart(AdoptionStep.Discard.getDefaultInstance()));
        } while (residence.getDiscarding());
        tenant.group().reclaim(tenant.keyspace());
    }

    private void report(Exception failure) {
        LOG.debug("tenant {} does not follow etcd", tenant.name(), failure);
        if (failure instanceof RefusalException refused
                && refused.refusal() == Refusal.STALE_STEP) {
            // The term or the adoption is over.
            return;
        }
        boolean stopped = SourceException.remedyOf(failure) == SourceException.Remedy.NONE;
        String text =
                (stopped ? "" : "node " + resources.nodeId() + ": ")
                        + SourceException.describe(failure);
        if (!text.equals(reporter.latest().getFailure())) {
            LOG.warn(
                    "tenant {} {}: {}",
                    tenant.name(),
                    stopped
                            ? "has stopped following etcd for good (`lattice adopt status` says how to start again)"
                            : "has a problem replicating from etcd, and will retry",
                    SourceException.punctuated(text));
        }
        // If etcd refuses Lattice's own login, its users have changed.
        boolean unauthorized = SourceMember.isUnauthorized(failure);
        reporter.update(report ->
                report.setFailure(text)
                        .setStopped(stopped)
                        .setUsersOutdated(unauthorized || report.getUsersOutdated()));
    }
}
