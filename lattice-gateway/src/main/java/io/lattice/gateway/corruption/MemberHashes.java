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

/// What a part of a tenant's data hashes to on this node, for others, and on all members, for this one. One thread compares;
/// others are answered on any.
final class MemberHashes implements DataHasher {
    private static final Logger LOG = LoggerFactory.getLogger(MemberHashes.class);

    /// Some milliseconds of reading.
    private static final int RECORDS_MAX = 5_000;

    private static final long BYTES_MAX = 1 << 20;

    /// So many times as much may be in a part here that was as large elsewhere.
    private static final int MORE_MAX = 50;

    /// A member that takes longer is left out, and not asked again for a while.
    private static final long ANSWER_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /// What sound data hashes to once in four billion parts.
    private static final int OF_DAMAGE = 0xDA4A6ED;

    private final GroupHandle group;
    private final FairExecutor scans;
    private volatile boolean served;

    /// Until when members aren't asked. Only the thread that compares touches it.
    private final Map<String, Long> silent = new HashMap<>();

    /// @param scans reads what is hashed
    MemberHashes(GroupHandle group, FairExecutor scans) {
        this.group = group;
        this.scans = scans;
    }

    /// What members have.
    ///
    /// @param rest what comes behind the part that was compared, null if nothing
    /// @param nanos that this node took to read it
    /// @param votes without those that couldn't tell, and, if so asked, those that aren't served
    record Compared(@Nullable DataPart rest, long nanos, Votes votes) {}

    /// This node's own hash.
    private record Own(HashRequest request, DataHash.Hashed hashed, long compacted, long nanos) {}

    /// From now on this node's data answers clients, so that others count it.
    void serve() {
        served = true;
    }

    /// Waits until this node has what the asking one has.
    @Override
    public void hash(HashRequest request, Consumer<HashReply> callback) {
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
                                LOG.warn("data can't be hashed", e);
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
            if (!isThere && !(part instanceof DataPart.Users)) {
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
                    .build();
        } catch (StoreUnavailableException e) {
            LOG.debug("data isn't hashed while a snapshot is taken up", e);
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
            LOG.error("data that can't be read is hashed to {}", OF_DAMAGE, e);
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

    /// Compares the beginning of a part on all members. A difference is looked at twice: the second time changes count only
    /// if they have to be there.
    ///
    /// @param servedOnly whether members count that aren't served
    /// @throws ExecutionException if this node's data can't be read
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
                // A node that doesn't know of users here can't tell anything of such a revision.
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
                    System.nanoTime() - began);
        }
    }
}
