package io.lattice.server.backup.keyring;

import io.lattice.raft.polls.PeriodicTask;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps a keyring up to date. If its source fails, the problem is logged once and the previous
/// keyring stays. Any valid keyring is adopted, as it would be after a restart.
///
/// A dedicated thread polls the source, also while nothing is encrypted. Otherwise, a follower could
/// miss a whole rotation, and encrypt with a retired key once it leads. Any thread may call
/// [#current].
final class KeyringReloader implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(KeyringReloader.class);

    private static final Duration FILE_INTERVAL = Duration.ofSeconds(2);

    /// Each run of a program may be a paid or audited call to a key service.
    private static final Duration PROGRAM_INTERVAL = Duration.ofMinutes(5);

    private final KeyringSource source;
    private final PeriodicTask polling;
    private volatile boolean closed;
    private volatile Keyring current;

    /// The problem that the last poll found, or empty.
    private String reported = "";

    /// Reads the keyring for the first time.
    KeyringReloader(KeyringSource source) throws IOException {
        this.source = source;
        this.current = source.read();
        this.polling =
                PeriodicTask.onThread(
                        Thread.ofPlatform().name("lattice-keyring").daemon(),
                        () ->
                                source instanceof KeyringSource.File
                                        ? FILE_INTERVAL
                                        : PROGRAM_INTERVAL,
                        this::poll,
                        e ->
                                LOG.error(
                                        "cannot check the keyring for changes. The node keeps using its present keys, and checks again. If this repeats, report a bug with this log.",
                                        e));
    }

    /// Starts polling, unless the source is a pipe, which can be read only once.
    void start() {
        if (source instanceof KeyringSource.File(var path) && !Files.isRegularFile(path)) {
            return;
        }
        polling.start();
    }

    Keyring current() {
        return current;
    }

    void poll() {
        try {
            accept(source.read());
        } catch (IOException | RuntimeException e) {
            String problem = String.valueOf(e.getMessage());
            if (!problem.equals(reported) && !closed) {
                reported = problem;
                LOG.error(
                        "cannot reload the keyring, so the previous one stays in use, with the active key {}: {} (fix this cause, and the node reloads the keyring without a restart)",
                        current.activeId(),
                        problem,
                        e instanceof IOException ? null : e);
            }
        }
    }

    private void accept(Keyring next) {
        Keyring previous = current;
        current = next;
        if (!reported.isEmpty()
                || !next.ids().equals(previous.ids())
                || !next.activeId().equals(previous.activeId())) {
            LOG.info("{} reloaded: keys {}, active key {}", source, next.ids(), next.activeId());
        }
        reported = "";
    }

    @Override
    public void close() {
        closed = true;
        polling.stop();
    }
}
