package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.Confirmation;
import io.lattice.proto.admin.DescribeHistoryResponse;
import io.lattice.proto.etcdserverpb.CompactionRequest;
import io.lattice.proto.etcdserverpb.KVGrpc;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Implements `lattice tenant compact`.
@Command(
        name = "compact",
        sortOptions = false,
        description = "Discard a tenant's history. This cannot be undone.")
final class TenantCompactCommand extends MaintenanceCommand {
    @Option(
            names = {"--revision", "--rev"},
            paramLabel = "N",
            description = "The oldest revision to keep (default: the current one).")
    private @Nullable Long revision;

    @Mixin private Confirmation confirmation = new Confirmation();

    TenantCompactCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient client, String tenant) throws IOException, InterruptedException {
        DescribeHistoryResponse history = client.history();
        long kept = revision == null ? history.getRevision() : revision;
        long oldest = Math.max(1, history.getCompactRevision());
        if (kept < oldest || kept > history.getRevision()) {
            throw misused(
                    "invalid value %d for --revision: expected %d (the tenant's oldest revision) to %d (its current one)"
                            .formatted(kept, oldest, history.getRevision()));
        }
        if (kept > oldest) {
            confirmation.requireName(
                    "This discards the revisions %d to %d of tenant %s. Type its name to continue:"
                            .formatted(oldest, kept - 1, tenant),
                    tenant);
            CompactionRequest request =
                    CompactionRequest.newBuilder().setRevision(kept).setPhysical(true).build();
            var _ =
                    client.once(channel ->
                            KVGrpc.newBlockingStub(channel)
                                    .withDeadlineAfter(LONG_CALL_HOURS, TimeUnit.HOURS)
                                    .compact(request));
        }
        print(
                client.history(),
                out ->
                        out.printf(
                                "lattice: the history of tenant %s begins at revision %d%n",
                                tenant, kept));
    }
}
