package io.lattice.cli.backup.commands;

import com.google.common.collect.Lists;
import io.lattice.cli.backup.restore.Archive;
import io.lattice.cli.backup.restore.TenantArchive;
import io.lattice.cli.terminal.Confirmation;
import io.lattice.cli.terminal.ProgressBar;
import io.lattice.cli.terminal.Table;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.Task;
import io.lattice.server.time.Durations;
import io.lattice.server.time.Moments;
import io.lattice.statemachine.mvcc.TimeMarks;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// Implements `lattice backup prune`.
@Command(
        name = "prune",
        sortOptions = false,
        description = {
            "Delete the parts of a backup that are older than the retention, including ended timelines and erased tenants.",
            "A running cluster prunes its current timelines and its erased tenants automatically."
        })
final class BackupPruneCommand implements Callable<Integer> {

    private static final int BATCH_OBJECTS = 1_000;

    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--tenant",
            paramLabel = "NAME",
            description = "Only this tenant (default: all).")
    private @Nullable String tenant;

    @Option(
            names = "--retention",
            paramLabel = "TIME",
            description =
                    "How far back restores must remain possible, such as 7d (default: the retention that the cluster has recorded in the backup, or the one in --config if that is longer). Without --tenant, a shorter value is recorded, and the cluster prunes by it from then on.")
    private @Nullable String retention;

    @Option(
            names = "--timeline",
            paramLabel = "ID",
            description =
                    "Delete this whole timeline of --tenant instead, whatever its age. The timeline that the location's owner currently writes cannot be deleted.")
    private @Nullable String timelineId;

    @Option(names = "--dry-run", description = "Only show what would be deleted.")
    private boolean dryRun;

    @Mixin private Confirmation confirmation = new Confirmation();

    @Mixin private BackupSource source = new BackupSource();

    BackupPruneCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException {
        if (timelineId != null && tenant == null) {
            throw new ParameterException(spec.commandLine(), "--timeline needs --tenant");
        }
        try (Archive archive = source.open(environment)) {
            List<TenantArchive> tenants = Task.map(archive.tenants(tenant), archive::tenant);
            Duration kept = timelineId == null ? retention(archive.owners()) : null;
            long oldestSecond = kept == null ? Long.MIN_VALUE : oldestSecond(archive.store(), kept);
            List<Cut> cuts = new ArrayList<>();
            for (TenantArchive saved : tenants) {
                cuts.addAll(
                        timelineId == null
                                ? expired(saved, oldestSecond)
                                : List.of(whole(saved, timelineId)));
            }
            cuts.forEach(this::print);
            Duration shorter = kept != null && shortens(archive.owners(), kept) ? kept : null;
            if (dryRun) {
                return ExitCode.OK;
            }
            int count = cuts.stream().mapToInt(cut -> cut.objects.size()).sum();
            if (count > 0) {
                confirmation.require("Delete " + count + " objects?");
                delete(archive.store(), cuts, count);
            } else if (shorter != null) {
                confirmation.require("Shorten the retention?");
            }
            for (TenantArchive saved : tenants) {
                List<Timeline> left =
                        saved.all().stream()
                                .filter(timeline -> !saved.hasExpired(timeline, oldestSecond))
                                .toList();
                saved.folder().forgetErasures(archive.store(), left, oldestSecond);
            }
            if (shorter != null) {
                record(archive.store(), shorter);
            }
        }
        return ExitCode.OK;
    }

    /// Returns whether a retention is to replace the recorded one, and says so.
    private boolean shortens(Owners owners, Duration kept) {
        Owners.Settings recorded = owners.settingsOf(owners.owner());
        if (tenant != null || recorded == null || kept.compareTo(recorded.retention()) >= 0) {
            return false;
        }
        spec.commandLine()
                .getOut()
                .printf(
                        "This shortens the recorded retention from %s to %s. A node with a longer backup.retention raises it again.%n",
                        Durations.format(recorded.retention()), Durations.format(kept));
        return true;
    }

    /// The notes are listed again, because the cluster may have changed its key meanwhile.
    private static void record(ObjectStore store, Duration kept) throws IOException {
        Owners owners = Owners.list(store);
        Owners.Settings recorded = owners.settingsOf(owners.owner());
        if (recorded != null) {
            owners.writeSettings(store, recorded.withRetention(kept));
        }
    }

    /// The objects to delete from a timeline, oldest first.
    private record Cut(TenantArchive saved, Timeline timeline, List<ObjectName> objects) {
        boolean isWhole() {
            return objects.size() == timeline.objects().size();
        }
    }

    private static List<Cut> expired(TenantArchive saved, long oldestSecond) {
        return saved.all().stream()
                .map(timeline ->
                        new Cut(
                                saved,
                                timeline,
                                saved.hasExpired(timeline, oldestSecond)
                                        ? List.copyOf(timeline.objects())
                                        : timeline.expired(oldestSecond)))
                .toList();
    }

    private static Cut whole(TenantArchive saved, String id) throws IOException {
        Timeline timeline = saved.named(id);
        if (saved.isLiving(timeline)) {
            throw new IOException(
                    "cannot delete timeline %s: it is the current timeline of cluster incarnation %s. Only the timeline of an erased tenant, or one that has been replaced, can be deleted. If you want to keep another cluster instead, first run `lattice backup now --take-over` against that cluster."
                            .formatted(id, String.join(", ", saved.lives(timeline))));
        }
        return new Cut(saved, timeline, List.copyOf(timeline.objects()));
    }

    private void print(Cut cut) {
        PrintWriter out = spec.commandLine().getOut();
        Timeline timeline = cut.timeline;
        out.printf(
                "%s: %d of %d objects to delete, %s%n",
                timeline.id(),
                cut.objects.size(),
                timeline.objects().size(),
                Table.bytes(timeline.bytes(cut.objects)));
        List<Timeline.Span> kept = timeline.without(cut.objects).spans();
        for (Timeline.Span span : timeline.spans()) {
            if (kept.isEmpty()
                    || ObjectName.ORDER.compare(span.last(), kept.getFirst().first()) < 0) {
                out.println("  can no longer be restored: " + span);
            } else if (ObjectName.ORDER.compare(span.first(), kept.getFirst().first()) < 0) {
                ObjectName end = kept.getFirst().first();
                out.printf(
                        "  can no longer be restored: from revision %d (%s) until before revision %d (%s)%n",
                        span.first().revision(),
                        Moments.format(span.first().second()),
                        end.revision(),
                        Moments.format(end.second()));
            }
        }
        if (!cut.isWhole()
                && cut.saved.folder().lives(timeline.id()).isEmpty()
                && !timeline.id().equals(cut.saved.all().getLast().id())) {
            out.printf(
                    "  this timeline does not record which cluster wrote it, so that cluster may still be running. If it is not, delete the timeline with --tenant %s --timeline %s%n",
                    timeline.id().tenant(), timeline.id().id());
        }
    }

    /// Returns the earliest time that stays restorable, and prints it.
    private long oldestSecond(ObjectStore store, Duration kept) {
        long oldest = now(store).minus(kept).getEpochSecond();
        spec.commandLine()
                .getOut()
                .printf(
                        "The retention is %s: every point since %s stays restorable.%n",
                        Durations.format(kept), Moments.format(oldest));
        return oldest;
    }

    /// Returns this machine's time, unless it is well ahead of the location's.
    private Instant now(ObjectStore store) {
        Instant own = Instant.now();
        PrintWriter err = spec.commandLine().getErr();
        try {
            Instant stored = store.clock();
            if (stored != null
                    && TimeMarks.isFuture(own.getEpochSecond(), stored.getEpochSecond())) {
                err.println(
                        "lattice: warning: this machine's clock is ahead of the backup location's, so the location's time is used. Synchronize the clocks.");
                return stored;
            }
        } catch (IOException e) {
            // The location may be full, and this command is the remedy.
            err.println(
                    "lattice: warning: this machine's clock is not compared with the backup location's: "
                            + e.getMessage());
        }
        return own;
    }

    private Duration retention(Owners owners) throws IOException {
        if (retention == null) {
            Duration known = owners.retention(source.configuredRetention(environment));
            if (known.isZero()) {
                throw new IOException(
                        "the retention is unknown, because the backup does not record one. Pass the cluster's backup.retention as --retention, or a node's configuration file as --config.");
            }
            return known;
        }
        Duration given = Durations.parse(retention);
        if (given == null || given.isZero()) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid value \"%s\" for --retention: expected a duration above zero, such as 12h or 7d"
                            .formatted(retention));
        }
        return given;
    }

    private void delete(ObjectStore store, List<Cut> cuts, int count) throws IOException {
        try (ProgressBar progress = new ProgressBar(spec.commandLine().getErr())) {
            progress.begin("deleting", count);
            for (Cut cut : cuts) {
                TimelineId id = cut.timeline.id();
                // The bases go first, so that an interruption leaves no chain with holes.
                for (ObjectName base : Timeline.only(ObjectName.Base.class, cut.objects)) {
                    store.delete(id.path(base));
                    progress.advance(1);
                }
                for (List<ObjectName.Segment> batch :
                        Lists.partition(
                                Timeline.only(ObjectName.Segment.class, cut.objects),
                                BATCH_OBJECTS)) {
                    var _ =
                            Task.map(
                                    batch,
                                    segment -> {
                                        store.delete(id.path(segment));
                                        return segment;
                                    });
                    progress.advance(batch.size());
                }
                if (cut.isWhole()) {
                    cut.saved.folder().forget(store, id);
                }
            }
        }
        spec.commandLine().getOut().println("lattice: deleted " + count + " objects");
    }
}
