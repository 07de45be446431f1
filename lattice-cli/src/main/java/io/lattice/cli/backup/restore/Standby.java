package io.lattice.cli.backup.restore;

import io.lattice.cli.client.EtcdException;
import io.lattice.gateway.audit.Sentences;
import io.lattice.proto.store.ClockSetback;
import io.lattice.server.backup.format.ErasureMark;
import io.lattice.server.backup.format.Link;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Segments;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineCoverage;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.server.backup.objects.FileFailures;
import io.lattice.server.recovery.StandbyAge;
import io.lattice.server.time.Moments;
import io.lattice.statemachine.txn.Refusal;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Keeps a tenant that holds a copy of a backup up to date with that backup's new segments. Its
/// position is in the tenant's replicated state, so any process can take over.
public final class Standby {

    private static final Duration POLL_PAUSE = Duration.ofSeconds(1);

    /// How long a segment may be missing, because a listing or a copy of the backup can be ahead
    /// of it.
    private static final Duration GAP_WAIT = Duration.ofSeconds(30);

    /// How long a suspended original may take to report that its last writes are saved.
    private static final Duration LAST_WRITES_WAIT = Duration.ofSeconds(15);

    private static final int POLLS_PER_TIMELINE_CHECK = 30;
    private static final Duration AGE_PAUSE = Duration.ofSeconds(10);

    private final Archive archive;
    private final Importer importer;
    private final TimelineId timeline;
    private final boolean chosen;
    private final PrintWriter out;
    private final OriginalCluster original;

    /// The last segment that this process has imported.
    private ObjectName.@Nullable Segment imported;

    private @Nullable Link importedLink;

    /// The id of the tenant whose data the standby holds, or null before the first poll.
    private @Nullable String tenantId;

    /// Whether the last report has found the standby stalled.
    private boolean stalled;

    /// A problem that waiting does not solve.
    private static final class StuckException extends IOException {
        private static final long serialVersionUID = 1L;

        StuckException(String problem, @Nullable Exception cause) {
            super(problem, cause);
        }
    }

    /// The tenant no longer holds the copy that this process has followed into.
    private static final class ReplacedException extends IOException {
        private static final long serialVersionUID = 1L;

        ReplacedException(String problem) {
            super(problem);
        }
    }

    /// Creates the standby of a tenant into which [TenantRestore#ofBackup] has copied.
    ///
    /// @param chosen whether the user has named the timeline
    public Standby(Archive archive, Importer importer, boolean chosen, PrintWriter out) {
        this.chosen = chosen;
        this.archive = archive;
        this.importer = importer;
        this.timeline = Objects.requireNonNull(TimelineId.importedBy(importer.residence()));
        this.out = out;
        this.original = new OriginalCluster(archive, importer, timeline, out);
    }

    /// Follows the backup until the tenant is promoted. It outlasts outages of the backup's location
    /// and of the cluster.
    ///
    /// @throws IOException if the backup no longer continues the tenant's history
    public void follow() throws IOException, InterruptedException {

        long healthyNanos = System.nanoTime();
        long ageDueNanos = healthyNanos;
        String reported = "";
        for (long polls = 0; ; polls++) {
            try {
                if (!catchUp()) {
                    return;
                }
                if (polls % POLLS_PER_TIMELINE_CHECK == 0 || !reported.isEmpty()) {
                    requireCurrentTimeline();
                }
                if (System.nanoTime() - ageDueNanos >= 0) {
                    reportAge();
                    checkOriginal();
                    ageDueNanos = System.nanoTime() + AGE_PAUSE.toNanos();
                }
                healthyNanos = System.nanoTime();
                reported = "";
            } catch (ReplacedException e) {
                throw e;
            } catch (IOException e) {
                if (e instanceof EtcdException refused && refused.is(Refusal.NOT_ARRIVING)) {
                    // The next poll finds out whether the tenant was promoted or erased.
                    continue;
                }
                boolean lasting =
                        e instanceof StuckException
                                || (e instanceof EtcdException refused && !refused.isTransient());
                if (lasting && System.nanoTime() - healthyNanos > GAP_WAIT.toNanos()) {
                    throw e;
                }
                if (!reported.equals(e.getMessage())) {
                    reported = String.valueOf(e.getMessage());
                    out.println(
                            "lattice: warning: " + Sentences.clause(reported) + "; trying again");
                }
            }
            Thread.sleep(POLL_PAUSE);
        }
    }

