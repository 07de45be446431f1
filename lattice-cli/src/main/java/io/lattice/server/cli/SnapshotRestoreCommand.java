package io.lattice.server.cli;

import com.google.protobuf.ByteString;
import io.lattice.cli.backup.restore.DataOrigin;
import io.lattice.cli.backup.restore.RestoreClaim;
import io.lattice.cli.terminal.BumpOptions;
import io.lattice.cp.document.SnapshotAccess;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.server.backup.objects.FileFailures;
import io.lattice.statemachine.backup.KeyspaceRestore;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.backup.SnapshotFile;
import io.lattice.statemachine.backup.UnappliedWrites;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.SortedMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// Implements `lattice snapshot restore FILE --data-dir DIR`, which creates from a snapshot the
/// data directory for one node of a new cluster.
@Command(
        name = "restore",
        description = {
            "Restore a snapshot into the data directory of one node of a new cluster.",
            "Run it for each node, with the same snapshot and the same options, and then start all nodes. A node with different data, or with none, cannot form a cluster with them."
        })
final class SnapshotRestoreCommand implements Callable<Integer> {
    @Spec private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "FILE", description = "The snapshot file.")
    private Path path = Path.of("");

    @Option(
            names = "--data-dir",
            paramLabel = "DIR",
            description =
                    "The node's paths.data_dir, or the --data-dir of `lattice start --dev`. It must be empty, or not exist yet (default: NAME.etcd).")
    private @Nullable Path directory;

    @Option(
            names = "--wal-dir",
            paramLabel = "DIR",
            description =
                    "The node's paths.wal_dir, which must be empty or absent. Nothing is written"
                            + " there.")
    private @Nullable Path walDirectory;

    @Option(
            names = "--skip-hash-check",
            description =
                    "Accept a file without a SHA-256 checksum at its end, such as a database copied from etcd's data directory. If the file is still at member/snap/db, it is refused when member/wal has writes that it lacks.")
    private boolean skipHashCheck;

    @Mixin private BumpOptions raising = new BumpOptions();

    @Option(
            names = "--tenant",
            paramLabel = "NAME",
            defaultValue = StandaloneManifest.FIRST_TENANT,
            description = "The tenant that gets the restored keys (default: ${DEFAULT-VALUE}).")
    private String tenant = StandaloneManifest.FIRST_TENANT;

    @Mixin private RestoredMemberOptions member = new RestoredMemberOptions();

    @Override
    public Integer call() throws IOException {
        long bump = raising.amount();
        member.check(spec);
        Path dataDirectory = directory == null ? member.dataDirectory() : directory;
        if (walDirectory != null) {
            RestoreClaim.requireEmpty("--wal-dir", walDirectory);
        }
        try {
            restore(dataDirectory, bump);
        } catch (IOException | UncheckedIOException e) {
            String message = String.valueOf(e.getMessage());
            String advice = FileFailures.advice(message, path, dataDirectory);
            if (advice.isEmpty()) {
                throw e;
            }
            throw new IOException(message + advice, e);
        }
        return Main.DONE;
    }

    private void restore(Path dataDirectory, long bump) throws IOException {
        try (RestoreClaim claim = RestoreClaim.take(dataDirectory);
                SnapshotFile file = SnapshotFile.open(path)) {
            boolean mayLackWrites = !file.hasDigest() && !UnappliedWrites.requireNone(file);
            int keyspace = StandaloneManifest.keyspace(tenant);
            String origin = RestoredState.origin(file.digest(!skipHashCheck), keyspace, bump);
            SortedMap<String, ByteString> catalog = SnapshotAccess.restored(file.catalog(), tenant);

            KeyspaceRestore.Restored restored =
                    RestoredState.make(
                            dataDirectory,
                            // An older version restores the same file to another state.
                            catalog.isEmpty() ? origin : origin + "-access",
                            database -> {
                                KeyspaceRestore.Restored made =
                                        KeyspaceRestore.run(file, database, keyspace, bump);
                                BumpOptions.requireAbove(
                                        bump,
                                        tenant,
                                        made.revision() - bump,
                                        DataOrigin.of(file).highestRevision(),
                                        ", on every node");
                                KeyspaceRestore.addKeyspace(
                                        database, StandaloneManifest.CATALOG_KEYSPACE, catalog);
                                member.leaveBeside(database);
                                return made;
                            });
            claim.finish();
            report(restored, dataDirectory);
            if (!catalog.isEmpty()) {
                spec.commandLine()
                        .getOut()
                        .println(
                                "lattice: client certificates that had no access to this data in the original cluster are refused in the restored cluster too");
            }
            if (mayLackWrites) {
                warnOfUncheckedLog();
            }
        }
    }

    private void report(KeyspaceRestore.Restored restored, Path dataDirectory) {
        PrintWriter out = spec.commandLine().getOut();
        out.printf(
                "lattice: restored revision %d with %d changes of keys, %d leases and %d users to %s%n",
                restored.revision(),
                restored.records(),
                restored.leases(),
                restored.users(),
                dataDirectory);
    }

    private void warnOfUncheckedLog() {
        spec.commandLine()
                .getErr()
                .printf(
                        "lattice: warning: there is no write-ahead log next to %s, so the restore could not check that the file is complete. Unless etcd was stopped cleanly, the latest acknowledged writes are missing. Keep etcd's directories until you have checked the restored data.%n",
                        path);
    }
}
