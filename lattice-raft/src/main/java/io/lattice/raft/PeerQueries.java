package io.lattice.raft;

import com.google.common.collect.Maps;
import io.lattice.proto.peer.HashReply;
import io.lattice.proto.peer.HashRequest;
import io.lattice.proto.peer.LeaveRequest;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.RenewReply;
import io.lattice.proto.peer.RenewRequest;
import io.lattice.proto.peer.TermRequest;
import io.lattice.raft.GroupHandle.Member;
import io.lattice.raft.leader.MemberConditions;
import io.lattice.raft.peer.DataHasher;
import io.lattice.raft.peer.LeaseRenewer;
import io.lattice.raft.peer.MemberCondition;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.peer.PeerTraffic;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.write.Voters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Sends requests to the other members of one Raft group. Thread-safe; no method blocks.
public final class PeerQueries {
    private final RaftView view;
    private final PeerSender peers;
    private final MemberConditions conditions;
    private final Supplier<List<Member>> members;
    private volatile int allowedLevel;

    PeerQueries(MemberConditions conditions, Supplier<List<Member>> members) {
        this.view = conditions.view();
        this.peers = conditions.peers();
        this.conditions = conditions;
        this.members = members;
    }

    /// Asks the leader to renew leases, together with the renewals that other nodes request.
    ///
    /// @param callback runs once, on any thread
    public void askToRenew(RenewRequest request, Consumer<RenewReply> callback) {
        String leader = view.leader();
        // This node may lead without being ready.
        if (leader == null || leader.equals(view.raftId())) {
            callback.accept(LeaseRenewer.UNDECIDED);
            return;
        }
        peers.send(
                leader,
                PeerRequest.newBuilder().setRenew(request),
                reply ->
                        callback.accept(
                                reply != null && reply.hasRenew()
                                        ? reply.getRenew()
                                        : LeaseRenewer.UNDECIDED));
    }

    /// Asks another member for the hash of a part of its data. A member whose version does not
    /// support the request yields an unknown hash.
    ///
    /// @param raftId the member's Raft identity, as in [GroupHandle#members]
    /// @param callback runs once, on any thread
    public void askForHash(String raftId, HashRequest request, Consumer<HashReply> callback) {
        peers.send(
                raftId,
                PeerRequest.newBuilder().setTerm(TermRequest.newBuilder().setHash(request)),
                reply ->
                        callback.accept(
                                reply != null && reply.hasHash()
                                        ? reply.getHash()
                                        : DataHasher.UNKNOWN));
    }

    /// Measures the round-trip time to each of the other members.
    ///
    /// @param asked the Raft identities to skip; this method adds the members that it contacts
    /// @param results receives a member's node id, and the time or null if it did not respond; it must not block
    public void measureRoundTrips(
            Set<String> asked, BiConsumer<String, @Nullable Duration> results) {
        for (Member member : members.get()) {
            if (!member.raftId().equals(view.raftId()) && asked.add(member.raftId())) {
                long began = System.nanoTime();
                peers.send(
                        member.raftId(),
                        PeerRequest.newBuilder().setTerm(TermRequest.getDefaultInstance()),
                        reply -> {
                            long nanos = System.nanoTime() - began;
                            if (reply != null) {
                                PeerTraffic.to(member.address()).roundTrips().record(nanos);
                            }
                            results.accept(
                                    member.nodeId(),
                                    reply == null ? null : Duration.ofNanos(nanos));
                        });
            }
        }
    }

    /// Asks members whether they have the group open.
    ///
    /// @param raftIds the members' Raft identities
    /// @param timeoutNanos the time after which a silent member counts as not responding
    /// @return a future of the members that responded, including this node if it is in `raftIds`;
    ///     never fails
    public CompletableFuture<Set<String>> answering(Collection<String> raftIds, long timeoutNanos) {
        return conditions(raftIds, timeoutNanos)
                .thenApply(all ->
                        Set.copyOf(Maps.filterValues(all, MemberCondition::responds).keySet()));
    }

