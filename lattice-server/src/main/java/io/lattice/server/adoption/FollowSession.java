package io.lattice.server.adoption;

import com.google.common.collect.Iterables;
import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.Deadline;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.lattice.proto.history.KeyChange;
import io.lattice.proto.history.Users;
import io.lattice.proto.store.AdoptionReport;
import io.lattice.proto.store.SwitchAttempt;
import io.lattice.server.time.NodeClock;
import io.lattice.statemachine.backup.SnapshotExport;
import io.lattice.statemachine.keyspace.Revision;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Follows one member of etcd until something fails or the tenant has switched. It checks that etcd still continues the
/// copy, catches up, and then appends each change. One thread runs it once.
final class FollowSession {
    private static final Logger LOG = LoggerFactory.getLogger(FollowSession.class);

    /// A copy that is further behind catches up from a snapshot. For each thousand revisions that etcd sends to a late
    /// watcher, it reads all remaining ones, and delays its writes meanwhile.
    private static final long REPLAYED_REVISIONS_MAX = 5_000;

    /// A watch that has fallen this far behind is ended for the same reason.
    private static final long UNSENT_REVISIONS_MAX = 50_000;

    private static final Duration PROBE_PAUSE = Duration.ofSeconds(1);
    private static final Duration LEASES_PAUSE = Duration.ofSeconds(5);
    private static final Duration SILENCE_MAX = Duration.ofSeconds(30);
    private static final Duration EVENT_WAIT = Duration.ofMillis(200);

    private static final int PROBES_MAX = 3_600;

    private final AdoptedTenant tenant;
    private final AdoptionResources resources;
    private final SourceCluster source;
    private final SourceMember member;
    private final SourceConnection connection;
    private final SourceLink link;
    private final CopyWriter writer;
    private final SourceSnapshots snapshots;
    private final AdoptionReporter reporter;
    private final LeaseFollower leases;
    private final HashComparer hashes;
    private final CopyVerifier verifier;
    private final BypassMeter bypass;

    /// etcd's revisions at earlier times, which the copy has not reached yet.
    private final ArrayDeque<Probe> probes = new ArrayDeque<>();

    private long compactRevision;
    private long probeNanos = System.nanoTime();
    private long leasesNanos = probeNanos;

    private record Probe(Instant time, long revision) {}

    FollowSession(
            AdoptedTenant tenant,
            AdoptionResources resources,
            SourceCluster source,
            SourceMember member,
            SourceLink link,
            CopyWriter writer,
            SourceSnapshots snapshots,
            AdoptionReporter reporter) {
        this.tenant = tenant;
        this.resources = resources;
        this.source = source;
        this.member = member;
        this.connection = new SourceConnection(member);
        this.link = link;
        this.writer = writer;
        this.snapshots = snapshots;
        this.reporter = reporter;
        this.leases = new LeaseFollower(tenant, member, writer, resources);
        this.hashes = new HashComparer(tenant, source, member, snapshots, reporter);
        this.verifier = new CopyVerifier(tenant, source, member, snapshots, reporter, hashes);
        this.bypass = new BypassMeter(source, member, link, reporter);
        this.compactRevision = tenant.state().compactRevision();
    }

    /// Follows the member, and returns once the tenant has switched.
    void run() throws IOException, InterruptedException {
        new ProxyCheck(member).run();
        boolean inStep =
                writer.isCopied()
                        && link.proven().isInStep(connection, reporter.latest().getLineage());
        long revision = probe();
        writer.requireUncompacted(compactRevision);
        resources.requireRoomForLeases(tenant.keyspace(), member.leases().size());
        boolean needsSnapshot = !inStep || needsSnapshot(revision);
        long from = needsSnapshot ? 0 : writer.completeRevision() + 1;
        // The watch begins before the snapshot, so that no compaction can come between the two.
        try (ChangeFeed feed = ChangeFeed.open(member, from, resources.scratch())) {
            connection.requireOpen();
            if (needsSnapshot) {
                LOG.info("tenant {} copies a snapshot of {}", tenant.name(), member.endpoint());
                if (!writer.isCopied()) {
                    reporter.update(AdoptionReport.Builder::clearFailure);
                }
                snapshots.fetch(
                        member,
                        snapshot -> {
                            load(snapshot, inStep);
                            link.acceptSubstitutes();
                            noteProven();
                            hashes.offer(snapshot);
                        });
            } else {
                noteProven();
            }
            LOG.info(
                    "tenant {} follows {} from revision {}",
                    tenant.name(),
                    member.endpoint(),
                    writer.revision());
            follow(feed);
        }
    }

