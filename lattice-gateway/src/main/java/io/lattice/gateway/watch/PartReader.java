package io.lattice.gateway.watch;

import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.watch.LongRevision;
import org.jspecify.annotations.Nullable;

/// Reads, for a watch stream, a revision whose events are too large for one response. A deletion of
/// many keys is an example. It reads the revision from the store in parts, each after the previous
/// part has been sent. Used only on the stream's event loop; the reads themselves run on the
/// history executor.
final class PartReader {
    private final WatchContext context;
    private final StreamThread thread;
    private final Listener listener;
    private @Nullable LongRevision revision;
    private boolean reading;

    /// Receives the results of the reads, on the stream's event loop.
    interface Listener {
        /// Receives the next part, or null after the last part.
        void read(LongRevision revision, LongRevision.@Nullable Part part);

        /// Reports that the read failed because the store is being replaced.
        void unavailable();

        /// Reports that the read failed unexpectedly.
        void failed(RuntimeException e);
    }

    PartReader(WatchContext context, StreamThread thread, Listener listener) {
        this.context = context;
        this.thread = thread;
        this.listener = listener;
    }

    /// Sets the revision to read in parts, or null if there is none.
    void begin(@Nullable LongRevision next) {
        revision = next;
    }

    /// Returns whether more parts may follow. While they may, the stream should fetch no other
    /// events.
    boolean isBusy() {
        return revision != null;
    }

    boolean isReading() {
        return reading;
    }

    /// Starts reading the next part, unless a read is already in flight.
    void readNext() {
        LongRevision current = revision;
        if (current == null || reading) {
            return;
        }
        reading = true;
        context.history()
                .execute(() -> {
                    try (ReadView view = context.views().get()) {
                        LongRevision.Part part = current.next(view);
                        finish(() -> {
                            revision = part == null ? null : current;
                            listener.read(current, part);
                        });
                    } catch (StoreUnavailableException e) {
                        finish(() -> listener.unavailable());
                    } catch (RuntimeException e) {
                        finish(() -> listener.failed(e));
                    }
                });
    }

    private void finish(Runnable step) {
        thread.later(() -> {
            reading = false;
            step.run();
        });
    }
}
