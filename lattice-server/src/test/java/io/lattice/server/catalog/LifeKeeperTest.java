package io.lattice.server.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.cp.manifest.Manifest;
import io.lattice.proto.peer.GreetRequest;
import io.lattice.proto.peer.NodeState;
import io.lattice.raft.ClusterLife;
import io.lattice.statemachine.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// A node outside the first group asks that group's members, whose addresses pass from life to life at random.
@Tag(Seeds.MODEL)
class LifeKeeperTest {
    private static final List<String> MEMBERS = List.of("n1", "n2", "n3");
    private static final String OWN_ADDRESS = "n4:2380";

    /// The life whose manifest has the node at another address, as an original has its copy.
    private static final int FOREIGN = 3;

    private final Map<String, LifeKeeper> running = new HashMap<>();

    @TempDir private Path directory;

    static LongStream seeds() {
        return Seeds.ofModel(30);
    }

    private LifeKeeper keeper(String node, String addressOfFourth) throws IOException {
        List<Manifest.Replica> first =
                MEMBERS.stream().map(name -> new Manifest.Replica(name, name + ":2380")).toList();
        List<Manifest.Replica> second = List.of(new Manifest.Replica("n4", addressOfFourth));
        Manifest manifest =
                new Manifest(
                        Map.of(),
                        Map.of(
                                "g1",
                                new Manifest.Group(first, List.of()),
                                "g2",
                                new Manifest.Group(second, List.of())));
        ClusterLife life = new ClusterLife();
        LifeKeeper keeper =
                new LifeKeeper(
                        node,
                        directory,
                        life,
                        () -> manifest,
                        new ScriptedCalls(life, this::greet));
        running.put(node, keeper);
        return keeper;
    }

    private @Nullable NodeState greet(String node, Object request) {
        LifeKeeper keeper = running.get(node);
        return keeper == null
                ? null
                : keeper.describe((GreetRequest) request, NodeState.newBuilder().setNodeId(node))
                        .build();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aNodeChangesOnlyFromASilentLifeToOneThatListsIt(long seed) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        LifeKeeper node = keeper("n4", OWN_ADDRESS);
        for (int round = 0; round < 20; round++) {
            Set<String> listing = new HashSet<>();
            for (String member : MEMBERS) {
                int log = random.nextInt(FOREIGN + 1);
                running.remove(member);
                if (log == FOREIGN) {
                    keeper(member, "elsewhere:2380").noteLog("g1", log, 0);
                } else if (log > 0) {
                    keeper(member, OWN_ADDRESS).noteLog("g1", log, 0);
                    listing.add(running.get(member).current().getId());
                }
            }
            String before = node.current().getId();

            node.round();

            assertThat(node.current().getId())
                    .isIn(listing.isEmpty() || listing.contains(before) ? Set.of(before) : listing);
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void theLifeOfAnOlderLogIsSealedOnceAllNodesRespond(long seed) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        LifeKeeper node = keeper("n4", OWN_ADDRESS);
        while (!running.keySet().containsAll(MEMBERS)) {
            assertThat(node.current().getSealed()).isFalse();
            String member = MEMBERS.get(random.nextInt(MEMBERS.size()));
            if (running.remove(member) == null) {
                keeper(member, OWN_ADDRESS).noteLog("g1", 0, 5);
            }
            node.round();
        }

        assertThat(node.current().getSealed()).isTrue();
    }
}