    private void follow(ChangeFeed feed) throws IOException, InterruptedException {
        List<Thread> helpers =
                List.of(
                        Thread.ofPlatform()
                                .name("lattice-adopt-verify")
                                .daemon()
                                .start(verifier::followHashes),
                        Thread.ofPlatform()
                                .name("lattice-adopt-users")
                                .daemon()
                                .start(verifier::followUsers),
                        Thread.ofVirtual().name("lattice-adopt-bypass").start(bypass));
        try {
            while (!isSwitchDue()) {
                // After the watch has ended, the changes that it has delivered are still stored.
                if (!feed.hasEnded()) {
                    poll(feed);
                }
                append(feed);
            }
            new Switchover(tenant, member, NodeClock.SYSTEM)
                    .run((revision, deadline) -> complete(feed, revision, deadline));
        } finally {
            helpers.forEach(Thread::interrupt);
            helpers.forEach(Uninterruptibles::joinUninterruptibly);
        }
    }

    /// Returns whether a switch is requested. It aborts the request instead if clients bypass the relay by now.
    private boolean isSwitchDue() throws InterruptedException {
        if (!tenant.state().isSwitching()) {
            return false;
        }
        SwitchAttempt attempt = tenant.adoption().getAttempt();
        if (attempt.getForce()) {
            return true;
        }
        if (!bypass.hasCheckedFor(attempt)) {
            return false;
        }
        String found =
                AdoptionVerdict.bypass(
                        reporter.latest().getDirect(), Instant.now().getEpochSecond());
        if (!found.isEmpty()) {
            tenant.abortSwitch(found);
        }
        return found.isEmpty();
    }

    private void complete(ChangeFeed feed, long revision, Deadline deadline)
            throws IOException, InterruptedException {
        while (writer.completeRevision() < revision) {
            Switchover.requireTime(deadline);
            append(feed);
        }
        writer.boundary(revision, member.compactRevision(compactRevision));
        reporter.update(report -> report.setRevision(revision));
        leases.complete(deadline);
        connection.requireOpen();
        if (feed.hasEnded()) {
            // Behind an unrecognised proxy, only the watch shows that etcd is the same process.
            throw new SourceException("the watch of %s has ended".formatted(member.endpoint()));
        }
    }

    private void noteProven() {
        link.proven().add(connection, reporter.latest().getLineage());
    }

    /// Returns whether even a connection that is in step needs a snapshot. A large etcd is spared that if the member's
    /// process is a known one, because an unrecognised proxy may keep all connections open while etcd is replaced.
    private boolean needsSnapshot(long revision) throws InterruptedException {
        return revision - writer.revision() > REPLAYED_REVISIONS_MAX
                || hashes.isSmall()
                || source.access()
                        .process(member)
                        .filter(SourceProcess::hasStart)
                        .filter(link::knowsProcess)
                        .isEmpty()
                || link.hasSubstitute();
    }

    private void load(SnapshotExport snapshot, boolean inStep)
            throws IOException, InterruptedException {
        writer.requireUncompacted(snapshot.compactRevision());
        if (writer.isCopied()) {
            hashes.requireSameHistory(snapshot, writer.completeRevision());
            connection.requireOpen();
            if (!inStep) {
                // The former etcd may still be running, and a node may still be connected to it.
                reporter.beginLineage();
            }
        }
        snapshot.all(record -> {
            try {
                writer.add(record);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("the copy was interrupted", e);
            }
        });
    }

