package io.lattice.server.adoption;

import com.google.common.collect.Iterables;
import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs the polls of a session, and reports their failures. Each has a thread of its own, because clients wait for some,
/// and others can take minutes. The session's thread starts and closes them.
final class SessionPolls implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SessionPolls.class);

    private final AdoptionReporter reporter;
    private final List<Thread> threads = new ArrayList<>();

    /// Why the last polls have failed, by name. Guarded by this.
    private final Map<String, String> failures = new TreeMap<>();

    interface Step {
        void run() throws IOException, InterruptedException;
    }

    SessionPolls(AdoptionReporter reporter) {
        this.reporter = reporter;
    }

    void start(String name, Duration pause, Step poll) {
        threads.add(Thread.ofPlatform().name(name).daemon().start(() -> repeat(name, pause, poll)));
    }

    private void repeat(String name, Duration pause, Step poll) {
        try {
            while (true) {
                try {
                    poll.run();
                    report(name, null);
                } catch (IOException | RuntimeException e) {
                    LOG.debug("a poll of etcd has failed", e);
                    if (!Thread.currentThread().isInterrupted()) {
                        report(name, SourceException.describe(e));
                    }
                }
                Thread.sleep(pause);
            }
        } catch (InterruptedException e) {
            LOG.debug("the session has ended", e);
        }
    }

    private synchronized void report(String name, @Nullable String failure) {
        failures.compute(name, (_, _) -> failure);
        String first = Iterables.getFirst(failures.values(), "");
        reporter.update(report -> report.setCheckFailure(first));
    }

    @Override
    public void close() {
        threads.forEach(Thread::interrupt);
        threads.forEach(Uninterruptibles::joinUninterruptibly);
    }
}
