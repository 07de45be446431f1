package io.lattice.server.simulation;

import io.grpc.StatusRuntimeException;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.raft.GroupReplica;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.server.time.NodeClock;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreDriver;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspaces;
import io.lattice.statemachine.txn.Outcome;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/// The leader of a group that consists of one real store. Opening a store takes longer than many cases, so the
/// cases of a test share it, each with keyspaces of its own. Thread-safe.
public final class StoreReplica implements GroupReplica, AutoCloseable {
    private final StateStore store;
    private final NodeClock clock;
    private final Map<Integer, List<Entry>> logs = new HashMap<>();
    private volatile Function<Supplier<Outcome>, Outcome> path = Supplier::get;
    private long term = 1;

    private record Entry(Command command, long second) {}

    public StoreReplica(Path directory, NodeClock clock) {
        this(StoreDriver.create(directory).store(), clock);
    }

    public StoreReplica(StateStore store, NodeClock clock) {
        this.store = store;
        this.clock = clock;
    }

    /// Returns a keyspace that nobody has used.
    public synchronized int newKeyspace() {
        logs.put(logs.size() + 1, new ArrayList<>());
        return logs.size();
    }

    /// Returns a new keyspace with the same log as another, as an image of its disks would have it.
    public synchronized int copyOf(int keyspace) {
        int copy = newKeyspace();
        for (Entry entry : logs.get(keyspace)) {
            apply(new Entry(entry.command.toBuilder().setKeyspace(copy).build(), entry.second));
        }
        return copy;
    }

    /// Sends the proposals along a path that may lose or delay them.
    public void proposeThrough(Function<Supplier<Outcome>, Outcome> next) {
        path = next;
    }

    public synchronized void beginTerm() {
        term++;
    }

    public Outcome apply(Command command) {
        return apply(new Entry(command, clock.epochSecond()));
    }

    private synchronized Outcome apply(Entry entry) {
        logs.computeIfAbsent(entry.command.getKeyspace(), _ -> new ArrayList<>()).add(entry);
        CommandBatch.Builder batch = CommandBatch.newBuilder().setSecond(entry.second);
        batch.addProposalsBuilder().addCommands(entry.command);
        LogPosition position = new LogPosition(term, store.applied().index() + 1);
        return store.apply(position, batch.build(), _ -> true).getFirst().getFirst();
    }

    @Override
    public void propose(Command command, Proposer.Completion completion) {
        try {
            completion.done(path.apply(() -> apply(command)));
        } catch (StatusRuntimeException lost) {
            completion.failed(ProposalFailure.STOPPED);
        }
    }

    @Override
    public void catchUp(long deadlineNanos, Runnable current, Consumer<ProposalFailure> failed) {
        current.run();
    }

    @Override
    public StateStore store() {
        return store;
    }

    @Override
    public Keyspaces keyspaces() {
        return store.keyspaces();
    }

    @Override
    public int featureLevel() {
        return FeatureLevel.own();
    }

    @Override
    public void reclaim(int keyspace) {
        // The space is freed with the test's directory.
    }

    @Override
    public synchronized long term() {
        return term;
    }

    @Override
    public boolean isReadyLeader() {
        return true;
    }

    @Override
    public boolean knowsLeader() {
        return true;
    }

    @Override
    public void close() {
        store.close();
    }
}
