package io.lattice.raft.leader;

import io.lattice.proto.peer.LogEnd;
import io.lattice.raft.write.Voters;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A Raft group whose voters confirm entries before they are synced, and lose their power at any time: the algorithm without time and
/// threads, around a real [RecoveringVoter] on each voter. One random step at a time. Elections have no pre-vote, so that there are
/// more of them.
final class PowerCutGroup {
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    final List<Machine> machines = new ArrayList<>();
    private final Random random;
    private final List<Runnable> underWay = new ArrayList<>();
    private final Set<Set<Machine>> cutOff = new HashSet<>();
    private long entries;
    private long nowNanos;

    record Entry(long term, long id) {}

    PowerCutGroup(int voters, Random random) {
        this.random = random;
        for (int i = 0; i < voters; i++) {
            machines.add(new Machine("n" + i));
        }
    }

    final class Machine implements RecoveringVoter.Node {
        private final String id;
        private long term;
        private @Nullable Machine votedFor;
        private List<Entry> log = new ArrayList<>();
        private int synced;
        private int committed;

        /// How much of the state is on disk.
        private int stored;

        private boolean leads;
        private final Map<Machine, Integer> matches = new HashMap<>();
        private long process = random.nextLong();
        private boolean recovered = true;
        private RecoveringVoter recovery = new RecoveringVoter(this, false, nowNanos);

        private Machine(String id) {
            this.id = id;
        }

        @Override
        public String self() {
            return id;
        }

        @Override
        public Voters voters() {
            return new Voters(machines.stream().map(Machine::self).toList(), List.of());
        }

        @Override
        public long term() {
            return term;
        }

        @Override
        public long committedIndex() {
            return committed;
        }

        @Override
        public LogEnd end() {
            return LogEnd.newBuilder()
                    .setTerm(lastTerm())
                    .setIndex(log.size())
                    .setProcess(process)
                    .setLeads(leads ? term : 0)
                    .build();
        }

        /// Question and answer each arrive at some later step.
        @Override
        public void askEnd(String raftId, Consumer<@Nullable LogEnd> answer) {
            Machine asked =
                    machines.stream().filter(m -> m.id.equals(raftId)).findFirst().orElseThrow();
            underWay.add(() -> {
                LogEnd end = isCutOff(this, asked) ? null : asked.end();
                underWay.add(() -> answer.accept(end));
            });
        }

        @Override
        public void recovered() {
            recovered = true;
        }

        private long lastTerm() {
            return log.isEmpty() ? 0 : log.getLast().term();
        }

        private boolean reachesAsFarAs(Machine other) {
            return lastTerm() != other.lastTerm()
                    ? lastTerm() > other.lastTerm()
                    : log.size() >= other.log.size();
        }

        private void follow(long newTerm) {
            if (newTerm > term) {
                term = newTerm;
                votedFor = null;
            }
            leads = false;
        }

        /// The state may have more of the log than the log itself.
        private void losePower() {
            int kept = Math.max(stored, synced + random.nextInt(log.size() - synced + 1));
            log = new ArrayList<>(log.subList(0, kept));
            synced = kept;
            committed = stored;
            leads = false;
            matches.clear();
            process = random.nextLong();
            recovered = false;
            recovery = new RecoveringVoter(this, true, nowNanos);
        }

        private void campaign() {
            if (leads || !recovery.maySupport(lastTerm(), log.size())) {
                return;
            }
            term++;
            votedFor = this;
            int votes = 1;
            long newest = term;
            for (Machine other : machines) {
                if (other == this || isCutOff(this, other)) {
                    continue;
                }
                if (other.votesFor(this)) {
                    votes++;
                } else if (other.recovery.maySupport(lastTerm(), log.size())) {
                    // Else the answer doesn't say the term.
                    newest = Math.max(newest, other.term);
                }
            }
            if (newest > term) {
                follow(newest);
            } else if (votes > machines.size() / 2) {
                leads = true;
                matches.clear();
                append();
                synced = log.size();
            }
        }

        private boolean votesFor(Machine candidate) {
            if (!recovery.maySupport(candidate.lastTerm(), candidate.log.size())
                    || candidate.term < term) {
                return false;
            }
            if (candidate.term > term) {
                follow(candidate.term);
            }
            if ((votedFor != null && votedFor != candidate) || !candidate.reachesAsFarAs(this)) {
                return false;
            }
            votedFor = candidate;
            return true;
        }

