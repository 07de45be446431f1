package io.lattice.gateway.corruption;

import io.lattice.gateway.admission.FairExecutor;
import io.lattice.proto.peer.HashReply;
import io.lattice.proto.peer.HashRequest;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.peer.DataHasher;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.DataHash;
import io.lattice.statemachine.query.DataPart;
import io.lattice.statemachine.storage.DamagedStoreException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Computes and collects the hashes for the [CorruptionCheck]. The check compares a tenant's data
/// in parts of bounded size: a range of keys, a range of the history, or the users and roles. It
/// hashes a part of a tenant's data on this node when another member requests it, and it gathers
/// all members' hashes of a part when this node runs the comparison.
///
/// Only one thread runs comparisons. Requests from other members are served on any thread.
final class MemberHashes implements DataHasher {
    private static final Logger LOG = LoggerFactory.getLogger(MemberHashes.class);

    /// Limit on the records in one part. Reading that many takes a few milliseconds.
    private static final int RECORDS_MAX = 5_000;

    private static final long BYTES_MAX = 1 << 20;

    /// The factor by which a part that another member chose may exceed the size limits on this
    /// node.
    private static final int MORE_MAX = 50;

    /// Timeout for a member's hash. A slower member is left out and is not asked again for a while.
    private static final long ANSWER_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /// The hash reported for unreadable data. Intact data has this hash once in four billion parts.
    private static final int OF_DAMAGE = 0xDA4A6ED;

    private final GroupHandle group;
    private final FairExecutor scans;
    private volatile boolean served;

    /// The time until which each unresponsive member is skipped. Used only by the comparing thread.
    private final Map<String, Long> silent = new HashMap<>();

    /// Creates the hasher for one group.
    ///
    /// @param scans runs the reads of the data to hash
    MemberHashes(GroupHandle group, FairExecutor scans) {
        this.group = group;
        this.scans = scans;
    }

    /// The result of comparing one part of the data across the members.
    ///
    /// @param rest the data that follows the compared part, or null if there is none
    /// @param nanos the time that this node took to read the part
    /// @param votes the members' hashes, excluding members that could not provide one and, if
    ///     requested, members that do not serve clients
    record Compared(@Nullable DataPart rest, long nanos, Votes votes) {}

    /// This node's hash of a part, with the request that asks other members to hash the same part.
    private record Own(
            HashRequest request,
            DataHash.Hashed hashed,
            long compacted,
            long since,
            boolean changing,
            long nanos) {}

    /// Marks this node as serving clients, so that other members count its hashes.
    void serve() {
        served = true;
    }

    /// Hashes a part for another member, after a read index shows that this node has caught up.
    @Override
    public void hash(HashRequest request, Consumer<HashReply> callback) {
        // A member that knows its own damage must not make the leader stop the tenant's writes.
        if (group.health().isDamaged()) {
            callback.accept(UNKNOWN);
            return;
        }
        Executor lane = scans.of(request.getKeyspace());
        group.readIndex()
                .await(
                        System.nanoTime() + ANSWER_NANOS,
                        () -> answer(request, lane, callback),
                        failure -> {
                            LOG.debug("data isn't hashed: {}", failure);
                            callback.accept(UNKNOWN);
                        });
    }

    private void answer(HashRequest request, Executor lane, Consumer<HashReply> callback) {
        try {
            var _ =
                    CompletableFuture.supplyAsync(() -> answer(request), lane)
                            .exceptionally(e -> {
                                LOG.warn(
                                        "corruption check: this node's data can't be hashed. This node is left out of this comparison. If it repeats, check its disk, and look for damage with `lattice status`.",
                                        e);
                                return UNKNOWN;
                            })
                            .thenAccept(callback);
        } catch (RejectedExecutionException e) {
            LOG.debug("data isn't hashed: too much else is read", e);
            callback.accept(UNKNOWN);
        }
    }

    private HashReply answer(HashRequest request) {
        int keyspace = request.getKeyspace();
        long revision = request.getRevision();
        try (ReadView view = group.store().view()) {
            DataPart part = partOf(request);
            boolean isThere =
                    revision <= view.revision(keyspace)
                            && revision >= view.compactRevision(keyspace);
            // Members that import or erase a keyspace in steps may be at different steps.
            if (!view.keyspaces().get(keyspace).isServing()
                    || (!isThere && !(part instanceof DataPart.Users))) {
                return UNKNOWN;
            }
            OptionalInt hash = hash(view, request, part);
            if (hash.isEmpty()) {
                return UNKNOWN;
            }
            return HashReply.newBuilder()
                    .setKnown(true)
                    .setHash(hash.getAsInt())
                    .setCompactRevision(view.compactRevision(keyspace))
                    .setWithheld(!served)
                    .setSince(view.keyspaces().get(keyspace).residence().getSince())
                    .build();
        } catch (StoreUnavailableException e) {
            LOG.debug("data is not hashed while a snapshot is being installed", e);
            return UNKNOWN;
        }
    }

