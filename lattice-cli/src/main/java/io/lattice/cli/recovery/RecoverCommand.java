package io.lattice.cli.recovery;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.Lists;
import com.google.common.collect.Multimap;
import com.google.common.io.Closer;
import io.lattice.cli.backup.restore.Archive;
import io.lattice.cli.backup.restore.SavedCluster;
import io.lattice.cli.backup.restore.Scratch;
import io.lattice.cli.backup.undo.Undo;
import io.lattice.cli.terminal.OutputFormat;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.recovery.GroupLayout;
import io.lattice.proto.recovery.RecoveryAdvice;
import io.lattice.server.backup.keyring.EncryptedStore;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.config.BackupConfig;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.node.JoinedCluster;
import io.lattice.server.node.SurveyedCluster;
import io.lattice.server.node.Surveyor;
import io.lattice.server.recovery.DataCopy;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// Implements `lattice recover`.
@Command(
        name = "recover",
        sortOptions = false,
        showEndOfOptionsDelimiterInUsageHelp = true,
        description = {
            "Say how to recover from lost, damaged or older disks, or from new addresses. It changes nothing.",
            "It lists the copies on this node, on the other nodes and in the backup, and prints each choice with what it would lose and its commands."
        })
public final class RecoverCommand implements Callable<Integer> {
    private static final Duration RETRY_TIME = Duration.ofSeconds(15);

    private final Map<String, String> environment;
    private final RecoveryAdvice.Builder advice = RecoveryAdvice.newBuilder();

    @Spec private CommandSpec spec = CommandSpec.create();

    @Mixin private NodeOptions node = new NodeOptions();

    @Option(
            names = "--keep",
            paramLabel = "COPY",
            description =
                    "Print the steps that keep this copy, even if it lacks writes of others. It is a name in the column COPY.")
    private String keep = "";

    @Option(
            names = "--without",
            paramLabel = "NODE",
            split = ",",
            description =
                    "Advise without the data of these nodes, which could not be read or compared. Until they are named, no step empties a node or gives up a group.")
    private List<String> without = new ArrayList<>();

    @Option(
            names = "--work-dir",
            paramLabel = "DIR",
            description =
                    "Where a temporary copy of a stopped node's log goes (default: TMPDIR, or "
                            + Undo.WORK_DIRECTORY
                            + ").")
    private @Nullable Path workDirectory;

    public RecoverCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Path work = workDirectory != null ? workDirectory : Undo.workDirectory(environment);
        try (Scratch scratch = Scratch.in(work);
                Closer closer = Closer.create()) {
            LatticeConfig config = node.load(environment, scratch.resolve(""));
            try (Surveyor surveyor = survey(config, scratch.resolve(""))) {
                BackupConfig backup = backupOf(config, surveyor, scratch.resolve(""));
                advise(config, backup, surveyor, read(backup, work, closer));
            }
        }
        PrintWriter out = spec.commandLine().getOut();
        List<String> lines = Lists.transform(AdviceText.lines(advice), VisibleText::line);
        OutputFormat.of(spec).print(advice, () -> lines.forEach(out::println));
        return ExitCode.OK;
    }

    private Surveyor survey(LatticeConfig config, Path scratch)
            throws IOException, InterruptedException {
        Collection<String> given = node.members(config).values();
        Surveyor found = new Surveyor(config, given, scratch);
        // Under bin/etcd, the cluster's name may have been only on the lost disk.
        if (node.commands(config, config.backup()).etcd() && found.lacksClusterName()) {
            found.close();
            return new Surveyor(JoinedCluster.named(config), given, scratch);
        }
        return found;
    }

    /// A service may have variables that this shell lacks, so a running node knows its backup best.
    private BackupConfig backupOf(LatticeConfig config, Surveyor surveyor, Path scratch) {
        Map<String, String> named = surveyor.backupVariables();
        Map<String, String> variables = new HashMap<>(environment);
        variables.putAll(named);
        return named.isEmpty() || named.equals(config.backup().locationVariables())
                ? config.backup()
                : node.load(variables, scratch).backup();
    }

    private List<SavedCluster> read(BackupConfig backup, Path work, Closer closer) {
        Location to = backup.to();
        if (to == null) {
            advice.addFindings(
                    "No backup is compared, because no node that responds has a backup.to. If this node's service sets LATTICE_BACKUP_TO, set that here too.");
            return List.of();
        }
        Consumer<String> warn =
                text -> spec.commandLine().getErr().println("lattice: warning: " + text);
        try {
            ObjectStore plain = to.open(backup.s3(), environment, () -> RETRY_TIME, warn);
            ObjectStore store = EncryptedStore.over(plain, backup.keyring(), false);
            List<SavedCluster> saved =
                    SavedCluster.allIn(closer.register(new Archive(to, store, work)));
            advice.addFindings(
                    saved.isEmpty()
                            ? "There is no backup at "
                                    + to
                                    + ". If that is a share, check that it is mounted."
                            : "The backup is at " + to + ".");
            saved.stream()
                    .flatMap(point -> point.remarks().stream())
                    .distinct()
                    .forEach(advice::addFindings);
            return saved;
        } catch (IOException e) {
            advice.addFindings(
                    "The backup at %s cannot be read. Fix that before you discard any data. Cause: %s"
                            .formatted(to, e.getMessage()));
            return List.of();
        }
    }

    private void advise(
            LatticeConfig config, BackupConfig backup, Surveyor surveyor, List<SavedCluster> saved)
            throws IOException, InterruptedException {
        Multimap<String, Long> ends = HashMultimap.create();
        for (SavedCluster point : saved) {
            point.tenants().forEach((name, tenant) -> ends.put(name, tenant.revision()));
            for (GroupLayout group : point.groups().values()) {
                surveyor.discover(group.getAddressesMap().values());
            }
        }
        NodeCommands commands = node.commands(config, backup);
        SurveyedCluster cluster =
                surveyor.compare(ends, commands.restoreTarget(config.paths().dataDir()));
        List<SurveyedGroup> groups = SurveyedGroup.allOf(cluster, saved, commands);
        List<DataCopy> copies = groups.stream().flatMap(group -> group.copies().stream()).toList();
        Set<String> names = new TreeSet<>(Lists.transform(copies, DataCopy::name));
        if (!keep.isEmpty() && !names.contains(keep)) {
            throw node.misused(
                    "invalid value \"" + keep + "\" for --keep: expected one of " + names);
        }
        Set<String> nodes = new TreeSet<>(cluster.nodes().keySet());
        groups.forEach(group -> nodes.addAll(group.members(null).keySet()));
        for (String id : without) {
            if (!nodes.contains(id)) {
                throw node.misused(
                        "invalid value \"" + id + "\" for --without: expected one of " + nodes);
            }
        }
        boolean hasBackup = backup.to() != null || copies.stream().anyMatch(DataCopy::hasHadBackup);
        boolean unread = hasBackup && saved.isEmpty();
        Installation steps =
                environment.containsKey(ChartSteps.RELEASE)
                        ? new ChartSteps(environment, cluster.self())
                        : new SystemdSteps(cluster, commands);
        new Advisor(
                        groups,
                        new ChoiceWriter(groups, commands, steps, unread),
                        keep,
                        Set.copyOf(without),
                        advice)
                .advise();
    }
}
