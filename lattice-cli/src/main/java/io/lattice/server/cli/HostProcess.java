package io.lattice.server.cli;

import io.lattice.server.config.LatticeConfig.Telemetry;
import io.lattice.server.observability.LogForm;
import io.lattice.server.observability.OutputQueue;

/// The operations that a command performs on its own process: setting up the log, registering a
/// shutdown hook, signalling readiness, and halting. Tests substitute their own.
public interface HostProcess {
    /// The implementation for the real JVM process.
    HostProcess REAL =
            new HostProcess() {
                @Override
                public void onShutdown(Runnable action) {
                    Runtime.getRuntime().addShutdownHook(new Thread(action, "lattice-shutdown"));
                }

                @Override
                public void ready() {
                    ServiceManager.tellReady(System.getenv("NOTIFY_SOCKET"));
                }

                @Override
                public void halt(int status) {
                    OutputQueue.flushAll();
                    Runtime.getRuntime().halt(status);
                }
            };

    /// Sets up the log of a node.
    default void startLog(Telemetry telemetry, LogForm form) {
        Logging.configure(telemetry, form);
        // The log has taken the real streams by now, so that its lines pass only one queue.
        StandardStreams.queue();
    }

    /// Runs an action when the process is asked to end: by SIGTERM, SIGINT or `System.exit`.
    void onShutdown(Runnable action);

    /// Notifies the service manager that started the process that the node is ready.
    void ready();

    /// Flushes the log and ends the process. When called from a shutdown action, it sets the exit
    /// status, which would otherwise be 128 plus the signal number.
    void halt(int status);
}
