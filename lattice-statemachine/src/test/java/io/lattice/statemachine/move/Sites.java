package io.lattice.statemachine.move;

import static io.lattice.statemachine.apply.Requests.put;
import static io.lattice.statemachine.apply.Requests.range;
import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.command.Command;
import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreDriver;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.lease.LeaseReader;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.query.DataHash;
import io.lattice.statemachine.query.DataPart;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.RefusalException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// The stores of several groups, between which one keyspace moves. After every step it checks that
/// at most one of them has the keyspace.
final class Sites implements AutoCloseable {
    static final int KEYSPACE = 1;

    /// Another tenant in every group, right after the one that moves.
    static final int NEIGHBOUR = 2;

    private final List<StoreDriver> stores = new ArrayList<>();
    private int owner;
    private long since;
    private long epoch = 1;

    Sites(Path root, int groups, Supplier<SweepLimits> limits) {
        for (int group = 0; group < groups; group++) {
            StoreDriver store = StoreDriver.create(root.resolve("g" + group), limits.get());
            store.apply(
                    Command.newBuilder()
                            .setKeyspace(NEIGHBOUR)
                            .setPut(put("neighbour", "g" + group))
                            .build());
            stores.add(store);
        }
    }

    StoreDriver store(int group) {
        return stores.get(group);
    }

    /// The group that the catalog names.
    int owner() {
        return owner;
    }

    long nextEpoch() {
        return ++epoch;
    }

    Keyspace state(int group) {
        return store(group).store().keyspaces().get(KEYSPACE);
    }

    /// The groups that would serve a client. One without any record is only asked if the tenant
    /// began there.
    List<Integer> residents() {
        return IntStream.range(0, stores.size())
                .filter(group -> state(group).isResidentSince(group == 0 ? 0 : 1))
                .boxed()
                .toList();
    }

    /// Applies a client's command in a group, as routed by what the group itself has.
    Outcome client(int group, Command.Builder command) {
        return store(group).apply(command.setKeyspace(KEYSPACE).setRoutingEpoch(epoch).build());
    }

    Residence step(int group, ResidenceStep step) {
        Outcome outcome =
                store(group)
                        .apply(
                                Command.newBuilder()
                                        .setKeyspace(KEYSPACE)
                                        .setResidenceStep(step)
                                        .build());
        assertThat(residents()).as("after %s in g%d", step.getStepCase(), group).hasSizeLessThan(2);
        if (outcome instanceof Outcome.Refused(var refusal)) {
            throw new RefusalException(refusal);
        }
        // A mover waits for the compaction, which waits for the sweeps, which only ticks advance.
        while (step.hasBegin()
                && state(group).residence().getMove().getHold() > 0
                && store(group).isSweeping()) {
            store(group).step();
        }
        return (Residence) ((Outcome.Applied) outcome).response();
    }

    /// Carries a step to its group.
    interface Link {
        Residence send(int group, ResidenceStep step) throws IOException;
    }

    /// Runs a mover once, and returns the reason if the attempt has failed.
    String run(int source, int target, long attempt, Link link) throws IOException {
        String[] failure = {""};
        MoveGroups groups =
                new MoveGroups() {
                    @Override
                    public StateStore store() {
                        return Sites.this.store(source).store();
                    }

                    @Override
                    public Residence atSource(ResidenceStep step) throws IOException {
                        return link.send(source, step);
                    }

                    @Override
                    public Residence atTarget(ResidenceStep step, Duration timeout)
                            throws IOException {
                        return link.send(target, step);
                    }

                    @Override
                    public int hashAtTarget(DataPart.Keys keys, long revision) {
                        try (ReadView view = Sites.this.store(target).store().view()) {
                            return DataHash.ofCopy(view, KEYSPACE, revision, keys, 50_000, 64 << 20)
                                    .orElse(0);
                        }
                    }
                };
        Mover.Results results =
                new Mover.Results() {
                    @Override
                    public void moved(String group) {
                        if (attempt > since) {
                            owner = Integer.parseInt(group);
                            since = attempt;
                        }
                    }

                    @Override
                    public void failed(String reason) {
                        failure[0] = reason;
                    }
                };
        try {
            new Mover(groups, KEYSPACE, attempt, Integer.toString(target), () -> 0).run(results);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
        return failure[0];
    }

    /// Moves the keyspace without any fault.
    void moveTo(int target) throws IOException {
        assertThat(run(owner, target, nextEpoch(), this::step)).isEmpty();
        assertThat(residents()).containsExactly(target);
    }

    /// The time that each lease has left in the group that has the keyspace, in seconds.
    Map<Long, Long> leases() {
        try (ReadView view = store(owner).store().view()) {
            LeaseReader reader = new LeaseReader(view, KEYSPACE);
            return reader.ids().stream()
                    .collect(Collectors.toMap(id -> id, id -> reader.find(id).remainingSeconds()));
        }
    }

    /// The number of entries that a group stores for the keyspace in all column families.
    int storedEntries(int group) {
        int count = 0;
        try (ReadView view = store(group).store().view()) {
            for (Family family : Family.values()) {
                try (Cursor all =
                        view.stored()
                                .cursor(
                                        family,
                                        KeyCodec.keyspaceStart(KEYSPACE),
                                        KeyCodec.keyspaceEnd(KEYSPACE))) {
                    for (; all.valid(); all.next()) {
                        count++;
                    }
                }
            }
        }
        return count;
    }

    void assertNeighboursAreWhole() {
        for (int group = 0; group < stores.size(); group++) {
            RangeResponse all =
                    store(group).read(query -> query.range(NEIGHBOUR, range("\0", "\0")));
            assertThat(all.getCount()).isEqualTo(1);
            assertThat(all.getKvs(0).getValue().toStringUtf8()).isEqualTo("g" + group);
        }
    }

    @Override
    public void close() {
        stores.forEach(StoreDriver::close);
    }
}
