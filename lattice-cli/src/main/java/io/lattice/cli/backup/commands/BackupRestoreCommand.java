package io.lattice.cli.backup.commands;

import io.lattice.cli.backup.restore.Archive;
import io.lattice.cli.backup.restore.DataOrigin;
import io.lattice.cli.backup.restore.Importer;
import io.lattice.cli.backup.restore.Restore;
import io.lattice.cli.backup.restore.RestoreClaim;
import io.lattice.cli.backup.restore.RestoreTarget;
import io.lattice.cli.backup.restore.ScratchCopy;
import io.lattice.cli.backup.restore.Standby;
import io.lattice.cli.backup.restore.TenantArchive;
import io.lattice.cli.backup.restore.TenantRestore;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.BumpOptions;
import io.lattice.cli.terminal.ClusterConnection;
import io.lattice.cli.terminal.Progress;
import io.lattice.cli.terminal.ProgressBar;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.audit.Sentences;
import io.lattice.server.backup.format.ErasureMark;
import io.lattice.server.backup.format.TimelineRoster;
import io.lattice.server.catalog.RestoredCatalog;
import io.lattice.server.config.InitialState;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.node.LostCluster;
import io.lattice.server.time.LocalZone;
import io.lattice.server.time.Moments;
import io.lattice.statemachine.backup.SnapshotFile;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Path;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// Implements `lattice backup restore`.
@Command(
        name = "restore",
        sortOptions = false,
        description = {
            "Restore a backup to its newest point, to a time or to a revision.",
            "If the command is interrupted, run it again with the same options."
        })
