package io.lattice.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class TimeoutsTest {
    @Test
    void aMissingAnswerMayBePardoned() {
        assertThat(
                        List.of(
                                new TimeoutException(),
                                Status.DEADLINE_EXCEEDED.asRuntimeException(),
                                new ExecutionException(Status.UNAVAILABLE.asRuntimeException())))
                .allMatch(Timeouts::isTimeout);
    }

    @Test
    void aWrongResultIsNeverPardoned() {
        TimeoutException hiding = new TimeoutException();
        hiding.addSuppressed(new AssertionError("a write is lost"));

        assertThat(
                        List.of(
                                hiding,
                                new AssertionError(
                                        "UNAVAILABLE instead of the key", new TimeoutException()),
                                new TimeoutException()
                                        .initCause(new AssertionError("an event is missing")),
                                new TimeoutException("VIOLATION LOST: key 7"),
                                Status.DATA_LOSS.asRuntimeException(),
                                new IllegalStateException("exit 70")))
                .noneMatch(Timeouts::isTimeout);
    }
}
