package io.lattice.gateway.lease;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.lattice.statemachine.metrics.Count;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class LeaseCutsTest {
    private final Logger logger = (Logger) LoggerFactory.getLogger(LeaseCuts.class);
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();

    @BeforeEach
    void listen() {
        lines.start();
        logger.addAppender(lines);
    }

    @AfterEach
    void stopListening() {
        logger.detachAppender(lines);
    }

    @Test
    void everyCutIsCountedAndOneAMinuteIsLogged() {
        AtomicLong nanos = new AtomicLong();
        LeaseCuts cuts = new LeaseCuts(nanos::get);
        long before = Count.LEASES_CUT.sum();

        for (int second = 0; second < 120; second++) {
            nanos.set(TimeUnit.SECONDS.toNanos(second));
            cuts.report("acme", 7_200, 3_600);
        }

        assertThat(Count.LEASES_CUT.sum()).isEqualTo(before + 120);
        assertThat(lines.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .hasSize(2)
                .allSatisfy(line -> assertThat(line).contains("acme", "7200 s", "3600 s"));
    }
}
