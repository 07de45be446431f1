package io.lattice.server.migrate;

import com.google.protobuf.ByteString;
import io.lattice.proto.etcdserverpb.Compare;
import io.lattice.proto.etcdserverpb.Compare.CompareResult;
import io.lattice.proto.etcdserverpb.Compare.CompareTarget;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// Writes to the new cluster, several changes in one transaction. Each transaction also puts a mark: where the keys come from, which run has
/// written it, and its number. By its value, a transaction that was sent twice counts once. By its revision, the keys show that somebody
/// else has put since: then the new cluster is in use, and this one stops. Belongs to one thread.
final class KeyWriter {
    /// The key of the mark.
    static final ByteString MARK = ByteString.copyFromUtf8("lattice/migrated-from");

    /// etcd allows 128 operations by default, and one is the mark.
    private static final int CHANGES_MAX = 127;

    /// etcd allows 1.5 MiB by default. A larger change goes alone.
    private static final int BYTES_MAX = 1 << 20;

    private final EtcdClient cluster;
    private final String run;
    private final Map<ByteString, RequestOp> waiting = new LinkedHashMap<>();
    private int waitingBytes;
    private long written;

    /// Of the last transaction.
    private long revision;

    /// A key that is put or deleted.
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

    /// Begins to write to a cluster.
    ///
    /// @param origin identifies the cluster that the keys come from
    /// @param overwrite whether it doesn't matter what is there
    /// @throws IOException if it holds keys that no migration from there has written
    static KeyWriter open(EtcdClient cluster, String origin, boolean overwrite)
            throws IOException, InterruptedException {
        if (!overwrite) {
            requireOwn(cluster, origin);
        }
        KeyWriter writer = new KeyWriter(cluster, origin + " " + UUID.randomUUID());
        PutRequest mark = PutRequest.newBuilder().setKey(MARK).setValue(writer.mark()).build();
        writer.revision = cluster.kv(kv -> kv.put(mark)).getHeader().getRevision();
        return writer;
    }

    private static void requireOwn(EtcdClient cluster, String origin)
            throws IOException, InterruptedException {
        RangeResponse marked = cluster.range(RangeRequest.newBuilder().setKey(MARK));
        long since = 0;
        if (marked.getKvsCount() > 0) {
            String found = marked.getKvs(0).getValue().toStringUtf8();
            if (!found.startsWith(origin + " ")) {
                throw new IOException(
                        "--to: found the mark \"%s\"; allowed without --overwrite is that of a migration from %s"
                                .formatted(found, origin));
            }
            since = marked.getKvs(0).getModRevision();
        }
        String foreign = foreignKey(cluster, since + 1, 0);
        if (foreign != null) {
            throw inUse(foreign);
        }
    }

    /// A key that was put at one of these revisions; null if there is none.
    ///
    /// @param last 0: the newest revision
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
                "--to: found \"%s\", which somebody else has put; allowed without --overwrite is a cluster that nobody uses yet"
                        .formatted(foreign));
    }

    /// Looks at what was put between two revisions of this run's. If that was somebody else, no later run takes the cluster for its own.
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

    /// Whether a mark is of this run.
    boolean hasWritten(KeyValue found) {
        return found.getValue().toStringUtf8().startsWith(run + " ");
    }

    private ByteString mark() {
        return ByteString.copyFromUtf8(run + " " + written);
    }

    /// Forgets what was added and not written, since it may be out of date.
    ///
    /// @throws IOException if somebody else has begun to write
    void restart() throws IOException, InterruptedException {
        clear();
        requireNoOthers(revision + 1, 0);
    }

    private void clear() {
        waiting.clear();
        waitingBytes = 0;
    }

    /// Adds changes, which become visible together if a transaction can hold them.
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
            waiting.put(change.key(), change.operation());
            waitingBytes += size(change);
        }
    }

    private static int size(Change change) {
        return change.operation().getSerializedSize();
    }

    /// Writes what was added.
    ///
    /// @throws IOException if somebody else writes to the cluster, too
    void flush() throws IOException, InterruptedException {
        if (waiting.isEmpty()) {
            return;
        }
        ByteString before = mark();
        written++;
        ByteString after = mark();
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
                        .addAllSuccess(waiting.values())
                        .addFailure(
                                RequestOp.newBuilder()
                                        .setRequestRange(RangeRequest.newBuilder().setKey(MARK)))
                        .build();
        TxnResponse response = cluster.kv(kv -> kv.txn(txn));
        clear();
        long previous = revision;
        revision =
                response.getSucceeded()
                        ? response.getHeader().getRevision()
                        : revisionOf(after, response.getResponses(0).getResponseRange());
        if (revision > previous + 1) {
            // Ends of leases are no harm.
            requireNoOthers(previous + 1, revision - 1);
        }
    }

    /// Of a transaction whose answer was lost.
    private static long revisionOf(ByteString mark, RangeResponse found) throws IOException {
        if (found.getKvsCount() == 0 || !found.getKvs(0).getValue().equals(mark)) {
            throw new IOException(
                    "--to: the key \"%s\" has changed: another migration goes on in this one's place"
                            .formatted(MARK.toStringUtf8()));
        }
        return found.getKvs(0).getModRevision();
    }
}
