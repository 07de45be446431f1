package io.lattice.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.lattice.cli.setup.DevConfig;
import io.lattice.server.config.ConfigException;
import io.lattice.server.config.ConfigLoader;
import io.lattice.server.config.LatticeConfig;
import io.lattice.statemachine.storage.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class NodeRunnerTest {
    private final ExecutorService mainThread = Executors.newSingleThreadExecutor();
    private final FakeProcess process = new FakeProcess();

    /// A node that runs until it is stopped, or until its stop is let go.
    private static final class FakeNode implements NodeRunner.Node {
        final CountDownLatch awaited = new CountDownLatch(1);
        final CountDownLatch stopped = new CountDownLatch(1);
        private final Runnable onStop;
        volatile boolean dismissed;

        FakeNode(Runnable onStop) {
            this.onStop = onStop;
        }

        @Override
        public boolean awaitStopped() throws InterruptedException {
            awaited.countDown();
            stopped.await();
            return dismissed;
        }

        @Override
        public void stop() {
            onStop.run();
            stopped.countDown();
        }
    }

    @AfterEach
    void endMainThread() {
        mainThread.shutdownNow();
    }

    @Test
    void signalStopsTheNodeAndEndsTheProcessWithZero() throws Exception {
        FakeNode node = new FakeNode(() -> {});
        Future<Integer> result = start(node);
        assertThat(process.isReady()).isTrue();

        process.signal();

        assertThat(process.statuses()).containsExactly(0);
        assertThat(result).succeedsWithin(10, TimeUnit.SECONDS);
        assertThat(node.stopped.getCount()).isZero();
    }

    @Test
    void failureToStopCleanlyEndsTheProcessWithOne() throws Exception {
        FakeNode node =
                new FakeNode(() -> {
                    throw new IllegalStateException("broken on purpose");
                });
        Future<Integer> result = start(node);

        process.signal();

        assertThat(process.statuses()).containsExactly(1);
        assertThat(result).isNotDone();
    }

    @Test
    void nodeThatDoesNotStopInTimeIsLeftBehind() throws Exception {
        CountDownLatch never = new CountDownLatch(1);
        FakeNode node =
                new FakeNode(() -> {
                    try {
                        never.await();
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                });
        Future<Integer> result = start(node);

        process.signal();

        assertThat(process.statuses()).containsExactly(1);
        assertThat(result).isNotDone();
        never.countDown();
    }

    @Test
    void signalWhileStartingEndsTheProcess() throws Exception {
        CountDownLatch starting = new CountDownLatch(1);
        CountDownLatch letGo = new CountDownLatch(1);
        FakeNode node = new FakeNode(() -> {});
        NodeRunner runner =
                new NodeRunner(
                        _ -> {
                            starting.countDown();
                            letGo.await();
                            return node;
                        },
                        process);
        Future<Integer> result = mainThread.submit(() -> runner.run(config()));
        assertThat(starting.await(10, TimeUnit.SECONDS)).isTrue();

        process.signal();

        assertThat(process.statuses()).containsExactly(0);
        letGo.countDown();
        node.stop();
        assertThat(result.get(10, TimeUnit.SECONDS)).isEqualTo(1);
    }

    @Test
    void nodeThatStopsByItselfIsAFailureAndTheExitIsLeftAlone() throws Exception {
        FakeNode node = new FakeNode(() -> {});
        Future<Integer> result = start(node);

        node.stop();

        assertThat(result.get(10, TimeUnit.SECONDS)).isEqualTo(1);
        process.signal();
        assertThat(process.statuses()).isEmpty();
    }

    @Test
    void nodeThatWasRemovedFromItsClusterIsDone() throws Exception {
        FakeNode node = new FakeNode(() -> {});
        Future<Integer> result = start(node);

        node.dismissed = true;
        node.stop();

        assertThat(result.get(10, TimeUnit.SECONDS)).isZero();
    }

    @Test
    void nodeThatCannotStartIsAFailure() throws Exception {
        NodeRunner refused =
                new NodeRunner(
                        _ -> {
                            throw new IOException("port in use");
                        },
                        process);
        NodeRunner broken =
                new NodeRunner(
                        _ -> {
                            throw new IllegalStateException("broken on purpose");
                        },
                        process);

        assertThat(refused.run(config())).isEqualTo(1);
        assertThat(process.isReady()).isFalse();
        assertThat(broken.run(config())).isEqualTo(1);
    }

    @Test
    void whatTheUserCanMendIsSaidInOneLine() throws Exception {
        ILoggingEvent line =
                errorOfStart(
                        new IOException(
                                "data is in use", new IllegalStateException("data is in use")));

        assertThat(line.getFormattedMessage()).isEqualTo("node n1 can't start: data is in use");
        assertThat(line.getThrowableProxy()).isNull();
    }

    @Test
    void aFailureFromInsideTheStoreGetsAdvice() throws Exception {
        IOException failure = new IOException(new StorageException("a record does not parse"));

        assertThat(errorOfStart(failure).getFormattedMessage())
                .contains("a record does not parse. If you cannot fix", "`lattice recover`");
    }

    private ILoggingEvent errorOfStart(IOException failure) throws Exception {
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        Logger logger = (Logger) LoggerFactory.getLogger(NodeRunner.class);
        log.start();
        logger.addAppender(log);
        NodeRunner refused =
                new NodeRunner(
                        _ -> {
                            throw failure;
                        },
                        process);

        try {
            assertThat(refused.run(config())).isEqualTo(1);
        } finally {
            logger.detachAppender(log);
        }

        return assertThat(log.list)
                .filteredOn(line -> line.getLevel().equals(Level.ERROR))
                .singleElement()
                .actual();
    }

    private Future<Integer> start(FakeNode node) throws InterruptedException {
        NodeRunner runner = new NodeRunner(_ -> node, process);
        Future<Integer> result = mainThread.submit(() -> runner.run(config()));
        assertThat(node.awaited.await(10, TimeUnit.SECONDS)).isTrue();
        return result;
    }

    private static LatticeConfig config() throws ConfigException {
        return ConfigLoader.load(
                DevConfig.singleNode(DevConfig.DEFAULT_BASE_PORT),
                "test",
                Path.of("").toAbsolutePath(),
                Map.of(),
                Map.of("admin.shutdown_timeout_ms", "1000", "admin.drain_timeout_ms", "0"));
    }
}
