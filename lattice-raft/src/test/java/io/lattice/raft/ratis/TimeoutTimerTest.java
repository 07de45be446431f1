package io.lattice.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.TimeDuration;
import org.apache.ratis.util.TimeoutExecutor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class TimeoutTimerTest {
    private final TimeoutExecutor timeouts = TimeoutExecutor.getInstance();

    @Test
    void ratisRunsItsTimeoutsOnOurThread() throws Exception {
        CompletableFuture<String> thread = new CompletableFuture<>();

        timeouts.onTimeout(
                TimeDuration.ONE_MILLISECOND,
                () -> thread.complete(Thread.currentThread().getName()),
                thread::completeExceptionally);

        assertThat(thread.get()).isEqualTo("ratis-timeouts");
    }

    @Test
    void whatATaskThrowsGoesToItsHandlerAndLaterOnesStillWait() throws Exception {
        CompletableFuture<IOException> handled = new CompletableFuture<>();
        IOException thrown = new IOException("as the test wants");
        timeouts.<IOException>onTimeout(
                TimeDuration.valueOf(Long.MAX_VALUE, TimeUnit.NANOSECONDS),
                () -> handled.cancel(false),
                handled::complete);

        timeouts.<IOException>onTimeout(
                TimeDuration.ONE_MILLISECOND,
                () -> {
                    throw thrown;
                },
                handled::complete);

        assertThat(handled.get()).isSameAs(thrown);
    }
}
