package io.lattice.cli.migrate;

import com.google.protobuf.ByteString;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.proto.etcdserverpb.Compare;
import io.lattice.proto.etcdserverpb.Compare.CompareResult;
import io.lattice.proto.etcdserverpb.Compare.CompareTarget;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// Writes migrated keys to the target cluster, batching several changes into each transaction.
///
/// Each transaction also updates a marker key. Its value names the source cluster, the migration
/// run and the transaction's sequence number. A transaction succeeds only if the marker still has
/// the previous value, so a retried transaction applies only once.
///
/// The marker also reveals other writers. If a key was put at a revision between two marker
/// updates, another client must have put it. The target is then considered in use, and the
/// migration stops. Deletions by others are not detected, because lease expiry also deletes keys.
///
/// Confined to one thread.
final class KeyWriter {
    /// The marker key.
    static final ByteString MARK = ByteString.copyFromUtf8("lattice/migrated-from");

    /// etcd allows 128 operations per transaction by default, and the marker takes one.
    private static final int CHANGES_MAX = 127;

    /// etcd allows 1.5 MiB per request by default. A change above this limit is sent alone.
    private static final int BYTES_MAX = 1 << 20;

    /// The length at which a key is cut in a message.
    private static final int NAMED_KEY_BYTES_MAX = 1 << 10;

    /// Ends a marker that announces a change which is sent without the marker.
    private static final String ANNOUNCES = " next";

    private final EtcdClient cluster;
    private final String run;
    private final Map<ByteString, Change> waiting = new LinkedHashMap<>();
    private int waitingBytes;
    private long written;
    private String markSuffix = "";

    /// The revision of the last write.
    private long revision;

    /// A put or delete of one key, to be written to the target cluster.
    record Change(ByteString key, RequestOp operation) {
        static Change put(KeyValue record, long lease) {
            return new Change(
                    record.getKey(),
                    RequestOp.newBuilder()
                            .setRequestPut(
                                    PutRequest.newBuilder()
                                            .setKey(record.getKey())
                                            .setValue(record.getValue())
                                            .setLease(lease))
                            .build());
        }

        static Change delete(ByteString key) {
            return new Change(
                    key,
                    RequestOp.newBuilder()
                            .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
                            .build());
        }
    }

    private KeyWriter(EtcdClient cluster, String run) {
        this.cluster = cluster;
        this.run = run;
    }

    /// Claims the target cluster by writing the marker, and returns a writer for it.
    ///
    /// @param origin identifies the source cluster
    static KeyWriter open(EtcdClient cluster, String origin)
            throws IOException, InterruptedException {
        KeyWriter writer = new KeyWriter(cluster, origin + " " + UUID.randomUUID());
        PutRequest mark = PutRequest.newBuilder().setKey(MARK).setValue(writer.mark(0)).build();
        writer.revision = cluster.kv(kv -> kv.put(mark)).getHeader().getRevision();
        return writer;
    }

    /// Checks that the target holds no keys but those that a migration from this source has written.
    static void requireOwn(EtcdClient cluster, String origin)
            throws IOException, InterruptedException {
        RangeResponse marked = cluster.range(RangeRequest.newBuilder().setKey(MARK));
        long since = 0;
        if (marked.getKvsCount() > 0) {
            String found = marked.getKvs(0).getValue().toStringUtf8();
            if (!found.startsWith(origin + " ")) {
                throw new IOException(
                        "the new cluster (--to) was used by another migration or by other clients: its key %s says \"%s\", but this migration is from %s. Check --from and --to, or pass --overwrite to replace all keys in the new cluster."
                                .formatted(MARK.toStringUtf8(), found, origin));
            }
            since = marked.getKvs(0).getModRevision() + (found.endsWith(ANNOUNCES) ? 1 : 0);
        }
        String foreign = foreignKey(cluster, since + 1, 0);
        if (foreign != null) {
            throw inUse(foreign);
        }
    }

    /// Returns a key that was last modified in the given revision range, or null if there is none.
    ///
    /// @param last the last revision of the range; 0 for the current revision
    private static @Nullable String foreignKey(EtcdClient cluster, long first, long last)
            throws IOException, InterruptedException {
        RangeResponse others =
                cluster.range(
                        RangeRequest.newBuilder()
                                .setKey(EtcdClient.EDGE)
                                .setRangeEnd(EtcdClient.EDGE)
                                .setMinModRevision(first)
                                .setMaxModRevision(last)
                                .setKeysOnly(true)
                                .setLimit(1));
        return others.getKvsCount() == 0 ? null : others.getKvs(0).getKey().toStringUtf8();
    }

    private static IOException inUse(String foreign) {
        return new IOException(
                "the new cluster (--to) is already in use: another client wrote the key \"%s\". Migrate to an unused cluster, or stop its clients and pass --overwrite, which discards what they wrote."
                        .formatted(foreign));
    }

    /// Fails if another client has put a key in the given revision range. It then also overwrites
    /// the marker, so that no later run treats the cluster as its own.
    private void requireNoOthers(long first, long last) throws IOException, InterruptedException {
        String foreign = foreignKey(cluster, first, last);
        if (foreign != null) {
            ByteString note = ByteString.copyFromUtf8("in use: somebody has put " + foreign);
            var _ =
                    cluster.kv(kv ->
                            kv.put(PutRequest.newBuilder().setKey(MARK).setValue(note).build()));
            throw inUse(foreign);
        }
    }

