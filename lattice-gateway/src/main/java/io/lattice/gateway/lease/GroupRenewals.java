package io.lattice.gateway.lease;

import io.lattice.gateway.admission.Route;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.LeaseRenew;
import io.lattice.proto.command.LeaseRenewed;
import io.lattice.proto.peer.RenewReply;
import io.lattice.proto.peer.RenewRequest;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.peer.LeaseRenewer;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.metrics.Count;
import io.lattice.statemachine.txn.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.IntToLongFunction;

/// Batches the lease renewals of one Raft group, separately for each tenant. Renewals are batched
/// in two stages:
///
/// - Each node collects the renewals that arrive while its previous batch is in flight to the
///   leader.
/// - The leader collects the batches that arrive from all nodes while its previous log entry is in
///   flight. It collects them for 5 ms if that makes the entries larger ([RenewalPacer]).
///
/// A hundred thousand keepalives therefore cost only a few entries, and a client that renews one
/// lease after the other does not wait.
///
/// A distant follower proposes its renewals itself while they come one at a time, which saves a round trip. It learns the
/// outcome only when it applies the entry. So if that is slow, it asks the leader as well.
///
/// A second-stage batch is always proposed directly, even if its node has lost the leadership in
/// the meantime. It is never passed to another node for more batching, which keeps nodes from
/// waiting for each other. If the leader does not confirm a first-stage batch within two seconds,
/// or cannot decide it, the sending node submits that batch as an ordinary proposal. If the leader
/// refuses the batch as overload, the renewals fail.
///
/// Thread-safe.
public final class GroupRenewals {
    /// How long a node waits for a response from the leader, which may have failed in the meantime.
    private static final Duration ASK_LIMIT = Duration.ofSeconds(2);

    /// How long a follower waits for its own proposal, beyond the round trip, before it asks the leader.
    private static final Duration PROPOSAL_LIMIT = Duration.ofMillis(200);

    /// The number of batches that go to the leader after one that had several renewals, or whose proposal was slow.
    private static final int GATHERED_BATCHES = 16;

    private final Member member;
    private final Duration timeout;
    private final IntFunction<Executor> executors;
    private final Map<Route, Renewals> own = new ConcurrentHashMap<>();
    private final Map<Route, Renewals> ofAllNodes = new ConcurrentHashMap<>();

    /// The operations that renewals need from this node's member of the Raft group.
    interface Member {
        boolean leads();

        /// Returns the time of a round trip to the leader, or 0 if it is not worth saving.
        long travelNanos();

        /// Proposes a command. The completion is called exactly once.
        void propose(Command command, Proposer.Completion completion);

        /// Sends a renewal request to the leader. The callback may never run.
        void ask(RenewRequest request, Consumer<RenewReply> callback);
    }

    /// Creates the batching for a group and registers it to receive other nodes' renewals.
    ///
    /// @param timeout how long a renewal is retried
    /// @param executors returns, for a keyspace (a tenant's data), the executor for work that must
    ///     not run on the thread that completes proposals
    public GroupRenewals(GroupHandle group, Duration timeout, IntFunction<Executor> executors) {
        this(new RunningMember(group), timeout, executors);
        group.renewBy(this::renew);
    }

    GroupRenewals(Member member, Duration timeout, IntFunction<Executor> executors) {
        this.member = member;
        this.timeout = timeout;
        this.executors = executors;
    }

    /// Returns the batcher for the renewals from one tenant's clients on this node.
    public Renewals of(Route route) {
        return own.computeIfAbsent(route, added -> gathering(added, new ToLeader(added), _ -> 0));
    }

    private Renewals ofAllNodes(Route route) {
        return ofAllNodes.computeIfAbsent(
                route,
                added ->
                        gathering(
                                added,
                                (renew, completion) ->
                                        member.propose(commandOf(added, renew), completion),
                                new RenewalPacer()::nanosAfter));
    }

    private Renewals gathering(Route route, Renewals.Sender sender, IntToLongFunction pauses) {
        return new Renewals(sender, pauses, timeout, executors.apply(route.keyspace()));
    }

    private static Command commandOf(Route route, LeaseRenew renew) {
        return route.command().setLeaseRenew(renew).build();
    }

    /// Renews a batch of leases for a node, possibly this one, if this node is the leader.
    void renew(RenewRequest request, Consumer<RenewReply> callback) {
        if (!member.leads()) {
            callback.accept(LeaseRenewer.UNDECIDED);
            return;
        }
        List<Long> ids = request.getRenew().getIdsList();
        if (ids.isEmpty()) {
            callback.accept(RenewReply.getDefaultInstance());
            return;
        }
        Gathered gathered = new Gathered(ids.size(), callback);
        ofAllNodes(new Route(request.getKeyspace(), request.getRoutingEpoch()))
                .renew(ids, gathered::place);
    }

    /// Collects the results of one node's batch of renewals, and calls back when all have arrived.
    private static final class Gathered {
        private final Consumer<RenewReply> callback;
        private final long[] ttls;
        private int missing;
        private RenewReply.Result result = RenewReply.Result.RENEWED;

        Gathered(int size, Consumer<RenewReply> callback) {
            this.callback = callback;
            this.ttls = new long[size];
            this.missing = size;
        }