final class BackupRestoreCommand implements Callable<Integer> {

    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--tenant",
            paramLabel = "NAME",
            description =
                    "The tenant in the backup (default: all with --data-dir, otherwise the only one).")
    private @Nullable String tenant;

    @Option(
            names = "--skip-tenant",
            paramLabel = "NAME",
            split = ",",
            description = "With --data-dir: restore all tenants except these.")
    private List<String> skipped = new ArrayList<>();

    @Option(
            names = "--timeline",
            paramLabel = "ID",
            description = "The tenant's timeline (default: the newest one that has the point).")
    private @Nullable String timelineId;

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description =
                    "Restore the state at the start of this second: 2026-12-26T14:05:00Z, \"2026-12-26 14:05\", 14:05 or \"10m ago\".")
    private @Nullable String at;

    @Option(
            names = "--allow-older",
            description =
                    "With --at: if a tenant's backup ends before that time, restore its last saved state.")
    private boolean allowOlder;

    @Option(
            names = {"--revision", "--rev"},
            paramLabel = "N",
            description = "Restore the state right after this revision.")
    private @Nullable Long revision;

    @Option(
            names = "--data-dir",
            paramLabel = "DIR",
            description =
                    "Create the data directory (paths.data_dir) for a node of a new cluster. Without --only-voter, run the same restore on each node.")
    private @Nullable Path dataDirectory;

    @Option(
            names = "--only-voter",
            description =
                    "With --data-dir and --group: let this node start as the only voter. The other members then join it with empty directories.")
    private boolean onlyVoter;

    @Option(
            names = "--if-cluster-lost",
            description =
                    "With --data-dir and --config: restore only if neither this node nor any of its peers has data. Run it on every node before each start.")
    private boolean ifClusterLost;

    @Option(
            names = "--output",
            paramLabel = "FILE",
            description =
                    "Write a snapshot file that etcd and Lattice can restore. It keeps its revision unless you pass --bump-revision.")
    private @Nullable Path output;

    @Option(
            names = "--into",
            paramLabel = "TENANT",
            description =
                    "Import into an unused tenant of a running cluster. --from may then be a snapshot file.")
    private @Nullable String into;

    @Option(
            names = "--group",
            paramLabel = "NAME",
            split = ",",
            description =
                    "With --data-dir: restore only these Raft groups, which this node hosts (default: all).")
    private List<String> groups = new ArrayList<>();

    @Option(
            names = "--single-group",
            description =
                    "With --data-dir: put all tenants into one Raft group, for a restore test or a cluster with different groups.")
    private boolean singleGroup;

    @Mixin private BumpOptions raising = new BumpOptions();

    @Mixin private ShareOption share = new ShareOption();

    @Mixin private SelectionOptions options = new SelectionOptions();

    @Mixin private BackupSource source = new BackupSource();

    @Mixin private ClusterConnection connection = new ClusterConnection();

    BackupRestoreCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        check();
        RestoreTarget target = target();
        List<String> report;
        try (ProgressBar progress = new ProgressBar(spec.commandLine().getErr())) {
            if (into != null) {
                report = intoCluster(into, target, progress);
            } else if (output != null) {
                report = toFile(output, target, progress);
            } else if (ifClusterLost) {
                report = toLostCluster(Objects.requireNonNull(dataDirectory), target, progress);
            } else {
                report = toDirectory(Objects.requireNonNull(dataDirectory), target, progress);
            }
        }
        report.forEach(line -> spec.commandLine().getOut().println("lattice: " + line));
        return ExitCode.OK;
    }

    private void check() {
        if (Stream.of(dataDirectory, output, into).filter(Objects::nonNull).count() != 1) {
            throw misused(
                    "pass exactly one of --data-dir, --output and --into to say where to restore to");
        }
        var _ = raising.amount();
        boolean withoutAccess =
                output != null && skipped.equals(List.of(StandaloneManifest.CATALOG));
        if (dataDirectory == null
                && (singleGroup || !groups.isEmpty() || (!skipped.isEmpty() && !withoutAccess))) {
            throw misused(
                    "--group, --single-group and --skip-tenant can only be used with --data-dir");
        }
        if (share.isGiven() && into == null) {
            throw misused("--share can only be used with --into");
        }
        if (ifClusterLost && dataDirectory == null) {
            throw misused("--if-cluster-lost can only be used with --data-dir");
        }
        if (onlyVoter
                && (dataDirectory == null || ifClusterLost || (groups.isEmpty() && !singleGroup))) {
            throw misused(
                    "--only-voter needs --data-dir and either --group or --single-group, and cannot be used with --if-cluster-lost");
        }
        if (allowOlder && at == null) {
            throw misused("--allow-older can only be used with --at");
        }
        if (source.file() != null && (into == null || at != null || revision != null)) {
            throw misused(
                    "--from names a file, not a backup folder or bucket. To restore a snapshot file, use --into without --at or --revision, or run `lattice snapshot restore`.");
        }
    }

    private RestoreTarget target() {
        if (at != null && revision != null) {
            throw misused("--at and --revision cannot be used together");
        }
        if (revision != null) {
            if (revision < 1) {
                throw misused(
                        "invalid value \"" + revision + "\" for --revision: expected 1 or more");
            }
            return new RestoreTarget.Revision(revision);
        }
        try {
            return at == null || at.strip().equalsIgnoreCase("now")
                    ? new RestoreTarget.Latest()
                    : new RestoreTarget.Time(
                            Moments.parse(at, ZonedDateTime.now(LocalZone.of(environment))));
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), "--at: " + e.getMessage(), e);
        }
    }

    private Archive open() throws IOException {
        return source.open(environment).with(options.selection().allowingOlder(allowOlder));
    }

    private List<String> toLostCluster(Path directory, RestoreTarget target, Progress progress)
            throws IOException, InterruptedException {
        LatticeConfig node = source.node(environment);
        if (node == null
                || node.cluster().initialState() != InitialState.MANAGED
                || node.cluster().peers().isEmpty()) {
            throw misused(
                    "--if-cluster-lost needs --config with cluster.peers and cluster.initial_state = \"managed\"");
        }
        if (!isDataDirectory(directory, node)) {
            throw misused(
                    "--data-dir %s differs from paths.data_dir in the node's configuration, which is %s. With --if-cluster-lost, both must name the same directory."
                            .formatted(directory, node.paths().dataDir()));
        }
        if (RestoreClaim.hasData(directory) || RestoreClaim.hasData(node.paths().walDir())) {
            return List.of("nothing was restored, because this node already has data");
        }
        try (LostCluster lost = new LostCluster(node)) {
            if (lost.confirm(text -> spec.commandLine().getErr().println("lattice: " + text))) {
                return toDirectory(directory, target, progress);
            }
        }
        RestoreClaim.discardUnfinished(directory);
        return List.of("nothing was restored, because the cluster is running");
    }

    private static boolean isDataDirectory(Path directory, LatticeConfig node) {
        return node.paths()
                .dataDir()
                .toAbsolutePath()
                .normalize()
                .equals(directory.toAbsolutePath().normalize());
    }

    private List<String> toDirectory(Path directory, RestoreTarget target, Progress progress)
            throws IOException {
        try (RestoreClaim claim = RestoreClaim.take(directory);
                Archive archive = open()) {
            DirectoryRestore.Choice choice =
                    new DirectoryRestore.Choice(
                            revision != null || timelineId != null
                                    ? archive.onlyTenant(tenant)
                                    : tenant,
                            timelineId,
                            skipped,
                            groups,
                            singleGroup,
                            onlyVoter);
            List<String> report =
                    new DirectoryRestore(archive, choice, target, progress)
                            .into(directory, raising);
            claim.finish();
            LatticeConfig node = source.node(environment);
            if (node != null && !isDataDirectory(directory, node)) {
                progress.warn(
                        "the data is restored to %s, but the node of --config looks for it in paths.data_dir, which is %s"
                                .formatted(directory, node.paths().dataDir()));
            }
            return report;
        }
    }

    private List<String> toFile(Path file, RestoreTarget target, Progress progress)
            throws IOException {
        if (FileTrees.exists(file)
                || !FileTrees.isDirectory(file.toAbsolutePath().resolveSibling(""))) {
            throw new IOException(
                    FileTrees.exists(file)
                            ? "the --output file %s already exists. Choose another name, or move it away."
                                    .formatted(file)
                            : "cannot write the --output file %s: its directory does not exist"
                                    .formatted(file));
        }
        try (Archive archive = open()) {
            String name = archive.onlyTenant(tenant);
            TenantArchive saved = archive.tenant(name);
            Restore restore = saved.plan(timelineId, target, progress);
            ErasureMark erasure = saved.erasureOf(saved.named(restore.timeline().id()));
            if (erasure != null) {
                progress.warn(
                        erasure.describe()
                                + ", so the file holds the erased tenant's data, and not that of any later tenant with the same name");
            }
            // Restoring or importing the file raises the revision.
            long bump = raising.isGiven() ? raising.amount() : 0;
            BumpOptions.requireAbove(bump, name, restore.revision(), saved.highestRevision(), "");
            Map<String, String> carried = new HashMap<>(accessOf(archive, name));
            carried.putAll(DataOrigin.of(archive, saved, restore, progress).entries());
            try (ScratchCopy copy = archive.copy(restore, restore.revision(), bump, progress)) {
                copy.save(file, carried, progress);
            }
            return List.of(describe(restore, bump) + " to " + file);
        }
    }

    /// Returns what a tenant's snapshot carries of the newest catalog.
    private Map<String, String> accessOf(Archive archive, String name) throws IOException {
        String catalog = StandaloneManifest.CATALOG;
        if (skipped.contains(catalog) || archive.tenant(catalog).isForeign()) {
            return Map.of();
        }
        try {
            if (!name.equals(archive.names().getDefaultTenant())) {
                return Map.of();
            }
            List<String> present = archive.tenants(null);
            if (TimelineRoster.lostTenants(archive.store(), present).contains(catalog)) {
                throw new IOException(TimelineRoster.describe(List.of(catalog)));
            }
            RestoredCatalog newest = archive.newestCatalog();
            return newest == null ? Map.of() : newest.snapshotAccess(name);
        } catch (IOException e) {
            throw new IOException(
                    Sentences.join(
                            e.getMessage(),
                            "To write the snapshot without the catalog's access rules, add --skip-tenant %s. A cluster restored from it then accepts every client certificate, including revoked ones."
                                    .formatted(catalog)),
                    e);
        }
    }

    static String describe(Restore restore, long bump) {
        String raised = bump == 0 ? "" : ", raised to " + (restore.revision() + bump);
        if (restore.revision() == Revision.EMPTY) {
            return "restored tenant %s at revision %d (without keys%s)"
                    .formatted(restore.timeline().tenant(), restore.revision(), raised);
        }
        return "restored tenant %s at revision %d (saved %s%s)"
                .formatted(
                        restore.timeline().tenant(),
                        restore.revision(),
                        Moments.format(restore.savedSecond()),
                        raised);
    }

    private List<String> intoCluster(String name, RestoreTarget target, Progress progress)
            throws IOException, InterruptedException {
        try (EtcdClient cluster = new EtcdClient(connection.address(environment, null))) {
            Importer importer = new Importer(cluster, name);
            Path file = source.file();
            boolean arriving;
            long highest;
            if (file != null) {
                arriving =
                        TenantRestore.ofSnapshot(
                                file,
                                source.workDirectory(environment),
                                options.selection().formerOwner(),
                                share.isGiven(),
                                importer,
                                progress);
                try (SnapshotFile snapshot = SnapshotFile.open(file)) {
                    highest = DataOrigin.of(snapshot).highestRevision();
                }
            } else {
                try (Archive archive = open()) {
                    String saved = archive.onlyTenant(tenant);

                    importer.refresh();
                    boolean catchesUp =
                            target instanceof RestoreTarget.Latest && importer.isArriving();
                    // An unfinished copy cannot start over, so it stays with its timeline.
                    boolean chosen = timelineId != null || !importer.isStandby();
                    arriving =
                            TenantRestore.ofBackup(
                                    archive,
                                    saved,
                                    timelineId,
                                    target,
                                    share.isGiven(),
                                    importer,
                                    progress);
                    if (catchesUp) {
                        arriving =
                                new Standby(archive, importer, chosen, spec.commandLine().getOut())
                                        .followOnce();
                    }
                    highest =
                            raising.amount() == 0
                                    ? 0
                                    : Math.max(
                                            archive.tenant(saved).highestRevision(),
                                            archive.tenant(name).highestRevision());
                }
            }
            if (!arriving) {
                throw new IOException(
                        "tenant %s has already been restored from this source, and is at revision %d. To restore again, pass a tenant that has never been used to --into."
                                .formatted(name, importer.revision()));
            }
            long gap = highest - importer.revision();
            long bump = raising.amount(gap);
            boolean tooSmall = bump > 0 && bump <= gap;
            if (tooSmall) {
                progress.warn(
                        "the tenant had already reached revision %d, so --bump-revision is added to that revision instead of the restored one"
                                .formatted(highest));
            }
            importer.open(tooSmall ? gap + bump : bump);
            return List.of(
                    "restored tenant %s at revision %d; %s"
                            .formatted(name, importer.revision(), importer.describeService()));
        }
    }

    private ParameterException misused(String text) {
        return new ParameterException(spec.commandLine(), text);
    }
}