    /// Imports all that the backup has now. Returns false if the tenant has been promoted.
    public boolean followOnce() throws IOException, InterruptedException {
        if (!catchUp()) {
            return false;
        }
        requireCurrentTimeline();
        reportAge();
        checkOriginal();
        return true;
    }

    /// Does the same as [#followOnce]. If the original is suspended, it then waits briefly for its last writes, without
    /// which a promotion is refused.
    public boolean followOnceForPromotion() throws IOException, InterruptedException {
        long deadline = System.nanoTime() + LAST_WRITES_WAIT.toNanos();
        while (followOnce()) {
            if (!original.isSuspended() || !importer.mayCompeteWithOriginal()) {
                return true;
            }
            if (System.nanoTime() - deadline >= 0) {
                out.printf(
                        "lattice: warning: the original tenant is suspended, but its last writes may not be in the backup yet, so the standby cannot be promoted without --force. Run `lattice backup now --tenant %s` in the original cluster, and then run this command again.%n",
                        timeline.tenant());
                return true;
            }
            Thread.sleep(POLL_PAUSE);
        }
        return false;
    }

    /// Stores what a promotion has to know about the original.
    private void checkOriginal() throws IOException, InterruptedException {
        if (importer.isArriving()) {
            importer.noteOriginal(original.hasStopped(Objects.requireNonNull(imported)));
        }
    }

    /// Tells the cluster how current the standby is, and warns when it becomes stalled.
    private void reportAge() throws IOException, InterruptedException {
        StandbyAge age =
                StandbyAge.of(
                        Objects.requireNonNull(imported),
                        TimelineCoverage.read(archive.store())
                                .getOrDefault(timeline.id(), List.of()));
        importer.refresh(age);
        if (age.isStalled() && !stalled) {
            out.printf(
                    "lattice: warning: the standby tenant %s has caught up with the backup in %s, but nothing newer arrives there. %s. Check that the original cluster is running and still backs up to that location.%n",
                    importer.tenant(), archive.location(), age.describe());
        }
        stalled = age.isStalled();
    }

    /// Checks that no cluster has left the followed timeline or erased its tenant, unless the user
    /// has chosen that timeline.
    private void requireCurrentTimeline() throws IOException, InterruptedException {
        for (ErasureMark erasure : ErasureMark.list(archive.store(), timeline.tenant())) {
            if (!chosen
                    && erasure.timeline().equals(timeline)
                    && isEndedBy(erasure)
                    && isStillArriving()) {
                throw new StuckException(
                        "%s. The standby %s keeps its data at revision %d. Erase it too with `lattice tenant erase`, or promote it with `lattice tenant promote --force`."
                                .formatted(
                                        erasure.describe(), importer.tenant(), importer.revision()),
                        null);
            }
        }
        TimelineId other = chosen ? null : archive.successorOf(timeline);
        // A promoted standby may write its own backup to the same location.
        if (other != null && isStillArriving()) {
            throw stuck(
                    "the backup now continues in the new timeline "
                            + other
                            + ", for example because the original cluster was restored",
                    null);
        }
    }

    private boolean isEndedBy(ErasureMark erasure) throws IOException {
        Timeline rest =
                Timeline.listFrom(
                        archive.store(),
                        timeline,
                        Point.parse(importer.residence().getPosition()).sequence());
        return rest.objects().isEmpty() || erasure.ends(rest);
    }