    /// Returns whether this run wrote the given marker.
    boolean hasWritten(KeyValue found) {
        return found.getValue().toStringUtf8().startsWith(run + " ");
    }

    private ByteString mark(long sequence) {
        return ByteString.copyFromUtf8(run + " " + sequence);
    }

    /// Discards the buffered changes, because they may be out of date.
    ///
    /// @throws IOException if another client has started writing to the target
    void restart() throws IOException, InterruptedException {
        clear();
        requireNoOthers(revision + 1, 0);
    }

    private void clear() {
        waiting.clear();
        waitingBytes = 0;
    }

    /// Buffers changes. They become visible atomically if they fit into one transaction.
    void write(List<Change> together) throws IOException, InterruptedException {
        int bytes = together.stream().mapToInt(KeyWriter::size).sum();
        if (waiting.size() + together.size() > CHANGES_MAX
                || waitingBytes + bytes > BYTES_MAX
                || together.stream().anyMatch(change -> waiting.containsKey(change.key()))) {
            flush();
        }
        for (Change change : together) {
            if (waiting.size() == CHANGES_MAX || waitingBytes + size(change) > BYTES_MAX) {
                flush();
            }
            waiting.put(change.key(), change);
            waitingBytes += size(change);
        }
    }

    private static int size(Change change) {
        return change.operation().getSerializedSize();
    }

    /// Writes the buffered changes.
    ///
    /// @throws IOException if another client also writes to the target
    void flush() throws IOException, InterruptedException {
        if (!waiting.isEmpty()) {
            send(List.copyOf(waiting.values()));
            clear();
        }
    }

    /// Writes changes in one transaction, or in smaller requests if the target refuses its size.
    private void send(List<Change> changes) throws IOException, InterruptedException {
        try {
            commit(changes, "");
        } catch (EtcdException e) {
            if (!e.isTooLarge()) {
                throw e;
            }
            int half = changes.size() / 2;
            if (half > 0) {
                send(changes.subList(0, half));
                send(changes.subList(half, changes.size()));
            } else {
                sendAlone(changes.getFirst());
            }
        }
    }

    /// Writes a change that leaves no room for the marker in its request. The marker before it
    /// announces the change, so that a later run does not take it for another client's.
    private void sendAlone(Change change) throws IOException, InterruptedException {
        commit(List.of(), ANNOUNCES);
        RequestOp operation = change.operation();
        ResponseHeader header;
        try {
            header =
                    cluster.kv(kv ->
                            operation.hasRequestPut()
                                    ? kv.put(operation.getRequestPut()).getHeader()
                                    : kv.deleteRange(operation.getRequestDeleteRange())
                                            .getHeader());
        } catch (EtcdException e) {
            throw e.isTooLarge() ? tooLarge(change, e) : e;
        }
        advanceTo(header.getRevision());
        commit(List.of(), "");
    }

    private static IOException tooLarge(Change change, EtcdException refusal) {
        ByteString key = change.key();
        return new IOException(
                "the key \"%s\" and its value have %d bytes, more than the new cluster accepts (%s). Raise its limits.request_bytes (--max-request-bytes), and run the command again."
                        .formatted(
                                key.substring(0, Math.min(key.size(), NAMED_KEY_BYTES_MAX))
                                        .toStringUtf8(),
                                key.size() + change.operation().getRequestPut().getValue().size(),
                                refusal.getMessage()),
                refusal);
    }

    private void commit(List<Change> changes, String suffix)
            throws IOException, InterruptedException {
        ByteString before = mark(written).concat(ByteString.copyFromUtf8(markSuffix));
        ByteString after = mark(written + 1).concat(ByteString.copyFromUtf8(suffix));
        TxnRequest txn =
                TxnRequest.newBuilder()
                        .addCompare(
                                Compare.newBuilder()
                                        .setKey(MARK)
                                        .setTarget(CompareTarget.VALUE)
                                        .setResult(CompareResult.EQUAL)
                                        .setValue(before))
                        .addSuccess(
                                RequestOp.newBuilder()
                                        .setRequestPut(
                                                PutRequest.newBuilder()
                                                        .setKey(MARK)
                                                        .setValue(after)))
                        .addAllSuccess(changes.stream().map(Change::operation).toList())
                        .addFailure(
                                RequestOp.newBuilder()
                                        .setRequestRange(RangeRequest.newBuilder().setKey(MARK)))
                        .build();
        TxnResponse response = cluster.kv(kv -> kv.txn(txn));
        written++;
        markSuffix = suffix;
        advanceTo(
                response.getSucceeded()
                        ? response.getHeader().getRevision()
                        : revisionOf(after, response.getResponses(0).getResponseRange()));
    }

    /// Records the revision of a write, and checks that nobody else has put a key before it.
    private void advanceTo(long reached) throws IOException, InterruptedException {
        long previous = revision;
        revision = reached;
        if (revision > previous + 1) {
            // Revisions caused by lease expiry are harmless, because they only delete keys.
            requireNoOthers(previous + 1, revision - 1);
        }
    }

    /// Returns the revision of a transaction that was applied but whose response was lost.
    private static long revisionOf(ByteString mark, RangeResponse found) throws IOException {
        if (found.getKvsCount() == 0 || !found.getKvs(0).getValue().equals(mark)) {
            throw new IOException(
                    "another migration has started to write to the new cluster (--to) and changed the key \"%s\", so this one stops. Run only one migration at a time."
                            .formatted(MARK.toStringUtf8()));
        }
        return found.getKvs(0).getModRevision();
    }
}