        private void append() {
            log.add(new Entry(term, ++entries));
        }

        /// Sends some of what a follower lacks. What it has confirmed once counts for ever, as with Ratis.
        private void replicateTo(Machine follower) {
            if (follower.term > term) {
                follow(follower.term);
                return;
            }
            follower.follow(term);
            int same = 0;
            while (same < Math.min(log.size(), follower.log.size())
                    && log.get(same).equals(follower.log.get(same))) {
                same++;
            }
            int end = Math.min(log.size(), same + random.nextInt(4));
            if (end > same) {
                if (follower.committed > same) {
                    throw new AssertionError(
                            "%s would take back what it has applied".formatted(follower.id));
                }
                follower.log = new ArrayList<>(log.subList(0, end));
                // A term's first entry begins a segment.
                boolean begins =
                        log.subList(same, end).stream()
                                .anyMatch(e -> log.indexOf(e) == firstOf(e.term()));
                follower.synced = begins ? end : Math.min(follower.synced, same);
            }
            matches.merge(follower, end, Math::max);
            follower.committed = Math.max(follower.committed, Math.min(committed, end));
            commit();
        }

        private int firstOf(long ofTerm) {
            int first = 0;
            while (log.get(first).term() != ofTerm) {
                first++;
            }
            return first;
        }

        private void commit() {
            int[] ends =
                    machines.stream()
                            .mapToInt(m -> m == this ? log.size() : matches.getOrDefault(m, 0))
                            .sorted()
                            .toArray();
            int majority = ends[(ends.length - 1) / 2];
            if (majority > committed && log.get(majority - 1).term() == term) {
                committed = majority;
            }
        }
    }

    private boolean isCutOff(Machine one, Machine other) {
        return cutOff.contains(Set.of(one, other));
    }

    private Machine any() {
        return machines.get(random.nextInt(machines.size()));
    }

    /// Does anything that may happen.
    void step() {
        Machine one = any();
        Machine other = any();
        switch (random.nextInt(40)) {
            case 0 -> one.losePower();
            case 1 -> one.campaign();
            case 2, 3 -> one.synced = one.log.size();
            case 4 -> one.stored = one.committed;
            case 5 -> {
                if (one != other && !cutOff.remove(Set.of(one, other))) {
                    cutOff.add(Set.of(one, other));
                }
            }
            case 6 -> {
                if (random.nextInt(8) == 0) {
                    machines.forEach(Machine::losePower);
                }
            }
            default -> goOn();
        }
    }

    private void goOn() {
        Machine one = any();
        Machine other = any();
        switch (random.nextInt(4)) {
            case 0 -> tick();
            case 1 -> deliver(random.nextInt(2 * machines.size()));
            case 2 -> {
                if (one.leads) {
                    one.append();
                }
            }
            default -> {
                if (one.leads && one != other && !isCutOff(one, other)) {
                    one.replicateTo(other);
                }
            }
        }
    }

    private void deliver(int messages) {
        for (int i = 0; i < messages && !underWay.isEmpty(); i++) {
            underWay.remove(random.nextInt(underWay.size())).run();
        }
    }

    private void tick() {
        nowNanos += TICK_NANOS;
        machines.forEach(m -> m.recovery.tick(nowNanos));
    }

    /// Does what a group without faults does in a while.
    void heal() {
        cutOff.clear();
        deliver(Integer.MAX_VALUE);
        tick();
        for (Machine leader : machines) {
            for (Machine other : machines) {
                if (leader.leads && other != leader) {
                    leader.replicateTo(other);
                }
            }
        }
        if (machines.stream().noneMatch(m -> m.leads)) {
            any().campaign();
        }
    }

    boolean isWhole() {
        return machines.stream().allMatch(m -> m.recovered)
                && machines.stream().anyMatch(m -> m.leads);
    }

    /// Whether no two voters have applied different entries at one place.
    boolean agrees() {
        int least = machines.stream().mapToInt(m -> m.committed).max().orElse(0);
        for (int i = 0; i < least; i++) {
            int at = i;
            Object[] applied =
                    machines.stream()
                            .filter(m -> m.committed > at)
                            .map(m -> m.log.get(at))
                            .distinct()
                            .toArray();
            if (applied.length > 1) {
                System.out.println("at " + at + ": " + Arrays.toString(applied));
                return false;
            }
        }
        return true;
    }
}