    /// Asks members for their conditions, as [MemberConditions#ask] does.
    public CompletableFuture<Map<String, MemberCondition>> conditions(
            Collection<String> raftIds, long timeoutNanos) {
        return conditions.ask(raftIds, timeoutNanos);
    }

    /// Sets the feature level that this node confirms to [#ifAllAllow]. It is 0 until then.
    public void allowLevel(int level) {
        allowedLevel = level;
    }

    int allowedLevel() {
        return allowedLevel;
    }

    /// Runs an action, on any thread, if all other members confirm in time that they allow a feature level.
    public void ifAllAllow(int level, long timeoutNanos, Runnable action) {
        long startNanos = System.nanoTime();
        List<String> others =
                members.get().stream()
                        .map(Member::raftId)
                        .filter(id -> !id.equals(view.raftId()))
                        .toList();
        if (others.isEmpty()) {
            action.run();
        }
        AtomicInteger missing = new AtomicInteger(others.size());
        for (String raftId : others) {
            peers.probe(
                    raftId,
                    reply -> {
                        if (reply != null
                                && reply.getProbe().getAllowedLevel() >= level
                                && System.nanoTime() - startNanos < timeoutNanos
                                && missing.decrementAndGet() == 0) {
                            action.run();
                        }
                    });
        }
    }

    /// Checks whether a majority of the voters responds.
    ///
    /// @param timeoutNanos the time after which a silent voter counts as not responding
    /// @return a future that never fails
    public CompletableFuture<Boolean> hasMajority(long timeoutNanos) {
        Voters voters = view.voters();
        return answering(voters.all(), timeoutNanos).thenApply(voters::isMajority);
    }

    /// Checks whether a member can be stopped without any effect: it does not respond, and a
    /// majority of the voters responds without it.
    ///
    /// @param timeoutNanos the time after which a silent member counts as not responding
    /// @return a future that never fails
    public CompletableFuture<Boolean> isDispensable(String raftId, long timeoutNanos) {
        Voters voters = view.voters();
        Set<String> asked = voters.all();
        asked.add(raftId);
        return answering(asked, timeoutNanos)
                .thenApply(answered -> !answered.contains(raftId) && voters.isMajority(answered));
    }

    /// Asks the other voters whether a node, this one or another, has been removed from the group.
    /// Only a leader that has confirmed its leadership reports a removal.
    ///
    /// @param timeoutNanos the time after which the result is false
    /// @return a future that never fails
    public CompletableFuture<Boolean> isOut(String raftId, long timeoutNanos) {
        CompletableFuture<Boolean> out = new CompletableFuture<>();
        List<CompletableFuture<Void>> all = new ArrayList<>();
        for (String voter : view.voters().current()) {
            if (!voter.equals(raftId)) {
                CompletableFuture<Void> one = new CompletableFuture<>();
                all.add(one);
                peers.send(
                        voter,
                        PeerRequest.newBuilder()
                                .setLeave(LeaveRequest.newBuilder().setRaftId(raftId)),
                        reply -> {
                            if (reply != null && reply.getLeave().getGone()) {
                                out.complete(true);
                            }
                            one.complete(null);
                        });
            }
        }
        var _ =
                CompletableFuture.allOf(all.toArray(new CompletableFuture<?>[0]))
                        .thenRun(() -> out.complete(false));
        return out.completeOnTimeout(false, timeoutNanos, TimeUnit.NANOSECONDS);
    }

    /// Asks a member whether it has the log on disk up to an index, and would vote.
    ///
    /// @param timeoutNanos the time after which the result is false
    /// @return a future that never fails
    public CompletableFuture<Boolean> isReadyToVote(String raftId, long index, long timeoutNanos) {
        CompletableFuture<Boolean> ready = new CompletableFuture<>();
        peers.probe(
                raftId,
                reply ->
                        ready.complete(
                                reply != null
                                        && reply.getProbe().getMayVote()
                                        && reply.getProbe().getStored() >= index));
        return ready.completeOnTimeout(false, timeoutNanos, TimeUnit.NANOSECONDS);
    }
}
