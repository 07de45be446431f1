package io.lattice.cli.backup.commands;

import io.lattice.cli.backup.restore.Archive;
import io.lattice.cli.backup.restore.TenantArchive;
import io.lattice.cli.terminal.OutputFormat;
import io.lattice.cli.terminal.Table;
import io.lattice.proto.console.BackupContents;
import io.lattice.proto.console.TimelineContents;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.Task;
import io.lattice.server.time.Durations;
import io.lattice.server.time.Moments;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// Implements `lattice backup list`.
@Command(
        name = "list",
        sortOptions = false,
        description = {
            "List the tenants and timelines of a backup, and the ranges of revisions that can be restored.",
            "A timeline is one continuous history of a tenant; the newest is listed last. Only the objects' names are read. To check their contents, run `lattice backup verify`."
        })
final class BackupListCommand implements Callable<Integer> {

    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--tenant",
            paramLabel = "NAME",
            description = "Only this tenant (default: all).")
    private @Nullable String tenant;

    @Mixin private BackupSource source = new BackupSource();

    BackupListCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException {
        Table table =
                new Table(
                        "TENANT",
                        "TIMELINE",
                        "REVISIONS",
                        "FROM",
                        "TO",
                        "BASES",
                        "SEGMENTS",
                        "SIZE",
                        "INCARNATION");
        BackupContents.Builder contents = BackupContents.newBuilder();
        try (Archive archive = source.open(environment)) {
            for (TenantArchive saved : Task.map(archive.tenants(tenant), archive::tenant)) {
                for (Timeline timeline : saved.all()) {
                    add(table, timeline, String.join(",", saved.lives(timeline)));
                    contents.addTimelines(
                            describe(timeline, timeline.spans())
                                    .addAllLives(saved.lives(timeline)));
                }
                saved.folder().erasures().forEach(erasure -> contents.addNotes(erasure.describe()));
            }
            Owners owners = archive.owners();
            if (!owners.owner().isEmpty()) {
                contents.addNotes("cluster incarnation " + owners.owner() + " owns the location");
            }
            Duration retention = owners.retention(Duration.ZERO);
            if (!retention.isZero()) {
                contents.addNotes("the retention is " + Durations.format(retention));
            }
            owners.contenders()
                    .forEach(life ->
                            contents.addNotes(
                                    "cluster incarnation "
                                            + life
                                            + " has come back after another one replaced it, so the backup has two histories. Compare them with `lattice recover`, stop one cluster, and run `lattice backup now --take-over` on the other. Until then, a restore needs --life with the incarnation that you want."));
        }
        PrintWriter out = spec.commandLine().getOut();
        OutputFormat.of(spec)
                .print(
                        contents,
                        () -> {
                            table.print(out);
                            contents.getNotesList().forEach(out::println);
                        });
        return ExitCode.OK;
    }

    static TimelineContents.Builder describe(Timeline timeline, List<Timeline.Span> spans) {
        TimelineContents.Builder contents =
                TimelineContents.newBuilder()
                        .setTenant(timeline.id().tenant())
                        .setTimeline(timeline.id().id())
                        .setBases(timeline.bases().size())
                        .setSegments(timeline.segments().size())
                        .setBytes(timeline.bytes(timeline.objects()));
        spans.forEach(span ->
                contents.addSpansBuilder()
                        .setFirstRevision(span.first().revision())
                        .setLastRevision(span.last().revision())
                        .setFirstSecond(span.firstSecond())
                        .setLastSecond(span.lastSecond()));
        return contents;
    }

    private static void add(Table table, Timeline timeline, String lives) {
        TimelineId id = timeline.id();
        if (timeline.spans().isEmpty()) {
            table.add(
                    id.tenant(),
                    id.id(),
                    "none",
                    "-",
                    "-",
                    0,
                    timeline.segments().size(),
                    Table.bytes(timeline.bytes(timeline.objects())),
                    lives);
        }
        for (Timeline.Span span : timeline.spans()) {
            Set<ObjectName> objects =
                    timeline.objects().subSet(span.first(), true, span.last(), true);
            table.add(
                    id.tenant(),
                    id.id(),
                    span.first().revision() + "-" + span.last().revision(),
                    Moments.format(span.firstSecond()),
                    Moments.format(span.lastSecond()),
                    Timeline.only(ObjectName.Base.class, objects).size(),
                    Timeline.only(ObjectName.Segment.class, objects).size(),
                    Table.bytes(timeline.bytes(objects)),
                    lives);
        }
    }
}
