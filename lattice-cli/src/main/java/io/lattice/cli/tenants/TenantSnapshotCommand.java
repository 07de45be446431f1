package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// Implements `lattice tenant snapshot`.
@Command(
        name = "snapshot",
        sortOptions = false,
        description = "Save a tenant's data as a snapshot in etcd's format.")
final class TenantSnapshotCommand extends MaintenanceCommand {
    @Parameters(
            index = "1",
            paramLabel = "FILE",
            description = "The file to write. It must not exist yet.")
    private Path file = Path.of("");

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
        // This call also finds an endpoint that responds.
        StatusResponse status = client.status();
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
}
