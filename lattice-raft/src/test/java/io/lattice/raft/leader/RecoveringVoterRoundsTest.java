package io.lattice.raft.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.peer.LogEnd;
import io.lattice.raft.write.Voters;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// What a voter that may have forgotten entries makes of the others' answers, which come at once here.
class RecoveringVoterRoundsTest {
    private final Map<String, LogEnd> ends =
            new HashMap<>(Map.of("a", end(1, 5), "b", end(1, 7), "c", end(1, 5)));
    private long term = 1;
    private long committed;
    private boolean recovered;
    private long nowNanos;

    private final RecoveringVoter voter =
            new RecoveringVoter(
                    new RecoveringVoter.Node() {
                        @Override
                        public String self() {
                            return "a";
                        }

                        @Override
                        public Voters voters() {
                            return new Voters(List.of("a", "b", "c", "d~absent"), List.of());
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
                        public @Nullable LogEnd end() {
                            return ends.get("a");
                        }

                        @Override
                        public void askEnd(String raftId, Consumer<@Nullable LogEnd> answer) {
                            answer.accept(ends.get(raftId));
                        }

                        @Override
                        public void recovered() {
                            recovered = true;
                        }
                    },
                    true,
                    0);

    private static LogEnd end(long term, long index) {
        return LogEnd.newBuilder().setTerm(term).setIndex(index).build();
    }

    private void round() {
        nowNanos += TimeUnit.SECONDS.toNanos(3);
        voter.tick(nowNanos);
    }

    @Test
    void supportsTheLongestLogOnceNoneHasChangedBetweenTwoRounds() {
        round();
        ends.put("b", end(1, 9));
        round();
        assertThat(voter.maySupport(2, 100)).isFalse();

        round();

        assertThat(voter.maySupport(1, 9)).isTrue();
        assertThat(voter.maySupport(2, 1)).isTrue();
        assertThat(voter.maySupport(1, 8)).isFalse();
        assertThat(recovered).isFalse();
    }

    @Test
    void supportsNobodyWhileAVoterIsSilent() {
        ends.remove("c");
        round();
        round();

        assertThat(voter.maySupport(2, 100)).isFalse();
    }

    @Test
    void hasRecoveredWhenItsLogIsCommittedAsFarAsTheLogOfALeaderOfItsTermReached() {
        term = 3;
        committed = 7;
        ends.put("b", end(1, 7).toBuilder().setLeads(2).build());
        round();
        round();
        assertThat(recovered).as("by a former leader").isFalse();

        ends.put("b", end(3, 8).toBuilder().setLeads(3).build());
        round();
        round();
        assertThat(recovered).as("behind").isFalse();
        committed = 8;
        round();

        assertThat(recovered).isTrue();
        assertThat(voter.maySupport(0, 0)).isTrue();
    }

    @Test
    void hasRecoveredThoughTheLeadersLogAlwaysReachesFurther() {
        for (long index = 10; index < 15; index++) {
            ends.put("b", end(1, index).toBuilder().setLeads(1).build());
            committed = index - 2;
            round();
        }

        assertThat(recovered).isTrue();
    }
}
