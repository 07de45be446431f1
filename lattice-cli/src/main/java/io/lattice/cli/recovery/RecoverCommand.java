package io.lattice.cli.recovery;

import io.lattice.cli.backup.restore.Archive;
import io.lattice.cli.backup.restore.Scratch;
import io.lattice.cli.backup.undo.Undo;
import io.lattice.cli.terminal.OutputFormat;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.recovery.RecoveryAdvice;
import io.lattice.proto.recovery.RecoveryAdvice.Choice;
import io.lattice.server.backup.keyring.EncryptedStore;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.config.BackupConfig;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.node.JoinedCluster;
import io.lattice.server.node.SurveyedCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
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
            "Say how to recover from lost disks, older disks or new addresses. It changes nothing.",
            "It compares this node's directories, the other nodes and the backup, and prints each choice with what it would lose and its commands."
        })
public final class RecoverCommand implements Callable<Integer> {
    private static final Duration RETRY_TIME = Duration.ofSeconds(15);

    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Mixin private NodeOptions node = new NodeOptions();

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
        RecoveryAdvice.Builder advice = RecoveryAdvice.newBuilder();
        try (Scratch scratch = Scratch.in(work)) {
            LatticeConfig config = node.load(environment, scratch.resolve(""));
            // The backup is read first, so that a running cluster never seems to lag behind it.
            List<SavedCluster> saved = List.of();
            String unread = "";
            try {
                saved = read(config.backup(), work);
            } catch (IOException e) {
                unread = String.valueOf(e.getMessage());
            }
            if (saved.isEmpty()) {
                advice.addFindings(withoutBackup(config.backup().to(), unread));
            }
            NodeCommands commands = node.commands(config);
            advice.mergeFrom(
                    new Advisor(
                                    survey(config, saved, commands, scratch.resolve("")),
                                    saved,
                                    commands)
                            .advise());
            if (saved.isEmpty() && config.backup().to() != null) {
                advice.getChoicesBuilderList().stream()
                        .filter(choice ->
                                choice.getKind() == Choice.Kind.FORCE
                                        || choice.getKind() == Choice.Kind.TAKE_OVER)
                        .forEach(choice ->
                                choice.addLosses(
                                        "any changes that only the backup has, which could not be compared. Certificates that only it knows as revoked are admitted until the nodes can read it"));
            }
        }
        OutputFormat.of(spec)
                .print(
                        advice,
                        () ->
                                AdviceText.lines(advice)
                                        .forEach(line ->
                                                spec.commandLine()
                                                        .getOut()
                                                        .println(VisibleText.line(line))));
        return ExitCode.OK;
    }

    private static SurveyedCluster survey(
            LatticeConfig config, List<SavedCluster> saved, NodeCommands commands, Path scratch)
            throws IOException, InterruptedException {
        List<String> hints =
                saved.stream()
                        .flatMap(point -> point.groups().values().stream())
                        .flatMap(group -> group.getAddressesMap().values().stream())
                        .toList();
        Path restored = commands.restoreTarget(config.paths().dataDir());
        SurveyedCluster found = SurveyedCluster.of(config, hints, restored, scratch);
        // Under bin/etcd, the cluster's name may have been only on the lost disk.
        return commands.etcd() && found.lacksClusterName()
                ? SurveyedCluster.of(JoinedCluster.named(config), hints, restored, scratch)
                : found;
    }

    private List<SavedCluster> read(BackupConfig backup, Path work) throws IOException {
        Location location = backup.to();
        if (location == null) {
            return List.of();
        }
        ObjectStore plain =
                location.open(
                        backup.s3(),
                        environment,
                        () -> RETRY_TIME,
                        text -> spec.commandLine().getErr().println("lattice: warning: " + text));
        try (Archive archive =
                new Archive(location, EncryptedStore.over(plain, backup.keyring(), false), work)) {
            return SavedCluster.allIn(archive);
        }
    }

    private static String withoutBackup(@Nullable Location location, String failure) {
        if (location == null) {
            return "This node has no backup.to, so no backup is compared. If its service sets LATTICE_BACKUP_TO, set that here too.";
        }
        return failure.isEmpty()
                ? "There is no backup at %s. If that is a share, check that it is mounted."
                        .formatted(location)
                : "The backup at %s cannot be read, so mend that before you give any data up: %s."
                        .formatted(location, failure);
    }
}
