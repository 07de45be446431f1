package io.lattice.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.TestPools;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ResponseMemoryTest {
    private static final ClientId BUSY = new ClientId("busy", "host");
    private static final ClientId CALM = new ClientId("calm", "host");

    private final Pool pool = TestPools.of(Limit.RESPONSE_BYTES, 100);
    private final ResponseMemory memory =
            new ResponseMemory(pool, Duration.ofDays(1), Duration.ofMillis(-1));
    private final List<String> told = new ArrayList<>();

    private ResponseMemory.Holder holder(String name) {
        return new ResponseMemory.Holder() {
            @Override
            public void granted() {
                told.add(name);
            }

            @Override
            public void overdue() {
                told.add(name + " is overdue");
            }
        };
    }

    @Test
    void claimsWaitInTheOrderOfComing() {
        ResponseMemory.Claim first = memory.of(1, BUSY).claim(60, holder("a"));
        ResponseMemory.Claim second = memory.of(1, BUSY).claim(60, holder("b"));
        ResponseMemory.Claim third = memory.of(1, BUSY).claim(30, holder("c"));
        assertThat(told).containsExactly("a");

        first.release();
        first.release();

        assertThat(told).containsExactly("a", "b", "c");
        assertThat(second.isHeld()).isTrue();
        assertThat(third.isHeld()).isTrue();
        assertThat(memory.of(1, BUSY).tryClaim(11, holder("d"))).isNull();
        assertThat(memory.of(1, BUSY).tryClaim(10, holder("e"))).isNotNull();
    }

    @Test
    void theClientThatHoldsLeastIsServedFirstAndIsNotOvertaken() {
        ResponseMemory.Claim first = memory.of(1, BUSY).claim(30, holder("a"));
        ResponseMemory.Claim second = memory.of(1, BUSY).claim(30, holder("b"));
        memory.of(1, BUSY).claim(40, holder("c"));
        memory.of(1, BUSY).claim(30, holder("d"));
        memory.of(1, CALM).claim(60, holder("calm"));

        first.release();
        assertThat(told).containsExactly("a", "b", "c");
        second.release();

        assertThat(told).containsExactly("a", "b", "c", "calm");
    }

    @Test
    void aClientThatHoldsLittleIsServedHoweverMuchAnotherLeavesUnread() {
        memory.of(1, BUSY).note(250, holder("a"));

        assertThat(memory.of(1, BUSY).refusalBeyond(2, 5)).isNotNull();
        assertThat(memory.of(1, CALM).refusalBeyond(2, 5)).isNull();
        assertThat(memory.of(1, CALM).tryClaim(5, holder("b"))).isNotNull();
        assertThat(memory.of(1, CALM).tryClaim(10, holder("c"))).isNull();
    }

    @Test
    void whoStopsWaitingHoldsNobodyUp() {
        ResponseMemory.Claim first = memory.of(1, BUSY).claim(60, holder("a"));
        ResponseMemory.Claim second = memory.of(1, BUSY).claim(100, holder("b"));
        ResponseMemory.Claim third = memory.of(1, BUSY).claim(40, holder("c"));

        second.release();

        assertThat(told).containsExactly("a", "c");
        first.release();
        third.release();
        assertThat(memory.of(1, BUSY).claim(1_000, holder("all of it")).isHeld()).isTrue();
    }

    @Test
    void clientsHaveLessTimeWhileOthersWait() {
        ResponseMemory.Claim paused = memory.of(1, BUSY).claim(60, holder("a"));
        ResponseMemory.Claim working = memory.of(1, BUSY).claim(40, holder("b"));
        paused.awaitClient();
        working.awaitClient();
        working.work();
        memory.poll();
        assertThat(told).containsExactly("a", "b");

        ResponseMemory.Claim next = memory.of(1, BUSY).claim(10, holder("c"));
        memory.poll();

        assertThat(told).containsExactly("a", "b", "a is overdue");
        assertThat(next.isHeld()).isFalse();
    }

    @Test
    void aTenantDoesNotWaitBehindAnotherAndKeepsItsTimeWithinItsReserve() {
        pool.divide(Map.of(1, "a", 2, "b"));
        memory.of(1, BUSY).claim(75, holder("a")).awaitClient();
        ResponseMemory.Claim waiting = memory.of(1, BUSY).claim(10, holder("more of a"));

        memory.of(2, BUSY).claim(25, holder("b")).awaitClient();
        memory.poll();

        assertThat(waiting.isHeld()).isFalse();
        assertThat(told).containsExactly("a", "b", "a is overdue");
    }

    @Test
    void whatCouldNotWaitMakesMemoryShort() {
        ResponseMemory.Claim noted = memory.of(1, BUSY).note(101, holder("a"));

        memory.poll();

        assertThat(told).containsExactly("a is overdue");
        noted.release();
        memory.of(1, BUSY).note(100, holder("b"));
        memory.poll();
        assertThat(told).containsExactly("a is overdue");
    }
}
