package io.lattice.raft.leader;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Balances the leadership of Raft groups across the nodes.
///
/// If this node leads at least two more groups than another voter of one of its groups, it
/// transfers that group's leadership to that voter. It transfers one group at a time, and only to a
/// voter that has been caught up for 10 s. Each transfer makes the nodes' counts more equal, so the
/// transfers eventually stop.
///
/// Runs on the Raft ticker thread.
public final class LeaderSpread {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderSpread.class);

    /// The minimum interval between two transfers by one node. Random jitter is added, so that two
    /// nodes rarely choose the same target at once.
    static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long JITTER_NANOS = TimeUnit.SECONDS.toNanos(2);

    /// The timeout for the other nodes' responses.
    static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /// The backoff before a group's failed transfer is retried, because the attempt blocked
    /// writers.
    static final long FAILED_NANOS = TimeUnit.MINUTES.toNanos(1);

    /// How long a voter must have been caught up without interruption. A transfer to a voter that
    /// has just come back blocks writers.
    static final long STEADY_NANOS = TimeUnit.SECONDS.toNanos(10);

    /// The interval between two checks of which voters are caught up.
    static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /// A Raft group that this node leads, with the operations that leader balancing needs.
    interface Led {
        /// Returns the Raft identities of the other voters that could lead the group.
        Collection<String> candidates();

        /// Asks a voter how many groups it leads. The result is empty if the voter does not respond
        /// or is unwilling to lead more.
        void askLoad(String raftId, Consumer<OptionalInt> callback);

        /// Transfers the group's leadership to a voter.
        CompletableFuture<Boolean> moveTo(String raftId);
    }

    /// A planned leadership transfer: the group and the target voter.
    record Move(Led group, String to) {}

    /// A voter of a group that this node leads.
    private record Voter(Led group, String node) {}

    private final long jitterNanos;
    private long nextNanos;
    private @Nullable Round round;
    private final Map<Led, Long> failedNanos = new ConcurrentHashMap<>();

    /// Since when each voter has been caught up, in each group that this node leads.
    private final Map<Voter, Long> steadySince = new HashMap<>();

    private long lookNanos;

    /// One round of load queries: the nodes that were asked, and their responses so far.
    private static final class Round {
        private final long sinceNanos;
        private final Set<String> asked = new HashSet<>();
        private final Map<String, OptionalInt> answers = new ConcurrentHashMap<>();

        Round(long sinceNanos) {
            this.sinceNanos = sinceNanos;
        }
    }

    public LeaderSpread(long nowNanos) {
        this(nowNanos, JITTER_NANOS);
    }

    public LeaderSpread(long nowNanos, long jitterNanos) {
        this.jitterNanos = jitterNanos;
        this.lookNanos = nowNanos;
        pause(nowNanos);
    }

    private void pause(long nowNanos) {
        nextNanos =
                nowNanos
                        + PAUSE_NANOS
                        + (jitterNanos == 0
                                ? 0
                                : ThreadLocalRandom.current().nextLong(jitterNanos));
    }

    /// Advances the balancing. Call it periodically.
    ///
    /// @param led the groups that this node leads
    public void tick(long nowNanos, List<? extends Led> led) {
        if (nowNanos - lookNanos >= 0) {
            lookNanos = nowNanos + POLL_NANOS;
            poll(nowNanos, led);
        }
        if (nowNanos - nextNanos < 0) {
            return;
        }
        Round asking = round;
        if (asking == null) {
            if (led.size() < 2) {
                pause(nowNanos);
            } else {
                round = ask(nowNanos, led);
            }
            return;
        }
        if (asking.answers.size() < asking.asked.size()
                && nowNanos - asking.sinceNanos < PATIENCE_NANOS) {
            return;
        }
        round = null;
        pause(nowNanos);
        Map<String, Integer> loads = new HashMap<>();
        asking.answers.forEach((node, load) -> load.ifPresent(n -> loads.put(node, n)));
        failedNanos.values().removeIf(at -> nowNanos - at >= FAILED_NANOS);
        List<? extends Led> movable =
                led.stream().filter(group -> !failedNanos.containsKey(group)).toList();
        choose(led.size(), movable, loads, nowNanos).ifPresent(move -> move(move, nowNanos));
    }

    private void poll(long nowNanos, List<? extends Led> led) {
        Set<Voter> keepUp = new HashSet<>();
        if (led.size() >= 2) {
            for (Led group : led) {
                group.candidates().forEach(node -> keepUp.add(new Voter(group, node)));
            }
        }
        steadySince.keySet().retainAll(keepUp);
        keepUp.forEach(voter -> steadySince.putIfAbsent(voter, nowNanos));
    }

    private boolean isSteady(Voter voter, long nowNanos) {
        Long since = steadySince.get(voter);
        return since != null && nowNanos - since >= STEADY_NANOS;
    }

    private static Round ask(long nowNanos, List<? extends Led> led) {
        Round asking = new Round(nowNanos);
        for (Led group : led) {
            for (String node : group.candidates()) {
                // A node reports the same count through any of its groups.
                if (asking.asked.add(node)) {
                    group.askLoad(node, load -> asking.answers.put(node, load));
                }
            }
        }
        return asking;
    }

    /// Chooses a leadership transfer, if any is useful.
    ///
    /// @param own the number of groups that this node leads
    /// @param loads the number of groups that each other node leads
    private Optional<Move> choose(
            int own, List<? extends Led> led, Map<String, Integer> loads, long nowNanos) {
        Move best = null;
        int least = own - 1;
        for (Led group : led) {
            for (String node : group.candidates()) {
                Integer load = loads.get(node);
                if (load != null && load < least && isSteady(new Voter(group, node), nowNanos)) {
                    least = load;
                    best = new Move(group, node);
                }
            }
        }
        return Optional.ofNullable(best);
    }

    private void move(Move move, long nowNanos) {
        LOG.info("this node leads more groups than {}", move.to());
        var _ =
                move.group()
                        .moveTo(move.to())
                        .thenAccept(done -> {
                            if (!done) {
                                failedNanos.put(move.group(), nowNanos);
                            }
                        });
    }
}
