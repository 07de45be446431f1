package io.lattice.cli.migrate;

import io.grpc.Status;
import io.lattice.cli.backup.restore.Importer;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.inspect.NodeReportRequest;
import java.io.IOException;

/// Keeps the target of a migration from using the source's revisions again. A client that resumed its watch there
/// would otherwise miss changes without an error.
record TargetRevision(EtcdClient target) {
    /// What the tenant records as the source of its import.
    private static final String SOURCE = "lattice migrate";

    /// Raises the target's revision if it is an unused tenant that the caller may administer. It completes an
    /// interrupted attempt.
    void raiseIfUnused(long bump) throws IOException, InterruptedException {
        Importer importer;
        try {
            String tenant =
                    target.inspect(node -> node.status(NodeReportRequest.getDefaultInstance()))
                            .getTenant();
            importer = new Importer(target, tenant);
            importer.refresh();
        } catch (EtcdException e) {
            if (e.hasCode(Status.Code.UNIMPLEMENTED) || e.hasCode(Status.Code.PERMISSION_DENIED)) {
                // The target is an etcd, or the caller is no administrator.
                return;
            }
            throw e;
        }
        importer.raiseIfUnused(SOURCE, bump);
    }

    /// Checks that the target has compacted the source's revision.
    void requireAbove(long revision) throws IOException, InterruptedException {
        if (!hasCompacted(revision)) {
            throw new IOException(
                    "cannot raise the new cluster's revision above the old cluster's revision %d, so clients that resume a watch there could miss changes. Only an administrator can raise it, and only in a tenant of Lattice that has never had keys or users. To migrate anyway, add --bump-revision 0, and restart the clients when you switch them."
                            .formatted(revision));
        }
    }

    private boolean hasCompacted(long revision) throws IOException, InterruptedException {
        if (target.revision() <= revision) {
            return false;
        }
        try {
            var _ =
                    target.range(
                            RangeRequest.newBuilder().setKey(KeyWriter.MARK).setRevision(revision));
            return false;
        } catch (EtcdException e) {
            if (e.isCompacted()) {
                return true;
            }
            throw e;
        }
    }
}
