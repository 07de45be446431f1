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
            "After a kill, run the same command again."
        })
final class BackupRestoreCommand implements Callable<Integer> {

    private final Map<String, String> environment;
    private long bump;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--tenant",
            paramLabel = "NAME",
            description =
                    "The tenant in the backup (default: all with --data-dir, else the only one).")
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
                    "The state when this second began: 2026-12-26T14:05:00Z, \"2026-12-26 14:05\", 14:05 or \"10m ago\".")
    private @Nullable String at;

    @Option(
            names = "--allow-older",
            description =
                    "With --at: take the last saved state of a tenant whose backup ends before that time.")
    private boolean allowOlder;

    @Option(
            names = {"--revision", "--rev"},
            paramLabel = "N",
            description = "The state right after this revision.")
    private @Nullable Long revision;

    @Option(
            names = "--data-dir",
            paramLabel = "DIR",
            description =
                    "Make the paths.data_dir of a node of a new cluster. Without --only-voter, do the same on each node.")
    private @Nullable Path dataDirectory;

    @Option(
            names = "--only-voter",
            description =
                    "With --data-dir and --group: let this node begin alone. The other members then join it with empty directories.")
    private boolean onlyVoter;

    @Option(
            names = "--if-cluster-lost",
            description =
                    "With --data-dir and --config: restore only if neither this node nor any of its peers has data. Run it on every node before each start.")
    private boolean ifClusterLost;

    @Option(
            names = "--output",
            paramLabel = "FILE",
            description = "Write a snapshot that etcd and Lattice can restore.")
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
                    "With --data-dir: only the Raft groups that this node hosts (default: all).")
    private List<String> groups = new ArrayList<>();

    @Option(
            names = "--single-group",
            description =
                    "With --data-dir: put all tenants into one group, for a drill or a cluster of another shape.")
    private boolean singleGroup;

    @Mixin private BumpOptions raising = new BumpOptions();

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
            throw misused("exactly one of --data-dir, --output and --into is needed");
        }
        bump = raising.amount();
        boolean withoutAccess =
                output != null && skipped.equals(List.of(StandaloneManifest.CATALOG));
        if (dataDirectory == null
                && (singleGroup || !groups.isEmpty() || (!skipped.isEmpty() && !withoutAccess))) {
            throw misused("--group, --single-group and --skip-tenant go with --data-dir only");
        }
        if (ifClusterLost && dataDirectory == null) {
            throw misused("--if-cluster-lost goes with --data-dir only");
        }
        if (onlyVoter
                && (dataDirectory == null || ifClusterLost || (groups.isEmpty() && !singleGroup))) {
            throw misused(
                    "--only-voter needs --data-dir and --group or --single-group, and cannot be used with --if-cluster-lost");
        }
        if (allowOlder && at == null) {
            throw misused("--allow-older goes with --at only");
        }
        if (source.file() != null && (into == null || at != null || revision != null)) {
            throw misused(
                    "--from: found a file; allowed a folder or a bucket. A snapshot goes with --into alone, or with lattice snapshot restore");
        }
    }

    private RestoreTarget target() {
        if (at != null && revision != null) {
            throw misused("--at and --revision: found both; allowed one of them");
        }
        if (revision != null) {
            if (revision < 1) {
                throw misused("--revision: found " + revision + "; allowed 1 or more");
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
        Path own = node.paths().dataDir().toAbsolutePath().normalize();
        if (!own.equals(directory.toAbsolutePath().normalize())) {
            throw misused(
                    "--data-dir: found %s; allowed the node's paths.data_dir, %s"
                            .formatted(directory, own));
        }
        if (RestoreClaim.hasData(directory) || RestoreClaim.hasData(node.paths().walDir())) {
            return List.of("nothing is restored, because this node has data");
        }
        try (LostCluster lost = new LostCluster(node)) {
            if (lost.confirm(text -> spec.commandLine().getErr().println("lattice: " + text))) {
                return toDirectory(directory, target, progress);
            }
        }
        RestoreClaim.discardUnfinished(directory);
        return List.of("nothing is restored, because the cluster is running");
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
                    new DirectoryRestore(archive, choice, target, progress).into(directory, bump);
            claim.finish();
            return report;
        }
    }

    private List<String> toFile(Path file, RestoreTarget target, Progress progress)
            throws IOException {
        if (FileTrees.exists(file)
                || !FileTrees.isDirectory(file.toAbsolutePath().resolveSibling(""))) {
            throw new IOException(
                    "--output: found %s; allowed a new file in a directory that exists"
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
                                + ", so the file holds the data of a former owner of that name");
            }
            requireBump(bump, name, restore.revision(), saved.highestRevision(), "");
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
                    "%s. For a snapshot whose restore admits every certificate, add --skip-tenant %s"
                            .formatted(e.getMessage(), catalog),
                    e);
        }
    }

    /// Checks that a bump leads above a tenant's highest known revision. It is not enlarged instead, because
    /// nodes that restore at different moments would then differ.
    static void requireBump(long bump, String tenant, long restored, long highest, String advice)
            throws IOException {
        long gap = highest - restored;
        if (bump > 0 && bump <= gap) {
            throw new IOException(
                    "--bump-revision: found %d; allowed more than %d, because tenant %s is restored at revision %d and has reached %d before. Give --bump-revision %d to keep the same margin%s"
                            .formatted(bump, gap, tenant, restored, highest, gap + bump, advice));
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
                                    archive, saved, timelineId, target, importer, progress);
                    if (catchesUp) {
                        arriving =
                                new Standby(archive, importer, chosen, spec.commandLine().getOut())
                                        .followOnce();
                    }
                    highest =
                            bump == 0
                                    ? 0
                                    : Math.max(
                                            archive.tenant(saved).highestRevision(),
                                            archive.tenant(name).highestRevision());
                }
            }
            if (!arriving) {
                throw new IOException(
                        "--into: the tenant %s was already restored from this source, and is at revision %d; allowed a tenant that was never used"
                                .formatted(name, importer.revision()));
            }
            long gap = highest - importer.revision();
            boolean tooSmall = bump > 0 && bump <= gap;
            if (tooSmall) {
                progress.warn(
                        "the tenant has reached revision %d before, so --bump-revision counts from there"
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
