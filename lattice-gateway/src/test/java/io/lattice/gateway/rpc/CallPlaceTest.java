package io.lattice.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class CallPlaceTest {
    private final AtomicInteger freed = new AtomicInteger();

    @Test
    void aPlaceIsFreedOnceWhenTheTransportAndAllHoldersHaveFinished() {
        CallPlace place = new CallPlace(freed::incrementAndGet);
        place.hold();
        place.release();
        place.hold();
        place.hold();

        place.end();
        place.whenFree(() -> freed.addAndGet(10));
        place.release();
        assertThat(freed).hasValue(0);
        place.release();

        assertThat(freed).hasValue(11);
        place.hold();
        place.release();
        place.whenFree(() -> freed.addAndGet(100));
        assertThat(freed).hasValue(111);
    }

    @Test
    void aPlaceWhoseHolderHasDroppedItIsNotLost() {
        abandon(new CallPlace(freed::incrementAndGet));

        await().untilAsserted(() -> {
            System.gc();
            assertThat(freed).hasValue(1);
        });
    }

    private static void abandon(CallPlace place) {
        place.hold();
        place.end();
    }
}