    /// Imports the segments that the tenant lacks. Returns false if the tenant has been promoted.
    private boolean catchUp() throws IOException, InterruptedException {
        if (!isStillArriving()) {
            return false;
        }
        Point at = Point.parse(importer.residence().getPosition());
        Timeline listed = Timeline.listFrom(archive.store(), timeline, at.sequence());
        if (!(listed.newest() instanceof ObjectName.Segment newest)) {
            throw stuck(
                    "the backup no longer has the changes that the standby needs next (the segments from number "
                            + at.sequence()
                            + " on)",
                    null);
        }
        if (newest.equals(imported) && importer.residence().getWhole()) {
            return true;
        }
        try {
            // The segment at the position is read again, because two leaders may each have written
            // one.
            List<ObjectName.Segment> segments =
                    Chain.to(
                            archive.store(),
                            listed,
                            newest,
                            first -> first.sequence() == at.sequence());
            if (segments.getFirst().sequence() != at.sequence()) {
                throw stuck(
                        Chain.missingBefore(archive.store(), timeline, segments.getFirst()), null);
            }
            requireOneOwner(segments);
            for (ObjectName.Segment segment : segments) {
                Chain.requireOneWriter(archive.store(), listed, segment.sequence());
            }
            importAll(listed, segments);
        } catch (BadObjectException e) {
            throw stuck(String.valueOf(e.getMessage()), e);
        }
        out.printf(
                "lattice: tenant %s is at revision %d, saved at %s%n",
                importer.tenant(), importer.revision(), Moments.format(newest.savedSecond()));
        return true;
    }

    private void requireOneOwner(List<ObjectName.Segment> segments) throws IOException {
        if (tenantId == null) {
            tenantId = StandbyRestart.tenantId(archive, timeline, segments.getFirst());
        }
        String found = StandbyRestart.tenantId(archive, timeline, segments.getLast());
        if (!found.equals(tenantId)) {
            throw new StuckException(StandbyRestart.otherTenant(timeline, importer), null);
        }
    }

    private void importAll(Timeline listed, List<ObjectName.Segment> segments) throws IOException {
        List<ObjectName.Segment> lacking =
                segments.stream().filter(segment -> !segment.equals(imported)).toList();
        try (Scratch scratch = Scratch.in(archive.workDirectory());
                Prefetch objects = new Prefetch(archive.store(), listed, lacking)) {
            Path file = scratch.resolve("segment");
            List<ClockSetback> setbacks = new Points(archive.store(), listed).setbacks();
            Link link = null;
            for (ObjectName.Segment segment : segments) {
                if (segment.equals(imported)) {
                    link = importedLink;
                    continue;
                }
                try (InputStream object = objects.open(timeline.path(segment))) {
                    Files.copy(object, file, StandardCopyOption.REPLACE_EXISTING);
                } catch (IOException e) {
                    FileFailures.throwIfOfDisk(e, "--work-dir", archive.workDirectory());
                    throw e;
                }
                // An import cannot be taken back, so the segment is verified first.
                link = Segments.read(Files.newInputStream(file), timeline, segment, link, _ -> {});
                String followed =
                        Segments.header(Files.newInputStream(file), timeline, segment)
                                .getFollowedSource();
                var _ =
                        Segments.read(
                                Files.newInputStream(file),
                                timeline,
                                segment,
                                null,
                                importer.segmentSink(
                                        Point.endOf(segment).asPosition(setbacks, followed)));
                imported = segment;
                importedLink = link;
            }
        }
    }

    private StuckException stuck(String problem, @Nullable Exception cause) {
        return new StuckException(
                "%s. The standby %s stays at revision %d, and can still be promoted with --force. To replace its data with the newest point of the backup, run `lattice backup follow` once with --start-over."
                        .formatted(
                                Sentences.clause(problem), importer.tenant(), importer.revision()),
                cause);
    }

    private boolean isStillArriving() throws IOException, InterruptedException {
        importer.refresh();
        if (!timeline.equals(TimelineId.importedBy(importer.residence()))
                || !importer.residence().getCopied()) {
            throw new ReplacedException(
                    "tenant %s no longer holds the copy of timeline %s: the tenant was erased, or another command has run with --start-over. To continue copying the backup into it, run this command again."
                            .formatted(importer.tenant(), timeline));
        }
        return importer.isArriving();
    }
}
