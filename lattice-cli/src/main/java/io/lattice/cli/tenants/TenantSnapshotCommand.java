package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Implements `lattice tenant snapshot`.
@Command(
        name = "snapshot",
        sortOptions = false,
        description = "Save a tenant's data as a snapshot in etcd's format.")
final class TenantSnapshotCommand extends MaintenanceCommand {
    private static final String STALE_ADVICE =
            "Use another endpoint, or pass --serializable to save this one's copy as it is.";

    @Parameters(
            index = "1",
            paramLabel = "FILE",
            description = "The file to write. It must not exist yet.")
    private Path file = Path.of("");

    @Option(
            names = "--serializable",
            description =
                    "Save the endpoint's own copy, which may lack the newest writes. It needs no leader.")
    private boolean serializable;

    TenantSnapshotCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient client, String tenant) throws IOException, InterruptedException {
        Path folder = file.toAbsolutePath().getParent();
        if (folder == null || !FileTrees.isDirectory(folder) || FileTrees.exists(file)) {
            throw misused(
                    folder != null && !FileTrees.isDirectory(folder)
                            ? "cannot save the snapshot as \"%s\": the directory %s does not exist"
                                    .formatted(file, folder)
                            : "\"%s\" already exists. Choose a new file name for the snapshot."
                                    .formatted(file));
        }
        if (serializable) {
            client.allowNoLeader();
        }
        // These calls also find an endpoint that responds.
        StatusResponse status = serializable ? client.status() : currentStatus(client);
        Path part = Files.createTempFile(folder, "snapshot", ".part");
        try {
            client.saveSnapshot(part);
            FileTrees.sync(part);
            FileTrees.moveOver(part, file.toAbsolutePath());
        } finally {
            Files.deleteIfExists(part);
        }
        print(status, out -> out.printf("lattice: tenant %s is saved in %s%n", tenant, file));
    }

    /// Returns the status of an endpoint whose copy has all acknowledged writes. A linearizable read alone does
    /// not prove that, because a node that lags passes its reads on to another.
    private static StatusResponse currentStatus(EtcdClient client)
            throws IOException, InterruptedException {
        long newest;
        try {
            newest = client.revision();
        } catch (EtcdException e) {
            if (e.isTransient()) {
                throw new IOException(
                        "cannot confirm that the snapshot would have the newest writes (%s). %s"
                                .formatted(e.getMessage(), STALE_ADVICE),
                        e);
            }
            throw e;
        }
        StatusResponse status = client.status();
        if (status.getHeader().getRevision() < newest) {
            throw new IOException(
                    "the endpoint has only revision %d of %d. %s"
                            .formatted(status.getHeader().getRevision(), newest, STALE_ADVICE));
        }
        return status;
    }
}
