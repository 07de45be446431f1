package io.lattice.server.adoption;

import com.google.common.collect.Iterables;
import io.grpc.Deadline;
import io.lattice.gateway.groups.Blocking;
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

    private static final Duration SILENCE_MAX = Duration.ofSeconds(30);
    private static final Duration EVENT_WAIT = Duration.ofMillis(200);

    private static final int PROBES_MAX = 3_600;

    /// After a read that takes this long, the work that can wait rests for [#BUSY_PAUSE].
    private static final Duration SLOW_READ = Duration.ofSeconds(1);

    private static final Duration BUSY_PAUSE = Duration.ofSeconds(10);
    private static final String BUSY =
            "Lattice postpones comparing hashes and listing leases, because etcd responds slowly";

    private final AdoptedTenant tenant;
    private final AdoptionResources resources;
    private final SourceAccess access;
    private final SourceMember member;
    private final SourceConnection connection;
    private final SourceLink link;
    private final CopyWriter writer;
    private final SourceSnapshots snapshots;
    private final AdoptionReporter reporter;
    private final LeaseFollower leases;
    private final HashComparer hashes;
    private final UserFollower users;

    /// etcd's revisions at earlier times, which the copy has not reached yet.
    private final ArrayDeque<Probe> probes = new ArrayDeque<>();

    private long compactRevision;
    private long probeNanos = System.nanoTime();
    private volatile Deadline busy = Blocking.deadline(Duration.ZERO);

    private record Probe(Instant time, long revision) {}

    FollowSession(
            AdoptedTenant tenant,
            AdoptionResources resources,
            SourceAccess access,
            SourceMember member,
            SourceLink link,
            CopyWriter writer,
            SourceSnapshots snapshots,
            HashComparer hashes,
            AdoptionReporter reporter) {
        this.tenant = tenant;
        this.resources = resources;
        this.access = access;
        this.member = member;
        this.connection = new SourceConnection(member);
        this.link = link;
        this.writer = writer;
        this.snapshots = snapshots;
        this.reporter = reporter;
        this.leases = new LeaseFollower(tenant, member, writer, resources);
        this.hashes = hashes;
        this.users = new UserFollower(tenant, access, member, snapshots, reporter);
        this.compactRevision = tenant.state().compactRevision();
    }

    /// Follows the member until the tenant has switched.
    ///
    /// @param mayReplay false if the last session's watch could not deliver the next changes
    void run(boolean mayReplay) throws IOException, InterruptedException {
        new MemberCheck(member).requireNoProxy();
        boolean inStep =
                writer.isCopied()
                        && link.proven().isInStep(connection, reporter.latest().getLineage());
        boolean near = probe() - writer.revision() <= REPLAYED_REVISIONS_MAX;
        boolean missed = writer.hasMissed(compactRevision);
        if (missed) {
            SnapshotLoad.requireBridges(tenant);
        }
        resources.requireRoomForLeases(tenant.keyspace(), member.leases().size());
        boolean replays = mayReplay && inStep && near && !missed;
        long from = replays ? writer.completeRevision() + 1 : 0;
        // The watch begins before the snapshot, so that no compaction can come between the two.
        try (ChangeFeed feed = ChangeFeed.open(member, from, resources.scratch())) {
            connection.requireOpen();
            if (replays) {
                noteProven();
            } else {
                LOG.info("tenant {} copies a snapshot of {}", tenant.name(), member.endpoint());
                snapshots.fetch(access, member, snapshot -> load(snapshot, inStep));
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
        try (SourceMetrics metrics = access.openMetrics();
                SessionPolls polls = new SessionPolls(reporter)) {
            BypassMeter bypass = new BypassMeter(new BypassCount(member, metrics), reporter);
            polls.start("lattice-adopt-verify", PROBE_PAUSE, this::compareHashes);
            polls.start("lattice-adopt-users", PROBE_PAUSE, users::poll);
            polls.start("lattice-adopt-members", EVENT_WAIT, this::checkMembers);
            polls.start("lattice-adopt-bypass", EVENT_WAIT, () -> bypass.poll(tenant.attempt()));
            while (!isSwitchDue(bypass)) {
                // After the watch has ended, the changes that it has delivered are still stored.
                if (!feed.hasEnded()) {
                    poll(feed);
                }
                append(feed);
            }
            // This leaves few leases for the pause.
            leases.poll();
            new Switchover(tenant, member, NodeClock.SYSTEM)
                    .run((revision, deadline) -> complete(feed, revision, deadline));
        }
    }

    private void compareHashes() throws IOException, InterruptedException {
        // Changed users get the next snapshot.
        if (!reporter.latest().getUsersOutdated() && busy.isExpired()) {
            hashes.compareIfDue(access, member);
        }
    }

    /// Returns whether a switch is requested. It aborts the request instead if clients bypass the relay by now.
    private boolean isSwitchDue(BypassMeter bypass) throws InterruptedException {
        if (!tenant.state().isSwitching()) {
            return false;
        }
        SwitchAttempt attempt = tenant.attempt();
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
            throw new SourceException(
                    "Lattice's watch on %s has ended during the switch, so the switch is aborted. Replication reconnects by itself. Run `lattice adopt switch` again when `lattice adopt status` says that it is safe."
                            .formatted(member.endpoint()));
        }
    }

    private void noteProven() {
        link.proven().add(connection, reporter.latest().getLineage());
    }

    private void load(SnapshotExport snapshot, boolean inStep)
            throws IOException, InterruptedException {
        SnapshotLoad load = new SnapshotLoad(tenant, writer, snapshot);
        if (writer.isCopied()) {
            load.requireSameHistory();
            connection.requireOpen();
            if (!inStep) {
                // The former etcd may still be running, and a node may still be connected to it.
                reporter.beginLineage();
            }
        } else {
            reporter.update(AdoptionReport.Builder::clearFailure);
        }
        if (writer.hasMissed(snapshot.compactRevision())) {
            LOG.warn(
                    "etcd compacted changes before tenant {} had copied them. The copy continues from a snapshot, and its clients' watches are cancelled as compacted. No action is needed unless this repeats. If it does, make etcd keep more history.",
                    tenant.name());
            reporter.update(AdoptionReport.Builder::clearComparison);
        }
        load.run();
        noteProven();
        if (hashes.isDue(access)) {
            hashes.compare(access, snapshot);
        }
    }

    /// Ends the session's calls if another member would respond to them, and fails while an endpoint is refused.
    private void checkMembers() throws SourceException {
        if (!tenant.state().isSwitching() && link.avoidIfBlocked(member.endpoint())) {
            member.close();
        }
        String refusal = Iterables.getFirst(link.refusals().values(), null);
        if (refusal != null) {
            throw new SourceException(refusal);
        }
    }

    private void append(ChangeFeed feed) throws IOException, InterruptedException {
        List<KeyChange> changes = feed.take(EVENT_WAIT);
        leases.addNamedBy(changes);
        for (KeyChange change : changes) {
            writer.change(change);
        }
        if (!changes.isEmpty() || writer.isAtBoundary()) {
            commit();
        }
    }

    private void commit() throws IOException, InterruptedException {
        Users changed = users.changedUsers();
        if (changed != null) {
            connection.requireOpen();
            writer.users(changed);
        }
        writer.boundary(
                writer.revision(),
                hashes.holdsCompactions() ? Revision.NEVER_COMPACTED : compactRevision);
        if (changed != null) {
            users.noteUsersCopied();
        }
        while (!probes.isEmpty() && probes.getFirst().revision() <= writer.revision()) {
            long second = probes.remove().time().getEpochSecond();
            reporter.update(report -> report.setCurrentSecond(second).clearFailure());
        }
    }

    /// Asks for what makes no event, as far as that is due.
    private void poll(ChangeFeed feed) throws IOException, InterruptedException {
        if (System.nanoTime() - probeNanos >= 0) {
            requireDelivery(feed, probe());
        }
        if (leases.isDue() && writer.isAtBoundary() && busy.isExpired()) {
            leases.poll();
        }
    }

    /// Reads etcd's position, checks that it has not gone back, and returns its revision.
    private long probe() throws IOException, InterruptedException {
        Instant time = Instant.now();
        Deadline quick = Blocking.deadline(SLOW_READ);
        long revision = member.revision();
        if (quick.isExpired()) {
            busy = Blocking.deadline(BUSY_PAUSE);
        }
        // After the linearizable read, the member's index is at least the one that any member has
        // reported before.
        StatusResponse status = member.statusIn(tenant.adoption().getClusterId());
        long knownIndex = reporter.latest().getRaftIndex();
        if (writer.isCopied() && revision < writer.revision()) {
            throw SourceException.restored(
                    "%s is at revision %d, but the copy is already at %d"
                            .formatted(member.endpoint(), revision, writer.revision()));
        }
        if (writer.isCopied() && status.getRaftIndex() < knownIndex) {
            throw SourceException.restored(
                    "%s is at Raft index %d, but etcd had already reached %d"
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
                        .setGivingWay(busy.isExpired() ? hashes.postponement() : BUSY)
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
                    SourceException.Remedy.SNAPSHOT,
                    "%s is at revision %d, but has sent Lattice's watch only the changes up to %d. Lattice continues from a snapshot."
                            .formatted(member.endpoint(), revision, received));
        }
    }
}
