package io.lattice.gateway.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.inspect.StageTime.Stage;
import io.lattice.raft.metrics.BusyTime;
import io.lattice.raft.metrics.GroupWork;
import org.junit.jupiter.api.Test;

class CallTraceTest {
    private final GroupWork work = new GroupWork(new BusyTime(), new BusyTime());
    private final CallTrace trace = new CallTrace(0);

    @Test
    void theWaitForConsensusIsDividedByWhatTheMemberDidMeanwhile() {
        trace.continueIn(Stage.QUEUE);
        work.disk().begin(5);
        trace.awaitConsensus(work, 10);
        work.disk().end(210);
        work.apply().begin(3_210);
        work.apply().end(3_250);
        trace.enter(Stage.SENDING, 3_250);
        trace.enter(Stage.SENDING, 3_255);

        assertThat(CallTrace.STAGES)
                .map(trace::nanosIn)
                .containsExactly(10L, 200L, 3_000L, 40L, 5L);
        assertThat(trace.elapsedNanos()).isEqualTo(3_255);
    }

    @Test
    void anFsyncThatNeverEndsCountsAndOverlappingWorkCountsOnce() {
        trace.awaitConsensus(work, 0);
        work.disk().begin(0);
        work.apply().begin(900);
        trace.enter(Stage.SENDING, 1_000);

        assertThat(CallTrace.STAGES).map(trace::nanosIn).containsExactly(0L, 900L, 0L, 100L, 0L);
    }
}
