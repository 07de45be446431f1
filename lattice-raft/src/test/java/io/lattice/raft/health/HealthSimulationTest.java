package io.lattice.raft.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.peer.Sickness.Cause;
import io.lattice.raft.health.SimulatedGroup.Node;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Plays faults on simulated groups of three and five. A case's name has its size and its seed.
class HealthSimulationTest {
    private static final long HANGS = Integer.MAX_VALUE;
    private static final long LONG_MS = 60_000;

    static Stream<Arguments> groups() {
        return LongStream.range(0, Long.getLong("lattice.rounds", 10))
                .mapToObj(seed -> Arguments.of(seed % 2 == 0 ? 3 : 5, seed));
    }

    private static void assertRelays(Node sick, Cause cause, SimulatedGroup group) {
        assertThat(sick.standing.getSickness().getCause()).isEqualTo(cause);
        assertThat(sick.standing.getSickness().getRelaysTo()).isEqualTo(group.leader.id);
    }

    private static void assertUndisturbed(SimulatedGroup group) {
        for (int second = 0; second < LONG_MS / 1_000; second++) {
            group.run(1_000);
            assertThat(group.nodes).noneMatch(node -> node.standing.hasSickness());
        }
        assertThat(group.elections).isZero();
    }

    @ParameterizedTest
    @MethodSource("groups")
    void equallySlowDisksAreLeftAlone(int size, long seed) {
        SimulatedGroup group = new SimulatedGroup(size, seed);
        long ms = 1L << group.random.nextInt(11);

        group.nodes.forEach(node -> node.fsyncMs = () -> ms);

        assertUndisturbed(group);
    }

    @ParameterizedTest
    @MethodSource("groups")
    void disksThatStallTogetherAreLeftAlone(int size, long seed) {
        SimulatedGroup group = new SimulatedGroup(size, seed);

        for (Node node : group.nodes) {
            long offsetMs = group.random.nextInt(100);
            node.fsyncMs = () -> (group.nowMs + offsetMs) % 5_000 > 3_000 ? HANGS : 1;
        }

        assertUndisturbed(group);
    }

    @ParameterizedTest
    @MethodSource("groups")
    void rareHiccupsAreLeftAlone(int size, long seed) {
        SimulatedGroup group = new SimulatedGroup(size, seed);

        group.leader.fsyncMs = () -> group.nowMs % 10_000 > 9_700 ? HANGS : 1;
        group.leader.paused = () -> group.nowMs % 7_000 > 6_200;

        assertUndisturbed(group);
    }

    @ParameterizedTest
    @MethodSource("groups")
    void aMinorityWithSlowDisksRelaysAndRecoversWithoutLeadingAgain(int size, long seed) {
        SimulatedGroup group = new SimulatedGroup(size, seed);
        List<Node> sick = group.nodes.subList(0, size / 2);
        long ms = 60L << group.random.nextInt(10);

        sick.forEach(node -> node.fsyncMs = () -> ms);
        group.run(5_000);

        assertThat(group.leader).isNotIn(sick);
        assertThat(sick.getFirst().standing.getSickness().getGaveUpLeadership()).isTrue();
        sick.forEach(node -> assertRelays(node, Cause.SLOW_DISK, group));

        sick.forEach(node -> node.fsyncMs = () -> 1);
        group.run(LONG_MS);

        assertThat(group.nodes).noneMatch(node -> node.standing.hasSickness());
        assertThat(group.elections).isEqualTo(1);
    }

    @ParameterizedTest
    @MethodSource("groups")
    void disksThatStallInTurnDoNotBounceTheLeadership(int size, long seed) {
        SimulatedGroup group = new SimulatedGroup(size, seed);
        for (Node node : group.nodes) {
            long turn = group.nodes.indexOf(node);
            node.fsyncMs =
                    () ->
                            group.nowMs / 2_000 % size == turn && group.nowMs % 2_000 < 900
                                    ? HANGS
                                    : 1;
        }

        group.run(LONG_MS);

        assertThat(group.elections).isLessThan(size);
    }

    @ParameterizedTest
    @MethodSource("groups")
    void aStarvedLeaderHandsOver(int size, long seed) {
        SimulatedGroup group = new SimulatedGroup(size, seed);
        Node sick = group.leader;

        sick.paused = () -> group.nowMs % 250 >= 50;
        group.run(3_000);

        assertThat(group.elections).isEqualTo(1);
        assertThat(sick.standing.getSickness().getEvidence()).contains("paused");
    }

    @ParameterizedTest
    @MethodSource("groups")
    void handoversEndIfLeadingStarvesEveryMember(int size, long seed) {
        SimulatedGroup group = new SimulatedGroup(size, seed);

        group.nodes.forEach(
                node -> node.paused = () -> group.leader == node && group.nowMs % 250 >= 50);
        group.run(2 * LONG_MS);

        assertThat(group.elections).isEqualTo(size - 1);
    }

    @ParameterizedTest
    @MethodSource("groups")
    void aFollowerThatIsCutFromTheLeaderRelaysToAnotherFollower(int size, long seed) {
        SimulatedGroup group = new SimulatedGroup(size, seed);
        Node sick = group.nodes.getLast();

        sick.unreached.add(group.leader.id);
        group.leader.unreached.add(sick.id);
        group.run(1_000);

        assertThat(sick.standing.getSickness().getCause()).isEqualTo(Cause.CUT_OFF);
        assertThat(sick.standing.getSickness().getRelaysTo()).isNotIn("", sick.id, group.leader.id);
        assertThat(group.elections).isZero();
    }

    @ParameterizedTest
    @MethodSource("groups")
    void aLeaderThatNobodyCanDialHandsOver(int size, long seed) {
        SimulatedGroup group = new SimulatedGroup(size, seed);
        Node sick = group.leader;

        group.nodes.subList(1, size).forEach(node -> node.unreached.add(sick.id));
        group.run(2_000);

        assertRelays(sick, Cause.UNREACHABLE, group);
        assertThat(group.elections).isEqualTo(1);
    }

    @ParameterizedTest
    @MethodSource("groups")
    void aFollowerThatAppliesNothingRelays(int size, long seed) {
        SimulatedGroup group = new SimulatedGroup(size, seed);
        Node sick = group.nodes.getLast();

        sick.applies = false;
        group.run(1_500);

        assertRelays(sick, Cause.LAGGING, group);
    }

    @ParameterizedTest
    @MethodSource("groups")
    void theLongestLogSucceedsALeaderThatHasExited(int size, long seed) {
        SimulatedGroup group = new SimulatedGroup(size, seed);
        Node longest = group.nodes.get(1 + group.random.nextInt(size - 1));
        longest.lastIndex = 1;
        group.run(200);

        group.leader.dead = true;
        group.run(200);

        assertThat(group.leader).isSameAs(longest);
        assertThat(group.elections).isEqualTo(1);
    }

    @ParameterizedTest
    @MethodSource("groups")
    void aMemberThatAvoidsLeadershipLeadsOnlyInPlaceOfASickOne(int size, long seed) {
        SimulatedGroup group = new SimulatedGroup(size, seed);
        Node willing = group.nodes.getLast();
        group.nodes.subList(1, size - 1).forEach(node -> node.avoidsLeadership = true);
        group.run(200);

        group.leader.avoidsLeadership = true;
        group.run(1_000);
        assertThat(group.leader).isSameAs(willing);

        willing.fsyncMs = () -> HANGS;
        group.run(LONG_MS);
        assertThat(group.leader).isNotSameAs(willing);
        assertThat(group.elections).isEqualTo(2);
    }
}