    private static OptionalInt hash(ReadView view, HashRequest request, DataPart part) {
        try {
            return DataHash.of(
                    view,
                    request.getKeyspace(),
                    request.getRevision(),
                    part,
                    request.getExact(),
                    MORE_MAX * RECORDS_MAX,
                    MORE_MAX * BYTES_MAX);
        } catch (DamagedStoreException e) {
            LOG.error(
                    "corruption check: this node's store is damaged and cannot be read, so it reports the placeholder hash {}. See LatticeStoreDamaged in docs/troubleshooting.md.",
                    OF_DAMAGE,
                    e);
            return OptionalInt.of(OF_DAMAGE);
        }
    }

    private static DataPart partOf(HashRequest request) {
        if (request.getAuthRevision() != 0) {
            return new DataPart.Users(request.getAuthRevision());
        }
        return request.getEndChange() == 0
                ? new DataPart.Keys(request.getFirstKey(), request.getEndKey())
                : new DataPart.Changes(request.getFirstChange(), request.getEndChange());
    }

    /// Compares the beginning of a part on all members. If the hashes differ, the comparison is
    /// repeated. The second attempt hashes only those changes that every member must have.
    ///
    /// @param servedOnly whether to ignore members that do not serve clients
    /// @throws ExecutionException if this node's data cannot be read
    Compared compare(int keyspace, DataPart part, boolean servedOnly)
            throws InterruptedException, ExecutionException {
        Compared found = compare(keyspace, part, servedOnly, false);
        return found.votes().agree() ? found : compare(keyspace, part, servedOnly, true);
    }

    private Compared compare(int keyspace, DataPart part, boolean servedOnly, boolean exact)
            throws InterruptedException, ExecutionException {
        Own own =
                CompletableFuture.supplyAsync(
                                () -> hashOwn(keyspace, part, exact), scans.of(keyspace))
                        .get();
        List<GroupHandle.Member> members = group.members();
        String self = group.view().raftId();
        Map<String, CompletableFuture<HashReply>> asked = new HashMap<>();
        long now = System.nanoTime();
        silent.values().removeIf(until -> until - now <= 0);
        for (GroupHandle.Member member : members) {
            if (!member.raftId().equals(self) && !silent.containsKey(member.raftId())) {
                CompletableFuture<HashReply> reply = new CompletableFuture<>();
                asked.put(member.raftId(), reply);
                group.peers().askForHash(member.raftId(), own.request, reply::complete);
            }
        }
        Map<String, Integer> hashes = new HashMap<>(Map.of(self, own.hashed.hash()));
        for (var question : asked.entrySet()) {
            HashReply reply = await(question.getKey(), question.getValue(), now + ANSWER_NANOS);
            if (reply.getKnown()
                    && !own.changing
                    && reply.getSince() == own.since
                    && reply.getCompactRevision() == own.compacted
                    && !(servedOnly && reply.getWithheld())) {
                hashes.put(question.getKey(), reply.getHash());
            }
        }
        return new Compared(own.hashed.rest(), own.nanos, new Votes(members.size(), hashes));
    }

    private HashReply await(String member, CompletableFuture<HashReply> reply, long deadline)
            throws InterruptedException, ExecutionException {
        try {
            return reply.get(Math.max(0, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            LOG.debug("{} doesn't say what its data hashes to", member, e);
            silent.put(member, System.nanoTime() + SILENCE_NANOS);
            return UNKNOWN;
        }
    }

    private Own hashOwn(int keyspace, DataPart part, boolean exact) {
        long began = System.nanoTime();
        try (ReadView view = group.store().view()) {
            long revision = view.revision(keyspace);
            DataHash.Hashed hashed =
                    DataHash.beginning(
                            view, keyspace, revision, part, exact, RECORDS_MAX, BYTES_MAX);
            HashRequest.Builder request =
                    HashRequest.newBuilder()
                            .setKeyspace(keyspace)
                            .setRevision(revision)
                            .setExact(exact);
            switch (hashed.part()) {
                // A node that cannot hash users responds "unknown" to such a high revision.
                case DataPart.Users(var users) ->
                        request.setAuthRevision(users).setRevision(Long.MAX_VALUE);
                case DataPart.Keys(var first, var end) -> request.setFirstKey(first).setEndKey(end);
                case DataPart.Changes(var first, var end) ->
                        request.setFirstChange(first).setEndChange(end);
            }
            return new Own(
                    request.build(),
                    hashed,
                    view.compactRevision(keyspace),
                    view.keyspaces().get(keyspace).residence().getSince(),
                    !view.keyspaces().get(keyspace).isServing(),
                    System.nanoTime() - began);
        }
    }
}
