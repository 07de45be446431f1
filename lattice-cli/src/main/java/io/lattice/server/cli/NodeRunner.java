package io.lattice.server.cli;

import com.google.common.base.Throwables;
import io.lattice.gateway.audit.Sentences;
import io.lattice.server.backup.objects.FileFailures;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.node.JoinSettings;
import io.lattice.server.observability.EtcdLog;
import io.lattice.statemachine.storage.DamagedFile;
import io.lattice.statemachine.storage.DamagedFileException;
import io.lattice.statemachine.storage.StorageException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs one node for the lifetime of the process, and determines the exit status. SIGTERM, SIGINT
/// or the node's removal from the cluster stops it gracefully with status 0. The status is 1 if the
/// node fails to start, stops by itself for another reason, or does not stop in time.
///
/// [#run(LatticeConfig, Program)] runs on the main thread. A stop caused by a signal is driven by
/// the JVM's shutdown hook thread.
final class NodeRunner {
    private static final Logger LOG = LoggerFactory.getLogger(NodeRunner.class);

    /// A factory that starts a node from a configuration.
    interface Starter {
        /// Takes the steps that must not wait for [Program#settle].
        default void prepare(LatticeConfig config) throws IOException {}

        /// Starts a node and returns once it serves clients.
        ///
        /// @throws Exception if the node cannot start; no part of it is left running
        Node start(LatticeConfig config) throws Exception;
    }

    /// A handle to a started node, for stopping it or waiting until it stops.
    interface Node {
        /// Waits until the node has stopped, for any reason.
        ///
        /// @return whether the node stopped because it was removed from the cluster
        boolean awaitStopped() throws InterruptedException;

        /// Stops the node and returns when it has stopped.
        void stop();
    }

    /// Optional hooks with which a program adds steps before and after the node starts.
    interface Program {
        /// Returns the final configuration to start with, when the given one is only provisional.
        default LatticeConfig settle(LatticeConfig config)
                throws IOException, InterruptedException {
            return config;
        }

        /// Returns whether the node has etcd's options instead of a configuration file.
        default boolean isEtcd() {
            return false;
        }

        /// Runs once the node serves clients.
        default void serving(LatticeConfig config) {}
    }

    private enum Phase {
        /// The node is starting or running.
        ACTIVE,
        /// A signal has arrived, and the shutdown thread is stopping the node.
        STOPPING,
        /// The main thread has finished. A later shutdown is its normal exit.
        OVER
    }

    private final Starter starter;
    private final HostProcess process;
    private final AtomicReference<Phase> phase = new AtomicReference<>(Phase.ACTIVE);
    private volatile @Nullable Node node;

    NodeRunner(Starter starter, HostProcess process) {
        this.starter = starter;
        this.process = process;
    }

    HostProcess process() {
        return process;
    }

    /// Runs the node without additional hooks.
    int run(LatticeConfig config) throws InterruptedException {
        return run(config, new Program() {});
    }

    /// Starts the node and waits until it has stopped.
    ///
    /// @return the exit code; after a signal, the shutdown hook ends the process with its own
    ///     status
    int run(LatticeConfig config, Program program) throws InterruptedException {
        process.onShutdown(() -> shutdown(config.admin().shutdownTimeout()));
        try {
            starter.prepare(config);
            LatticeConfig settled = program.settle(config);
            Node started = starter.start(settled);
            node = started;
            program.serving(settled);
            process.ready();
            boolean dismissed = started.awaitStopped();
            if (phase.compareAndSet(Phase.ACTIVE, Phase.OVER)) {
                if (dismissed) {
                    return Main.DONE;
                }
                LOG.error(
                        "node {} stopped unexpectedly. The earlier log lines give the reason.",
                        config.cluster().nodeId());
            }
        } catch (InterruptedException e) {
            throw e;
        } catch (IOException e) {
            // A problem with a port, directory or file. The operator needs only the message.
            LOG.error(
                    "node {} can't start: {}",
                    config.cluster().nodeId(),
                    explain(e, config, program));
            LOG.debug("the failure in full", e);
            if (EtcdLog.startFailed(e)) {
                return Main.DONE;
            }
        } catch (Exception e) {
            LOG.error(
                    "node {} can't start: {}",
                    config.cluster().nodeId(),
                    explain(e, config, program),
                    e);
        } finally {
            phase.compareAndSet(Phase.ACTIVE, Phase.OVER);
        }
        return Main.FAILED;
    }

