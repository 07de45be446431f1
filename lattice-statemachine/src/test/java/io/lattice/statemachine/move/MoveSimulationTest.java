package io.lattice.statemachine.move;

import static io.lattice.statemachine.apply.Requests.range;
import static io.lattice.statemachine.move.Sites.KEYSPACE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.lattice.proto.command.Command;
import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.etcdserverpb.HashKVResponse;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseRevokeRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.Seeds;
import io.lattice.statemachine.apply.ModelRequests;
import io.lattice.statemachine.apply.ReferenceKeyspace;
import io.lattice.statemachine.apply.StoreDriver;
import io.lattice.statemachine.apply.StoredBytes;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// A seeded simulation of moves among three groups. Steps are lost, late and repeated, movers
/// overlap, stores crash, and clients write and compact between any two steps. [Seeds] says how to
/// play one again.
@Tag(Seeds.MODEL)
class MoveSimulationTest {
    private static final int GROUPS = 3;
    private static final int MOVES = 8;

    @TempDir Path root;

    private final ReferenceKeyspace model = new ReferenceKeyspace();
    private final Set<Long> leases = new HashSet<>();
    private final List<Late> late = new ArrayList<>();
    private Random random;
    private ModelRequests requests;
    private Sites sites;
    private int source;
    private int target;
    private long epoch;
    private int movers;

    /// A step that is still on its way.
    private record Late(int group, ResidenceStep step) {}

    static LongStream seeds() {
        // With the last seed, a superseded mover compares a copy that has lost the revision.
        return LongStream.concat(Seeds.ofModel(12), LongStream.of(220405414));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void atMostOneGroupServesAndItAnswersLikeTheReference(long seed) throws IOException {
        random = new Random(seed);
        requests = new ModelRequests(random);
        try (Sites opened = new Sites(root, GROUPS, this::randomLimits)) {
            sites = opened;
            int moved = 0;
            while (moved < MOVES) {
                for (int i = 0; i < 15; i++) {
                    write();
                }
                moved += move() ? 1 : 0;
                assertThat(sites.residents()).containsExactly(sites.owner());
                assertEqualsModel();
            }

            while (!late.isEmpty()) {
                deliverLate();
            }
            assertEqualsModel();
            sites.assertNeighboursAreWhole();
            assertReplicaIsEqual(sites.store(source));
        }
    }

    private SweepLimits randomLimits() {
        return new SweepLimits(
                1 + random.nextInt(4), 1 + random.nextInt(3), random.nextBoolean() ? 1 << 20 : 400);
    }

    /// Runs movers until the attempt has ended, and returns whether it has succeeded.
    private boolean move() throws IOException {
        source = sites.owner();
        target = (source + 1 + random.nextInt(GROUPS - 1)) % GROUPS;
        epoch = sites.nextEpoch();
        while (true) {
            try {
                String failure = runMover();
                if (!failure.isEmpty()) {
                    assertThat(failure).matches("cancelled|the last changes were not copied.*");
                    return false;
                }
                if (sites.owner() == target) {
                    return true;
                }
            } catch (IOException lost) {
                sites.store(random.nextInt(GROUPS)).disturb(random, 12);
            }
        }
    }

    private String runMover() throws IOException {
        movers++;
        try {
            return sites.run(source, target, epoch, this::send);
        } finally {
            movers--;
        }
    }

    private Residence send(int group, ResidenceStep step) throws IOException {
        meanwhile();
        int fault = random.nextInt(60);
        if (fault < 6) {
            late.add(new Late(group, step));
        }
        if (fault < 2 || fault == 6) {
            throw new IOException("the step is late or lost");
        }
        Residence residence = sites.step(group, step);
        if (fault == 2 || fault == 7) {
            throw new IOException("the response is lost");
        }
        if (!step.hasBegin()) {
            meanwhile();
        }
        return residence;
    }

    private void meanwhile() {
        int event = random.nextInt(200);
        if (event < 120) {
            write();
        } else if (event < 140) {
            sites.store(random.nextInt(GROUPS)).step();
        } else if (event < 155 && !late.isEmpty()) {
            deliverLate();
        } else if (event == 155) {
            late.add(new Late(source, Mover.cancellation(epoch, "cancelled")));
        } else if (event >= 197 && movers == 1) {
            // A new leader takes over, and the old one then goes on where it was.
            Throwable failure = catchThrowable(this::runMover);
            assertThat(failure)
                    .satisfiesAnyOf(
                            it -> assertThat(it).isNull(),
                            it -> assertThat(it).isInstanceOf(IOException.class));
        }
    }

    private void deliverLate() {
        Late one = late.remove(random.nextInt(late.size()));
        try {
            sites.step(one.group, one.step);
        } catch (RefusalException refused) {
            assertThat(refused.refusal()).isEqualTo(Refusal.STALE_STEP);
        }
    }

    /// Sends a command to every group that ever had the keyspace. Only the one that serves it may
    /// apply it.
    private void write() {
        long lease = 1 + random.nextInt(5);
        Command command =
                switch (random.nextInt(8)) {
                    case 0 ->
                            Command.newBuilder()
                                    .setLeaseGrant(
                                            LeaseGrantRequest.newBuilder().setID(lease).setTTL(600))
                                    .build();
                    case 1 ->
                            Command.newBuilder()
                                    .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease))
                                    .build();
                    default -> requests.command(KEYSPACE, model.revision());
                };
        for (int group = 0; group < GROUPS; group++) {
            if (group > 0 && sites.state(group).residence().getSince() == 0) {
                continue;
            }
            boolean serves = sites.state(group).isServing();
            Outcome outcome = sites.client(group, command.toBuilder());
            if (serves) {
                boolean accepted =
                        command.hasLeaseGrant()
                                ? leases.add(lease)
                                : command.hasLeaseRevoke()
                                        ? leases.remove(lease)
                                        : model.accepts(command);
                assertThat(outcome instanceof Outcome.Applied)
                        .as("%s: %s", command, outcome)
                        .isEqualTo(accepted);
            } else {
                assertThat(outcome).isEqualTo(new Outcome.Refused(Refusal.FENCED));
            }
        }
    }

    private void assertEqualsModel() {
        StoreDriver owner = sites.store(sites.owner());
        for (long revision = Math.max(1, model.compacted());
                revision <= model.revision();
                revision++) {
            RangeRequest all = range("\0", "\0").toBuilder().setRevision(revision).build();
            RangeResponse found = owner.read(query -> query.range(KEYSPACE, all));
            HashKVResponse hash = owner.read(query -> query.hashKv(KEYSPACE, all.getRevision()));

            assertThat(found).isEqualTo(model.range(all));
            assertThat(hash.getHash()).as("hash at %d", revision).isEqualTo(model.hash(revision));
            assertThat(hash.getCompactRevision()).isEqualTo(model.compacted());
        }
        assertThat(sites.leases().keySet()).isEqualTo(leases);
    }

    /// A store that replays the log of the group that the keyspace has just left ends up the same.
    private void assertReplicaIsEqual(StoreDriver original) {
        try (StoreDriver replica = original.replica(root.resolve("replica"))) {
            assertThat(replica.store().keyspaces().get(KEYSPACE)).isEqualTo(sites.state(source));
            assertThat(StoredBytes.of(replica.store())).isEqualTo(StoredBytes.of(original.store()));
        }
    }
}
