package io.lattice.server.catalog;

import com.google.protobuf.ByteString;
import io.grpc.Deadline;
import io.grpc.Status;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupHandlers;
import io.lattice.gateway.groups.GroupsService;
import io.lattice.gateway.rpc.Proposals;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.CompactionRequest;
import io.lattice.proto.etcdserverpb.Compare;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.proto.manifest.Replica;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.proto.peer.CatalogCopy;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.peer.ReadCatalogRequest;
import io.lattice.proto.peer.WriteCatalogReply;
import io.lattice.proto.peer.WriteCatalogRequest;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.QueryExecutor;
import io.lattice.statemachine.txn.Outcome;
import java.util.Objects;

/// Reads and writes the catalog in its keyspace, on a member of the first group. The documents are
/// ordinary keys, and each change is one transaction.
public final class CatalogKeyspace {
    private static final int KEYSPACE = StandaloneManifest.CATALOG_KEYSPACE;
    private static final ByteString EDGE = ByteString.copyFrom(new byte[1]);

    /// Every change puts this key, so that one comparison detects deletions too.
    private static final ByteString CHANGED = ByteString.copyFromUtf8("changed");

    /// A change must fit into one log entry.
    private static final int CHANGE_BYTES_MAX = 4 << 20;

    private final GroupsService service;
    private final ManifestSource manifests;

    private CatalogKeyspace(GroupsService service, ManifestSource manifests) {
        this.service = service;
        this.manifests = manifests;
    }

    /// Adds the handlers that read and write the catalog to the service.
    public static void addTo(GroupsService service, ManifestSource manifests) {
        CatalogKeyspace catalog = new CatalogKeyspace(service, manifests);
        service.handle(GroupsGrpc.getReadCatalogMethod(), catalog::read);
        service.handle(GroupsGrpc.getWriteCatalogMethod(), catalog::write);
    }

    private CatalogCopy read(ReadCatalogRequest request, Deadline deadline)
            throws InterruptedException {
        GroupHandle group = service.member(StandaloneManifest.GROUP);
        Blocking.catchUp(group, deadline);
        CatalogCopy.Builder copy = stored(group, request.getKnownRevision());
        Manifest.Group members =
                Objects.requireNonNull(manifests.current().groups().get(StandaloneManifest.GROUP));
        for (Manifest.Replica member : members.members()) {
            copy.addFirstGroupBuilder()
                    .setNodeId(member.nodeId())
                    .setRaftAddress(member.raftAddress())
                    .setRole(
                            members.listeners().contains(member)
                                    ? Replica.Role.LISTENER
                                    : Replica.Role.VOTER);
        }
        return copy.build();
    }

    /// Returns the catalog as a member has it, without the documents if the revision is known.
    static CatalogCopy.Builder stored(GroupHandle group, long knownRevision) {
        try (ReadView view = group.store().view()) {
            CatalogCopy.Builder copy =
                    CatalogCopy.newBuilder().setRevision(view.revision(KEYSPACE));
            if (copy.getRevision() != knownRevision) {
                RangeRequest all = RangeRequest.newBuilder().setKey(EDGE).setRangeEnd(EDGE).build();
                for (KeyValue document :
                        new QueryExecutor(view).range(KEYSPACE, all).getKvsList()) {
                    if (!document.getKey().equals(CHANGED)) {
                        copy.addDocumentsBuilder()
                                .setKeyBytes(document.getKey())
                                .setValue(document.getValue());
                    }
                }
            }
            return copy;
        }
    }

    private WriteCatalogReply write(WriteCatalogRequest request, Deadline deadline)
            throws InterruptedException {
        GroupHandle group = service.member(StandaloneManifest.GROUP);
        GroupHandlers.requireUpgraded(StandaloneManifest.GROUP, group.featureLevel());
        if (request.getSerializedSize() > CHANGE_BYTES_MAX) {
            throw Status.INVALID_ARGUMENT
                    .withDescription(
                            "lattice: found a change of the catalog of %d bytes; allowed %d"
                                    .formatted(request.getSerializedSize(), CHANGE_BYTES_MAX))
                    .asRuntimeException();
        }
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        txn.addCompareBuilder()
                .setKey(CHANGED)
                .setTarget(Compare.CompareTarget.MOD)
                .setResult(Compare.CompareResult.LESS)
                .setModRevision(request.getRevision() + 1);
        txn.addSuccessBuilder().getRequestPutBuilder().setKey(CHANGED);
        request.getPutMap()
                .forEach((key, value) ->
                        txn.addSuccessBuilder()
                                .getRequestPutBuilder()
                                .setKey(ByteString.copyFromUtf8(key))
                                .setValue(ByteString.copyFromUtf8(value)));
        for (String key : request.getDeletedList()) {
            txn.addSuccessBuilder()
                    .getRequestDeleteRangeBuilder()
                    .setKey(ByteString.copyFromUtf8(key));
        }
        Command.Builder command = Command.newBuilder().setKeyspace(KEYSPACE);
        Outcome.Applied applied = Blocking.propose(group, command.setTxn(txn).build(), deadline);
        // Nobody reads the history. If this compaction is lost, the next one makes up for it.
        var _ =
                Proposals.propose(
                        group,
                        command.setCompact(
                                        CompactionRequest.newBuilder()
                                                .setRevision(applied.revision()))
                                .build());
        return WriteCatalogReply.newBuilder()
                .setWritten(((TxnResponse) applied.response()).getSucceeded())
                .build();
    }
}