    private void append(ChangeFeed feed) throws IOException, InterruptedException {
        ChangeFeed.Batch batch = feed.take(EVENT_WAIT);
        leases.addNamedBy(batch.changes());
        for (KeyChange change : batch.changes()) {
            writer.change(change);
        }
        if (batch.changes().isEmpty() ? writer.isAtBoundary() : batch.complete()) {
            commit();
        }
    }

    private void commit() throws IOException, InterruptedException {
        Users users = verifier.changedUsers();
        if (users != null) {
            connection.requireOpen();
            writer.users(users);
        }
        writer.boundary(
                writer.revision(),
                hashes.holdsCompactions() ? Revision.NEVER_COMPACTED : compactRevision);
        if (users != null) {
            verifier.noteUsersCopied();
        }
        while (!probes.isEmpty() && probes.getFirst().revision() <= writer.revision()) {
            long second = probes.remove().time().getEpochSecond();
            reporter.update(report -> report.setCurrentSecond(second).clearFailure());
        }
    }

    /// Asks for what makes no event, as far as that is due.
    private void poll(ChangeFeed feed) throws IOException, InterruptedException {
        if (System.nanoTime() - probeNanos >= 0) {
            if (link.hasSubstitute()) {
                throw new SourceException(
                        "a member of etcd has another start time, so its history is checked again");
            }
            requireDelivery(feed, probe());
            verifier.report("endpoints", Iterables.getFirst(link.refusals().values(), null));
        }
        if (System.nanoTime() - leasesNanos >= 0 && writer.isAtBoundary()) {
            leases.poll();
            leasesNanos = System.nanoTime() + LEASES_PAUSE.toNanos();
        }
    }

    /// Reads etcd's position, checks that it has not gone back, and returns its revision.
    private long probe() throws IOException, InterruptedException {
        Instant time = Instant.now();
        long revision = member.revision();
        // After the linearizable read, the member's index is at least the one that any member has
        // reported before.
        StatusResponse status = member.statusIn(tenant.adoption().getClusterId());
        long knownIndex = reporter.latest().getRaftIndex();
        if (writer.isCopied() && revision < writer.revision()) {
            throw SourceException.restored(
                    "%s: found revision %d; allowed %d or more"
                            .formatted(member.endpoint(), revision, writer.revision()));
        }
        if (writer.isCopied() && status.getRaftIndex() < knownIndex) {
            throw SourceException.restored(
                    "%s: found the Raft index %d; allowed %d or more"
                            .formatted(member.endpoint(), status.getRaftIndex(), knownIndex));
        }
        connection.requireOpen();
        if (!SourceCluster.alarms(status).isEmpty()) {
            // The request of an aborted switch may have arrived late.
            SourceFence.liftAborted(member, tenant.adoption());
        }
        reporter.update(report ->
                report.setEndpoint(member.endpoint())
                        .setVersion(SourceException.line(status.getVersion()))
                        .setRevision(revision)
                        .setRaftIndex(status.getRaftIndex())
                        .setUsedBytes(status.getDbSizeInUse())
                        .setAlarm(SourceCluster.alarms(status)));
        compactRevision = member.compactRevision(compactRevision);
        if (probes.size() < PROBES_MAX) {
            probes.add(new Probe(time, revision));
        }
        probeNanos = System.nanoTime() + PROBE_PAUSE.toNanos();
        return revision;
    }

    private void requireDelivery(ChangeFeed feed, long revision) throws SourceException {
        long received = Math.max(feed.receivedRevision(), writer.completeRevision());
        Probe oldest = probes.getFirst();
        boolean silent =
                oldest.revision() > received
                        && feed.silence().compareTo(SILENCE_MAX) > 0
                        && oldest.time().plus(SILENCE_MAX).isBefore(Instant.now());
        if (silent || revision - received > UNSENT_REVISIONS_MAX) {
            throw new SourceException(
                    "%s is at revision %d, but its watch is only at %d"
                            .formatted(member.endpoint(), revision, received));
        }
    }
}
