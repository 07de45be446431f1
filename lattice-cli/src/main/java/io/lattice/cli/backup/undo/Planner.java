package io.lattice.cli.backup.undo;

import com.google.protobuf.ByteString;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.Progress;
import io.lattice.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// Compares the past with the present, and adds a step to a plan for each key that is concerned. It
/// changes nothing in the cluster.
final class Planner {
    private static final Comparator<ByteString> KEY_ORDER =
            ByteString.unsignedLexicographicalComparator();

    /// About what a read adds to a request, apart from its key.
    private static final int READ_BYTES = 16;

    private final KeyHistory past;
    private final LiveHistory present;
    private final Leases leases;
    private final Prefix prefix;
    private final boolean includesLeased;
    private final StepFile plan;
    private final Progress progress;

    Planner(
            KeyHistory past,
            EtcdClient cluster,
            Prefix prefix,
            boolean includesLeased,
            StepFile plan,
            Progress progress) {
        this.includesLeased = includesLeased;
        this.past = past;
        this.present = new LiveHistory(cluster);
        this.leases = new Leases(cluster);
        this.prefix = prefix;
        this.plan = plan;
        this.progress = progress;
    }

    /// Plans the reversal of one revision. Only the keys that it changed are read.
    ///
    /// @param later null if the revision is from another timeline, which the cluster does not continue
    void reverse(long revision, @Nullable LaterDeletions later)
            throws IOException, InterruptedException {
        long total = 0;
        boolean onlyDeletes = true;
        LongStream.Builder fingerprints = LongStream.builder();
        try (Sequence<KeyValue> changes = past.changedBy(prefix, revision)) {
            for (KeyValue change = changes.next(); change != null; change = changes.next()) {
                total++;
                if (change.getVersion() == 0) {
                    fingerprints.add(DeletedKeys.fingerprint(change.getKey()));
                } else {
                    onlyDeletes = false;
                }
            }
        }
        DeletedKeys deleted = new DeletedKeys(fingerprints.build());
        if (later != null && !deleted.isEmpty()) {
            later.after(revision, (key, _) -> deleted.noteLaterDeletion(key));
        }
        progress.begin("planning", total);
        try (Sequence<KeyValue> changes = past.changedBy(prefix, revision)) {
            new Batches<>(new Reversal(revision, onlyDeletes, deleted)).sendAll(changes);
        }
    }

    /// Plans the return of all keys to their state at a revision.
    void backTo(long revision) throws IOException, InterruptedException {
        progress.begin(
                "planning", past.count(prefix, revision) + present.count(prefix, LiveHistory.NOW));
        try (Sequence<KeyValue> oldKeys = past.keysAt(prefix, revision);
                Sequence<KeyValue> liveKeys = present.keysAt(prefix, LiveHistory.NOW)) {
            KeyValue old = oldKeys.next();
            KeyValue live = liveKeys.next();
            while (old != null || live != null) {
                if (old != null && (live == null || precedes(old, live))) {
                    bringBack(old.getKey(), old, null);
                    old = oldKeys.next();
                } else if (live != null && (old == null || precedes(live, old))) {
                    bringBack(live.getKey(), null, live);
                    live = liveKeys.next();
                } else if (live != null) {
                    if (!live.equals(old)) {
                        bringBack(live.getKey(), old, live);
                    }
                    old = oldKeys.next();
                    live = liveKeys.next();
                    progress.advance(1);
                }
                progress.advance(1);
            }
        }
    }

    private static boolean precedes(KeyValue first, KeyValue second) {
        return KEY_ORDER.compare(first.getKey(), second.getKey()) < 0;
    }

    private void bringBack(ByteString key, @Nullable KeyValue old, @Nullable KeyValue live)
            throws IOException, InterruptedException {
        add(KeyStep.write(key, old, live), live, false);
    }

    /// Adds a write to the plan, unless it is needless, impossible or harmful.
    private void add(KeyStep write, @Nullable KeyValue live, boolean conflicts)
            throws IOException, InterruptedException {
        // A prefix within the heartbeats shows that the user means them.
        boolean heartbeat =
                live != null
                        && KubernetesKeys.isHeartbeat(write.key())
                        && !KubernetesKeys.isHeartbeat(prefix.start());
        if (write.isReachedBy(live)) {
            plan.add(write.as(Verdict.ALREADY_BACK));
        } else if (conflicts) {
            plan.add(write.as(Verdict.CONFLICT));
        } else if (heartbeat) {
            plan.add(write.as(Verdict.HEARTBEAT));
        } else if (leases.isGone(write.lease())) {
            plan.add(write.as(Verdict.LEASE_GONE));
        } else if (!includesLeased
                && (write.lease() != 0 || (live != null && live.getLease() != 0))) {
            plan.add(write.as(Verdict.LEASED));
        } else {
            plan.add(write);
        }
    }

    /// Reads the keys of a revision as they were before it, as it left them, and as they are now.
    private final class Reversal implements Batches.Sender<KeyValue> {
        private final long revision;
        private final boolean onlyDeletes;
        private final DeletedKeys deleted;

        Reversal(long revision, boolean onlyDeletes, DeletedKeys deleted) {
            this.revision = revision;
            this.onlyDeletes = onlyDeletes;
            this.deleted = deleted;
        }

        @Override
        public int bytes(KeyValue change) {
            return change.getKey().size() + READ_BYTES;
        }

        @Override
        public Batches.Conclusion send(List<KeyValue> changes)
                throws IOException, InterruptedException {
            List<ByteString> keys = changes.stream().map(KeyValue::getKey).distinct().toList();
            KeyHistory.Found before = past.find(keys, revision - 1);
            KeyHistory.Found after = onlyDeletes ? _ -> null : past.find(keys, revision);
            KeyHistory.Found now = present.find(keys, LiveHistory.NOW);
            return () -> {
                for (ByteString key : keys) {
                    KeyValue live = now.get(key);
                    boolean untouched =
                            Objects.equals(after.get(key), live) && !deleted.wasDeletedAgain(key);
                    KeyStep write = KeyStep.write(key, before.get(key), live);
                    add(write, live, !untouched);
                }
                progress.advance(changes.size());
            };
        }
    }
}
