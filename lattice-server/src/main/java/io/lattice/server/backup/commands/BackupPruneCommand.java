package io.lattice.server.backup.commands;

import io.lattice.server.backup.format.Catalog;
import io.lattice.server.backup.format.ErasureMark;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.restore.Archive;
import io.lattice.server.config.BackupConfig;
import io.lattice.server.terminal.Confirmation;
import io.lattice.server.terminal.ProgressBar;
import io.lattice.server.terminal.Table;
import io.lattice.server.time.Durations;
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
            "Delete what a retention no longer needs, including timelines that ended and tenants that were erased before it.",
            "A cluster prunes its current timelines by itself."
        })
final class BackupPruneCommand implements Callable<Integer> {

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
                    "How far back everything stays restorable (default: that of --config, or 7d).")
    private @Nullable String retention;

    @Option(
            names = "--timeline",
            paramLabel = "ID",
            description = "Delete this whole timeline of --tenant instead, whatever its age.")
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
        long oldestSecond = Instant.now().minus(retention()).getEpochSecond();
        PrintWriter out = spec.commandLine().getOut();
        try (Archive archive = source.open(environment)) {
            List<String> paths = new ArrayList<>();
            List<ErasureMark> erased = new ArrayList<>();
            for (String name : archive.tenants(tenant)) {
                List<Timeline> timelines = archive.timelines(name, timelineId);
                List<ErasureMark> erasures =
                        timelineId == null ? erasuresUpTo(archive, name, oldestSecond) : List.of();
                erased.addAll(erasures);
                for (Timeline timeline : timelines) {
                    List<ObjectName> expired =
                            timelineId != null
                                            || hasEnded(timeline, timelines, oldestSecond)
                                            || erasures.stream()
                                                    .anyMatch(erasure -> erasure.ends(timeline))
                                    ? List.copyOf(timeline.objects())
                                    : timeline.expired(oldestSecond);
                    out.printf(
                            "%s: %d of %d objects to delete, %s%n",
                            timeline.id(),
                            expired.size(),
                            timeline.objects().size(),
                            Table.bytes(timeline.bytes(expired)));
                    expired.forEach(object -> paths.add(timeline.id().path(object)));
                }
            }
            if (!dryRun && !paths.isEmpty()) {
                confirmation.require("Delete " + paths.size() + " objects?");
                delete(archive.store(), paths);
                out.println("lattice: deleted " + paths.size() + " objects");
            }
            if (!dryRun) {
                for (ErasureMark erasure : erased) {
                    forget(archive.store(), erasure, oldestSecond);
                }
            }
        }
        return ExitCode.OK;
    }

    private static List<ErasureMark> erasuresUpTo(Archive archive, String tenant, long oldestSecond)
            throws IOException {
        return ErasureMark.list(archive.store(), tenant).stream()
                .filter(erasure -> erasure.second() < oldestSecond)
                .toList();
    }

    /// Removes what is left of an erased tenant once its objects are deleted. The erasure goes last,
    /// so that an interrupted prune can be run again.
    private static void forget(ObjectStore store, ErasureMark erasure, long oldestSecond)
            throws IOException {
        for (TimelineId id : Catalog.timelineIds(store, erasure.timeline().tenant())) {
            if (id.ordinal() <= erasure.timeline().ordinal()) {
                store.discardUploads(id.toString(), Instant.ofEpochSecond(oldestSecond));
                store.removeEmptyFolder(id.toString());
            }
        }
        store.delete(erasure.path());
    }

    /// Returns whether a later timeline covers the whole retention.
    private static boolean hasEnded(Timeline timeline, List<Timeline> all, long oldestSecond) {
        long end = timeline.objects().last().second();
        return all.stream()
                .filter(other -> other.id().ordinal() > timeline.id().ordinal())
                .flatMap(other -> other.bases().stream())
                .anyMatch(base -> base.second() > end && base.second() <= oldestSecond);
    }

    private Duration retention() throws IOException {
        if (retention == null) {
            BackupConfig configured = source.configured(environment);
            return configured == null ? BackupConfig.DEFAULT_RETENTION : configured.retention();
        }
        Duration given = Durations.parse(retention);
        if (given == null || given.isZero()) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--retention: found \"%s\"; allowed a time such as 12h or 7d"
                            .formatted(retention));
        }
        return given;
    }

    private void delete(ObjectStore store, List<String> paths) throws IOException {
        try (ProgressBar progress = new ProgressBar(spec.commandLine().getErr())) {
            progress.begin("deleting", paths.size());
            for (String path : paths) {
                store.delete(path);
                progress.advance(1);
            }
        }
    }
}