    /// Stops the node and ends the process. A node that does not serve yet needs no graceful stop:
    /// its data is as safe as after a crash, and it has acknowledged nothing.
    private void shutdown(Duration timeout) {
        if (!phase.compareAndSet(Phase.ACTIVE, Phase.STOPPING)) {
            return;
        }
        Node running = node;
        if (running == null) {
            LOG.info("told to stop while starting");
            process.halt(Main.DONE);
            return;
        }
        LOG.info("told to stop");
        process.halt(stop(running, timeout) ? Main.DONE : Main.FAILED);
    }

    private static String explain(Exception failure, LatticeConfig config, Program program) {
        LatticeConfig.Paths paths = config.paths();
        String description = describe(failure);
        String advice = FileFailures.advice(description, paths.dataDir(), paths.walDir());
        if (advice.isEmpty() && !hasOwnAdvice(failure)) {
            advice =
                    ". If you cannot fix the cause, `lattice recover` shows how to bring this node back. If you find no cause, such as a failing disk, report a bug with this log.";
        }
        advice += JoinSettings.warning(config, program.isEtcd());
        return advice.isEmpty() ? description : Sentences.clause(description) + advice;
    }

    /// The failures that a start expects say what to do. Those from inside the store do not, except
    /// for a damaged file.
    private static boolean hasOwnAdvice(Exception failure) {
        List<Throwable> chain = Throwables.getCausalChain(failure);
        return chain.stream().anyMatch(DamagedFileException.class::isInstance)
                || (failure instanceof IOException
                        && chain.stream().noneMatch(StorageException.class::isInstance));
    }

    /// Returns the messages of a failure and its causes, without repetitions.
    private static String describe(Throwable failure) {
        String text = describeAlone(failure);
        for (Throwable cause = failure.getCause(); cause != null; cause = cause.getCause()) {
            String message = cause.getMessage();
            if (message == null || !text.contains(Sentences.clause(message))) {
                text = Sentences.clause(text) + "; caused by " + describeAlone(cause);
            }
        }
        return Sentences.withOneInternalError(text);
    }

    /// Describes one exception. Includes its class name unless it is a plain `IOException`, because
    /// most messages are unclear without it.
    private static String describeAlone(Throwable failure) {
        String message = failure.getMessage();
        return (failure.getClass() == IOException.class
                                || failure instanceof DamagedFile.RefusedException)
                        && message != null
                ? message
                : failure.toString();
    }

    private static boolean stop(Node running, Duration timeout) {
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        Thread stopper =
                Thread.ofPlatform()
                        .name("lattice-stop")
                        .daemon()
                        .uncaughtExceptionHandler((_, e) -> failure.set(e))
                        .start(running::stop);
        try {
            if (!stopper.join(timeout)) {
                LOG.error(
                        "the node did not shut down within {} ms (admin.shutdown_timeout_ms), ending the process. The node recovers at its next start, as after a crash. If it repeats, check its disk, or raise that setting.",
                        timeout.toMillis());
                return false;
            }
        } catch (InterruptedException e) {
            LOG.error(
                    "interrupted while waiting for the node to shut down. No action is needed unless the node fails to start again.",
                    e);
            return false;
        }
        if (failure.get() != null) {
            LOG.error(
                    "the node failed to shut down cleanly. It recovers at its next start, as after a crash. If it repeats, report a bug with this log.",
                    failure.get());
            return false;
        }
        return true;
    }
}
