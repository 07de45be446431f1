package io.lattice.gateway.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.grpc.Metadata;
import io.grpc.Status;
import io.lattice.gateway.admission.CallTrace;
import io.lattice.gateway.audit.RequestIds;
import io.lattice.proto.inspect.StageTime.Stage;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class SlowRequestsTest {
    private static final Metadata.Key<String> ID =
            Metadata.Key.of("x-request-id", Metadata.ASCII_STRING_MARSHALLER);

    private final Logger logger = (Logger) LoggerFactory.getLogger(SlowRequests.class);
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
    private final SlowRequests slow = new SlowRequests(Duration.ofMillis(100), new RequestIds());

    @BeforeEach
    void listen() {
        lines.start();
        logger.setLevel(Level.WARN);
        logger.addAppender(lines);
    }

    @AfterEach
    void stopListening() {
        logger.detachAppender(lines);
    }

    @Test
    void aSlowCallIsLoggedUnderTheClientsNameForIt() {
        Metadata headers = new Metadata();
        headers.put(ID, "from-the-client");

        end(slow, headers, 100);

        assertThat(lines.list)
                .singleElement()
                .extracting(ILoggingEvent::getFormattedMessage)
                .asString()
                .contains(
                        "method=etcdserverpb.KV/Put",
                        "duration_ms=100",
                        "client=reports user=- address=10.0.0.7:4711 tenant=acme request_bytes=12 response_bytes=34",
                        "queue_ms=100 disk_ms=0",
                        "request=key=/big/",
                        "code=UNAVAILABLE",
                        "request_id=from-the-client");
    }

    @Test
    void aNameThatIsMadeUpStaysWithTheCall() {
        Metadata headers = new Metadata();

        end(slow, headers, 100);

        assertThat(headers.get(ID)).isNotBlank();
        assertThat(lines.list.getFirst().getFormattedMessage())
                .contains("request_id=" + headers.get(ID));
    }

    @Test
    void withoutAThresholdNothingIsLoggedButCallsStillCountAsSlow() {
        SlowRequests silent = new SlowRequests(Duration.ZERO, new RequestIds());

        end(silent, new Metadata(), 5_000);

        assertThat(lines.list).isEmpty();
        assertThat(silent.isSlow(TimeUnit.MILLISECONDS.toNanos(499))).isFalse();
        assertThat(silent.isSlow(TimeUnit.MILLISECONDS.toNanos(500))).isTrue();
    }

    @Test
    void aFloodIsCutToTenLinesASecond() {
        for (int i = 0; i < 1_000; i++) {
            end(slow, new Metadata(), 100);
        }

        // A second may end in between, not three.
        assertThat(lines.list.size()).isBetween(10, 40);
    }

    private static void end(SlowRequests slow, Metadata headers, long ms) {
        CallTrace trace = new CallTrace(0);
        trace.continueIn(Stage.QUEUE);
        trace.enter(Stage.SENDING, TimeUnit.MILLISECONDS.toNanos(ms));
        LoadTable.Label caller =
                new LoadTable.Label("acme", "", "reports", "", "10.0.0.7:4711", "Put", null);
        slow.log(
                new SlowRequests.SlowCall(
                        "etcdserverpb.KV/Put",
                        caller,
                        headers,
                        Status.Code.UNAVAILABLE,
                        12,
                        34,
                        trace,
                        () -> "key=/big/"));
    }
}
