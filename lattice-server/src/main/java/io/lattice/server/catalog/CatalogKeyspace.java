package io.lattice.server.catalog;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Deadline;
import io.grpc.Status;
import io.lattice.cp.document.ManifestDifference;
import io.lattice.cp.manifest.Manifest;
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
import io.lattice.proto.peer.CatalogCopyOrBuilder;
import io.lattice.proto.peer.CatalogHistory;
import io.lattice.proto.peer.ReadCatalogRequest;
import io.lattice.proto.peer.WriteCatalogReply;
import io.lattice.proto.peer.WriteCatalogRequest;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.GroupReplica;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.QueryExecutor;
import io.lattice.statemachine.txn.Outcome;
import java.util.List;
import java.util.Objects;

/// Reads and writes the catalog in its keyspace, on a member of the first group. The documents are
/// ordinary keys, and each change is one transaction.
final class CatalogKeyspace {
    private static final int KEYSPACE = StandaloneManifest.CATALOG_KEYSPACE;
    private static final ByteString EDGE = ByteString.copyFrom(new byte[1]);

    /// Every change puts this key, so that one comparison detects deletions too. Its value is the catalog's history.
    static final ByteString CHANGED = ByteString.copyFromUtf8("changed");

    /// A change must fit into one log entry.
    private static final int CHANGE_BYTES_MAX = 4 << 20;

    private final GroupsService service;
    private final CatalogManifest manifests;
    private final LifeKeeper life;

    CatalogKeyspace(GroupsService service, CatalogManifest manifests, LifeKeeper life) {
        this.service = service;
        this.manifests = manifests;
        this.life = life;
    }

    CatalogCopy read(ReadCatalogRequest request, Deadline deadline) throws InterruptedException {
        GroupHandle group = service.member(StandaloneManifest.GROUP);
        Blocking.catchUp(group, deadline);
        CatalogCopy.Builder copy = stored(group, request).setLife(life.current());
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

    /// Returns the catalog as a member has it, without the documents if the caller knows them.
    static CatalogCopy.Builder stored(GroupReplica group, ReadCatalogRequest known) {
        try (ReadView view = group.store().view()) {
            return stored(view, known);
        }
    }

    static CatalogCopy.Builder stored(ReadView view, ReadCatalogRequest known) {
        CatalogCopy.Builder copy =
                CatalogCopy.newBuilder()
                        .setRevision(view.revision(KEYSPACE))
                        .setHistory(history(view));
        if (!isKnown(copy, known)) {
            for (KeyValue document : keys(view)) {
                if (!document.getKey().equals(CHANGED)) {
                    copy.addDocumentsBuilder()
                            .setKeyBytes(document.getKey())
                            .setValue(document.getValue());
                }
            }
        }
        return copy;
    }

    /// Returns whether a response leaves the documents out.
    static boolean isKnown(CatalogCopyOrBuilder response, ReadCatalogRequest known) {
        return response.getRevision() == known.getKnownRevision()
                && (!response.hasHistory()
                        || !known.hasKnownHistory()
                        || response.getHistory().equals(known.getKnownHistory()));
    }

    static List<KeyValue> keys(ReadView view) {
        return new QueryExecutor(view)
                .range(KEYSPACE, RangeRequest.newBuilder().setKey(EDGE).setRangeEnd(EDGE).build())
                .getKvsList();
    }

    private static CatalogHistory history(ReadView view) {
        KeyValue changed =
                new QueryExecutor(view)
                                .range(KEYSPACE, RangeRequest.newBuilder().setKey(CHANGED).build())
                                .getKvsList()
                                .stream()
                                .findFirst()
                                .orElse(KeyValue.getDefaultInstance());
        try {
            return changed.getValue().isEmpty()
                    ? CatalogHistories.unnamed(changed.getVersion())
                    : CatalogHistory.parseFrom(changed.getValue());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("the catalog's history cannot be read", e);
        }
    }

    WriteCatalogReply write(WriteCatalogRequest request, Deadline deadline)
            throws InterruptedException {
        for (RivalCopies.Rival rival : manifests.rivals()) {
            if (CatalogHistories.supersedes(rival.copy(), manifests.held().copy())) {
                throw RivalCopies.refusal(rival.nodeId());
            }
        }
        GroupHandle group = service.member(StandaloneManifest.GROUP);
        Blocking.catchUp(group, deadline);
        CatalogHistory history;
        try (ReadView view = group.store().view()) {
            history = history(view);
        }
        return write(request, history, deadline);
    }

    /// Returns the request that changes a copy's revision of the catalog.
    static WriteCatalogRequest request(CatalogCopy copy, ManifestDifference change) {
        return WriteCatalogRequest.newBuilder()
                .setRevision(copy.getRevision())
                .putAllPut(change.put())
                .addAllDeleted(change.deleted())
                .build();
    }

    /// Stores a change that follows a history.
    WriteCatalogReply write(WriteCatalogRequest request, CatalogHistory history, Deadline deadline)
            throws InterruptedException {
        return store(
                service.member(StandaloneManifest.GROUP),
                request,
                CatalogHistories.changedBy(life.current().getId(), manifests.withBinding(history)),
                deadline);
    }

    /// Stores a change together with the history that includes it.
    static WriteCatalogReply store(
            GroupReplica group,
            WriteCatalogRequest request,
            CatalogHistory history,
            Deadline deadline)
            throws InterruptedException {
        GroupHandlers.requireUpgraded(StandaloneManifest.GROUP, group.featureLevel());
        if (request.getSerializedSize() > CHANGE_BYTES_MAX) {
            throw Status.INVALID_ARGUMENT
                    .withDescription(
                            "lattice: the change to the catalog is too large: it has %d bytes, and the limit is %d. Make the change in smaller steps. If it cannot be split, report a bug."
                                    .formatted(request.getSerializedSize(), CHANGE_BYTES_MAX))
                    .asRuntimeException();
        }
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        txn.addCompareBuilder()
                .setKey(CHANGED)
                .setTarget(Compare.CompareTarget.MOD)
                .setResult(Compare.CompareResult.LESS)
                .setModRevision(request.getRevision() + 1);
        txn.addSuccessBuilder()
                .getRequestPutBuilder()
                .setKey(CHANGED)
                .setValue(history.toByteString());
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
