package io.lattice.cli.backup.undo;

import io.grpc.Status;
import io.lattice.cli.backup.restore.Archive;
import io.lattice.cli.backup.restore.DataOrigin;
import io.lattice.cli.backup.restore.Importer;
import io.lattice.cli.backup.restore.Restore;
import io.lattice.cli.backup.restore.RestoreTarget;
import io.lattice.cli.backup.restore.ScratchCopy;
import io.lattice.cli.backup.restore.TenantArchive;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.cli.terminal.Progress;
import io.lattice.proto.admin.DescribeHistoryResponse;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.time.Moments;
import io.lattice.statemachine.keyspace.Revision;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Makes the plan of an undo. Old values come from the cluster's history. If that is compacted,
/// before or during the planning, they come from the backup.
public final class Undo {
    /// The directory for temporary files, unless `TMPDIR` names another.
    public static final String WORK_DIRECTORY = "/var/tmp";

    private final EtcdClient cluster;
    private final Prefix prefix;
    private final boolean includesLeased;
    private final Path workDirectory;
    private final Progress progress;

    /// A backup, which is opened only if it is needed.
    @FunctionalInterface
    public interface Backup {
        Archive open() throws IOException;
    }

    /// Prepares an undo of the keys with a prefix.
    ///
    /// @param includesLeased whether to write keys of living leases too, which can break locks
    /// @param workDirectory where the plan is kept
    public Undo(
            EtcdClient cluster,
            Prefix prefix,
            boolean includesLeased,
            Path workDirectory,
            Progress progress) {
        this.includesLeased = includesLeased;
        this.cluster = cluster;
        this.prefix = prefix;
        this.workDirectory = workDirectory;
        this.progress = progress;
    }

    /// Returns the directory for temporary files, unless the user names another.
    public static Path workDirectory(Map<String, String> environment) {
        String variable = environment.getOrDefault("TMPDIR", "");
        return Path.of(variable.isEmpty() ? WORK_DIRECTORY : variable);
    }

    /// Returns the plan for a goal, and changes nothing in the cluster.
    ///
    /// @param timeline the timeline that the goal refers to, or null for the tenant's own
    /// @throws IOException if neither the history nor the backup has the old values
    public Plan plan(Goal goal, @Nullable Backup backup, @Nullable String timeline)
            throws IOException, InterruptedException {
        long second = goal instanceof Goal.BackToTime time ? time.second() : 0;
        DescribeHistoryResponse live = cluster.history(second);
        String tenant = live.getTenant();
        if (timeline != null && !timeline.equals(live.getTimeline())) {
            // The cluster's revisions and times say nothing about another timeline.
            Backup given =
                    require(
                            backup,
                            "timeline "
                                    + timeline
                                    + " is not the tenant's current one, so it can only be read from the backup");
            return fromBackup(goal, targetOf(goal), given, live, timeline);
        }
        if (goal instanceof Goal.BackToTime && live.hasSetback()) {
            throw new IOException(
                    "cannot undo to %s: %s. Choose another time for --to, or pass --to-revision."
                            .formatted(
                                    Moments.format(second), Moments.describe(live.getSetback())));
        }
        long revision = revisionOf(goal, live);
        if (revision != 0) {
            try {
                LaterDeletions later = new LaterDeletions(cluster, prefix, null, progress);
                return from(new LiveHistory(cluster), later, "the history", goal, revision, tenant);
            } catch (EtcdException e) {
                if (!e.isCompacted()) {
                    throw e;
                }
            }
        }
        String missing =
                revision == 0
                        ? unknownTime(second, live)
                        : "revision %d is compacted".formatted(oldestRead(goal, revision));
        Backup given = require(backup, missing);
        if (live.getTimeline().isEmpty()) {
            // Any timeline that happens to be there may be another cluster's.
            throw new IOException(
                    "%s, and tenant %s has no backup of its own. To use another backup, pass --timeline with a timeline that `lattice backup list` shows."
                            .formatted(missing, tenant));
        }
        RestoreTarget target =
                revision == 0 ? targetOf(goal) : new RestoreTarget.Revision(revision);
        return fromBackup(goal, target, given, live, live.getTimeline());
    }

    /// Returns the revision that a goal names, or 0 if the cluster does not know it.
    private static long revisionOf(Goal goal, DescribeHistoryResponse live) throws IOException {
        return switch (goal) {
            case Goal.Reverse(long revision) ->
                    past("--revision", revision, Revision.EMPTY + 1, live);
            case Goal.BackToRevision(long revision) ->
                    past("--to-revision", revision, Revision.EMPTY, live);
            case Goal.BackToTime _ -> live.getRevisionAt();
        };
    }

    private static long past(String option, long revision, long first, DescribeHistoryResponse live)
            throws IOException {
        if (revision < first || revision > live.getRevision()) {
            throw new IOException(
                    "invalid value \"%d\" for %s: expected a revision from %d to %d, the current revision of tenant %s"
                            .formatted(
                                    revision, option, first, live.getRevision(), live.getTenant()));
        }
        return revision;
    }