        Renewals.Answer place(int index) {
            return new Renewals.Answer() {
                @Override
                public void renewed(long ttlSeconds) {
                    if (ttlSeconds > 0) {
                        Count.LEASES_RENEWED.increment();
                    }
                    answered(index, ttlSeconds, RenewReply.Result.RENEWED);
                }

                @Override
                public void failed(ProposalFailure failure) {
                    answered(
                            index,
                            0,
                            failure == ProposalFailure.TOO_MANY_REQUESTS
                                    ? RenewReply.Result.TOO_MANY_REQUESTS
                                    : RenewReply.Result.UNDECIDED);
                }
            };
        }

        private void answered(int index, long ttlSeconds, RenewReply.Result answer) {
            synchronized (this) {
                ttls[index] = ttlSeconds;
                if (result != RenewReply.Result.UNDECIDED && answer != RenewReply.Result.RENEWED) {
                    result = answer;
                }
                missing--;
                if (missing > 0) {
                    return;
                }
            }
            callback.accept(reply());
        }

        private synchronized RenewReply reply() {
            RenewReply.Builder reply = RenewReply.newBuilder().setResult(result);
            if (result == RenewReply.Result.RENEWED) {
                LeaseRenewed.Builder renewed = reply.getRenewedBuilder();
                for (long ttl : ttls) {
                    renewed.addTtls(ttl);
                }
            }
            return reply.build();
        }
    }

    /// Sends a batch of renewals to the leader, which may be this node. Proposes the batch directly
    /// if the leader does not renew it.
    private final class ToLeader implements Renewals.Sender {
        private final Route route;

        /// The batches that still go to the leader in any case. One batch is in flight at a time.
        private volatile int gathered;

        ToLeader(Route route) {
            this.route = route;
        }

        @Override
        public void send(LeaseRenew renew, Proposer.Completion completion) {
            gathered = renew.getIdsCount() > 1 ? GATHERED_BATCHES : Math.max(0, gathered - 1);
            if (gathered == 0 && member.travelNanos() > 0 && !member.leads()) {
                propose(renew, completion);
            } else {
                ask(renew, completion);
            }
        }

        private void propose(LeaseRenew renew, Proposer.Completion completion) {
            CompletableFuture<Outcome> applied = new CompletableFuture<>();
            long limitNanos = PROPOSAL_LIMIT.toNanos() + member.travelNanos();
            var _ =
                    applied.orTimeout(limitNanos, TimeUnit.NANOSECONDS)
                            .whenComplete((outcome, failure) -> {
                                if (failure == null) {
                                    count(outcome);
                                    completion.done(outcome);
                                } else {
                                    gathered = GATHERED_BATCHES;
                                    Renewals.executeOn(
                                            executors.apply(route.keyspace()),
                                            () -> ask(renew, completion));
                                }
                            });
            member.propose(
                    commandOf(route, renew),
                    new Proposer.Completion() {
                        @Override
                        public void done(Outcome outcome) {
                            applied.complete(outcome);
                        }

                        @Override
                        public void failed(ProposalFailure failure) {
                            applied.completeExceptionally(
                                    new IllegalStateException(failure.name()));
                        }
                    });
        }

        private static void count(Outcome outcome) {
            if (outcome instanceof Outcome.Applied(LeaseRenewed renewed, _)
                    && renewed.getTtls(0) > 0) {
                Count.LEASES_RENEWED.increment();
            }
        }

        private void ask(LeaseRenew renew, Proposer.Completion completion) {
            RenewRequest request =
                    RenewRequest.newBuilder()
                            .setKeyspace(route.keyspace())
                            .setRoutingEpoch(route.epoch())
                            .setRenew(renew)
                            .build();
            CompletableFuture<RenewReply> reply = new CompletableFuture<>();
            var _ =
                    reply.completeOnTimeout(
                                    LeaseRenewer.UNDECIDED,
                                    Math.min(ASK_LIMIT.toMillis(), timeout.toMillis()),
                                    TimeUnit.MILLISECONDS)
                            .thenAccept(answer -> tell(answer, renew, completion));
            if (member.leads()) {
                GroupRenewals.this.renew(request, reply::complete);
            } else {
                member.ask(request, reply::complete);
            }
        }

        private void tell(RenewReply reply, LeaseRenew renew, Proposer.Completion completion) {
            if (reply.getResult() == RenewReply.Result.TOO_MANY_REQUESTS) {
                completion.failed(ProposalFailure.TOO_MANY_REQUESTS);
            } else if (reply.getResult() == RenewReply.Result.RENEWED
                    && reply.getRenewed().getTtlsCount() == renew.getIdsCount()) {
                completion.done(new Outcome.Applied(reply.getRenewed(), 0));
            } else {
                // Use the executor, because proposing may block. The proposer finds the next
                // leader.
                Renewals.executeOn(
                        executors.apply(route.keyspace()),
                        () -> member.propose(commandOf(route, renew), completion));
            }
        }
    }

    private record RunningMember(GroupHandle group) implements Member {
        @Override
        public boolean leads() {
            return group.view().isReadyLeader();
        }

        @Override
        public long travelNanos() {
            return group.travelNanos();
        }

        @Override
        public void propose(Command command, Proposer.Completion completion) {
            group.proposer().propose(command, completion);
        }

        @Override
        public void ask(RenewRequest request, Consumer<RenewReply> callback) {
            group.peers().askToRenew(request, callback);
        }
    }
}
