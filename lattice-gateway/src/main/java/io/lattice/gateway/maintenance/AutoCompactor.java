package io.lattice.gateway.maintenance;

import static io.lattice.gateway.audit.LogField.keyValue;

import io.lattice.cp.policy.CompactionPolicy;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.proto.etcdserverpb.CompactionRequest;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Automatically compacts the revision history of each tenant that has a compaction policy, while
/// this node is the leader. It proposes the same command as a client's `Compact` request, and its
/// log messages match etcd's.
///
/// [#poll] must be called by one thread at a time.
public final class AutoCompactor {
    private static final Logger LOG = LoggerFactory.getLogger(AutoCompactor.class);

    /// The pause between two calls of [#poll].
    public static final Duration POLL_PAUSE = Duration.ofMillis(500);

    private final GroupHandle group;
    private final Supplier<List<Tenant>> tenants;
    private final LongSupplier clock;
    private final Map<Integer, History> histories = new HashMap<>();

    /// Creates the compactor for one Raft group.
    ///
    /// @param tenants supplies the tenants; called on each poll, because policies may change
    /// @param clock a monotonic clock in nanoseconds
    public AutoCompactor(GroupHandle group, Supplier<List<Tenant>> tenants, LongSupplier clock) {
        this.group = group;
        this.tenants = tenants;
        this.clock = clock;
    }

    /// Proposes the compactions that are due, if this node leads. Must be called periodically.
    public void poll() {
        try {
            boolean leads = group.view().isReadyLeader();
            List<Tenant> present = tenants.get();
            histories
                    .keySet()
                    .retainAll(present.stream().map(Tenant::keyspace).collect(Collectors.toSet()));
            for (Tenant tenant : present) {
                History history = follow(tenant);
                if (history != null) {
                    poll(tenant, history, leads);
                }
            }
        } catch (StoreUnavailableException e) {
            // Either a snapshot is being installed, so this node is not the leader, or the node is
            // stopping.
            LOG.debug("skipping auto compaction: the store is unavailable", e);
        }
    }

    /// Returns the tenant's compaction state for its current policy, or null if compaction is off.
    private @Nullable History follow(Tenant tenant) {
        CompactionPolicy policy = tenant.service().compaction();
        History known = histories.get(tenant.keyspace());
        // After a move or an erasure, the revisions that the schedule remembers mean nothing.
        if (known != null && known.policy.equals(policy) && known.since == tenant.route().since()) {
            return known;
        }
        CompactionSchedule schedule = CompactionSchedule.of(policy, clock.getAsLong());
        if (schedule == null) {
            histories.remove(tenant.keyspace());
            return null;
        }
        History fresh = new History(policy, tenant.route().since(), schedule);
        histories.put(tenant.keyspace(), fresh);
        return fresh;
    }

    private void poll(Tenant tenant, History history, boolean leads) {
        Attempt attempt = history.attempt;
        if (attempt != null) {
            Ended ended = attempt.ended;
            if (ended != null) {
                history.attempt = null;
                report(tenant, history, attempt, ended);
            }
        }
        long revision;
        long compacted;
        try (ReadView view = group.store().view()) {
            revision = view.revision(tenant.keyspace());
            compacted = view.compactRevision(tenant.keyspace());
        }
        long now = clock.getAsLong();
        boolean free =
                leads && history.attempt == null && group.keyspace(tenant.keyspace()).isServing();
        long due = history.schedule.poll(now, revision, compacted, free);
        if (due == CompactionSchedule.NOTHING) {
            return;
        }
        LOG.info(
                "starting auto {} compaction: {} {} {}",
                history.schedule.mode(),
                keyValue("tenant", tenant.name()),
                keyValue("revision", due),
                retention(history.policy));
        Attempt next = new Attempt(due, now);
        history.attempt = next;
        group.proposer()
                .propose(
                        tenant.route()
                                .command()
                                .setCompact(CompactionRequest.newBuilder().setRevision(due))
                                .build(),
                        next);
    }

    private void report(Tenant tenant, History history, Attempt attempt, Ended ended) {
        if (ended.failure == null) {
            history.schedule.done(ended.nanos);
            LOG.info(
                    "completed auto {} compaction: {} {} {} {}",
                    history.schedule.mode(),
                    keyValue("tenant", tenant.name()),
                    keyValue("revision", attempt.revision),
                    retention(history.policy),
                    keyValue("took", millis(ended.nanos - attempt.beganNanos)));
        } else {
            LOG.warn(
                    "failed auto {} compaction: {} {} {} {} {}",
                    history.schedule.mode(),
                    keyValue("tenant", tenant.name()),
                    keyValue("revision", attempt.revision),
                    retention(history.policy),
                    keyValue("retry-interval", millis(history.schedule.retryNanos())),
                    keyValue("error", ended.failure));
        }
    }

    private static Object retention(CompactionPolicy policy) {
        return switch (policy) {
            case CompactionPolicy.Periodic periodic ->
                    keyValue("compact-period", periodic.retention().toSeconds() + "s");
            case CompactionPolicy.Revisions revisions ->
                    keyValue("revision-compaction-retention", revisions.retention());
            case CompactionPolicy.Off _ -> "";
        };
    }

    private static String millis(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(nanos) + "ms";
    }

    /// The auto-compaction state of one tenant. Owned by the polling thread.
    private static final class History {
        private final CompactionPolicy policy;
        private final long since;
        private final CompactionSchedule schedule;
        private @Nullable Attempt attempt;

        History(CompactionPolicy policy, long since, CompactionSchedule schedule) {
            this.policy = policy;
            this.since = since;
            this.schedule = schedule;
        }
    }

    /// The end time and result of a compaction.
    ///
    /// @param failure the error message, or null if the history was compacted
    private record Ended(long nanos, @Nullable String failure) {}

    /// One proposed compaction. It only records its result, and the next poll logs it, because
    /// logging must not delay the apply thread.
    private final class Attempt implements Proposer.Completion {
        private final long revision;
        private final long beganNanos;
        private volatile @Nullable Ended ended;

        Attempt(long revision, long beganNanos) {
            this.revision = revision;
            this.beganNanos = beganNanos;
        }

        @Override
        public void done(Outcome outcome) {
            // COMPACTED counts as success: a client may have compacted further in the meantime.
            end(
                    outcome instanceof Outcome.Refused(var refusal) && refusal != Refusal.COMPACTED
                            ? refusal.text()
                            : null);
        }

        @Override
        public void failed(ProposalFailure failure) {
            end(ErrorMapper.status(failure).getDescription());
        }

        private void end(@Nullable String failure) {
            ended = new Ended(clock.getAsLong(), failure);
        }
    }
}