    private static RestoreTarget targetOf(Goal goal) {
        return switch (goal) {
            case Goal.Reverse(long revision) -> new RestoreTarget.Revision(revision);
            case Goal.BackToRevision(long revision) -> new RestoreTarget.Revision(revision);
            case Goal.BackToTime(long second) -> new RestoreTarget.Time(second);
        };
    }

    private static long oldestRead(Goal goal, long revision) {
        return goal instanceof Goal.Reverse ? revision - 1 : revision;
    }

    private static String unknownTime(long second, DescribeHistoryResponse live) {
        long earliest = live.getEarliestSecond();
        return "cannot find the revision for --to %s, because the cluster's history %s"
                .formatted(
                        Moments.format(second),
                        earliest == 0
                                ? "records no times"
                                : "begins at " + Moments.format(earliest));
    }

    static Backup require(@Nullable Backup backup, String reason) throws IOException {
        if (backup == null) {
            throw new IOException(
                    reason
                            + ". To read the old values from the backup, pass --from URL or --config FILE.");
        }
        return backup;
    }

    private Plan fromBackup(
            Goal goal,
            RestoreTarget target,
            Backup backup,
            DescribeHistoryResponse live,
            String timeline)
            throws IOException, InterruptedException {
        String tenant = live.getTenant();
        try (Archive archive = backup.open()) {
            TenantArchive timelines = archive.tenant(archive.onlyTenant(tenant));
            Timeline listed = timelines.named(timeline);
            Restore restore = archive.plan(listed, target);
            long revision = restore.revision();
            boolean own = timeline.equals(live.getTimeline());
            if (!own && !archive.selection().formerOwner()) {
                requireSameOwner(DataOrigin.of(archive, timelines, restore, progress));
            }
            if (target instanceof RestoreTarget.Time(long second)
                    && restore.isAtEnd()
                    && (!own || revision < live.getRevision())) {
                requireReaches(timelines.coveredSecond(listed), revision, second);
            }
            try (ScratchCopy copy = archive.copy(restore, oldestRead(goal, revision), progress)) {
                KeyHistory past = new BackupHistory(copy.view(), copy.keyspace());
                var saved = new LaterDeletions.Saved(archive.store(), restore.timeline());
                LaterDeletions later =
                        own ? new LaterDeletions(cluster, prefix, saved, progress) : null;
                return from(past, later, "the backup", goal, revision, tenant);
            }
        }
    }

    private void requireSameOwner(DataOrigin origin) throws IOException, InterruptedException {
        Importer target = new Importer(cluster, origin.tenant());
        try {
            target.refresh();
        } catch (EtcdException e) {
            if (!e.hasCode(Status.Code.PERMISSION_DENIED)) {
                throw e;
            }
            // A tenant's own client may undo too.
            origin.requireNoDoubt("--timeline");
            return;
        }
        origin.requireSameOwner("--timeline", target);
    }

    /// Fails if a backup ends before a time. The revisions that it lacks may be older than that time.
    private static void requireReaches(long endSecond, long revision, long second)
            throws IOException {
        if (endSecond < second) {
            throw new IOException(
                    "cannot undo to %s, because the backup ends at %s. Choose an earlier time for --to, or pass --to-revision %d to return to the last saved revision."
                            .formatted(
                                    Moments.format(second), Moments.format(endSecond), revision));
        }
    }

    private Plan from(
            KeyHistory past,
            @Nullable LaterDeletions later,
            String source,
            Goal goal,
            long revision,
            String tenant)
            throws IOException, InterruptedException {
        StepFile steps = new StepFile(workDirectory);
        try {
            Recreations recreations =
                    new Recreations(cluster, prefix, cluster.history().getRevision());
            Planner planner = new Planner(past, cluster, prefix, includesLeased, steps, progress);
            if (goal instanceof Goal.Reverse) {
                planner.reverse(revision, later);
            } else {
                planner.backTo(revision);
            }
            String title =
                    "plan to %s for %s of tenant %s, from %s"
                            .formatted(describe(goal, revision), prefix.describe(), tenant, source);
            if (prefix.text().isEmpty() && !(goal instanceof Goal.Reverse)) {
                title += ". No --prefix was given, so this covers every key.";
            }
            String option =
                    (goal instanceof Goal.Reverse ? "--revision " : "--to-revision ") + revision;
            String warning = later == null ? null : later.warning();
            QuotaCheck quota = new QuotaCheck(cluster, tenant, steps);
            return new Plan(
                    cluster, title, option, warning, steps, recreations, quota, workDirectory);
        } catch (IOException | InterruptedException | RuntimeException e) {
            steps.close();
            throw e;
        }
    }

    private static String describe(Goal goal, long revision) {
        return switch (goal) {
            case Goal.Reverse _ -> "reverse revision " + revision;
            case Goal.BackToRevision _ -> "return to revision " + revision;
            case Goal.BackToTime(long second) ->
                    "return to revision %d (%s)".formatted(revision, Moments.format(second));
        };
    }
}
