package io.lattice.gateway.watch;

import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.watch.LongRevision;
import org.jspecify.annotations.Nullable;

/// Reads a revision that has too much for one response, part by part, each when the one before is sent. Belongs to the stream's
/// thread; reading runs elsewhere.
final class PartReader {
    private final WatchContext context;
    private final StreamThread thread;
    private final Listener listener;
    private @Nullable LongRevision revision;
    private boolean reading;

    /// Hears what was read, on the stream's thread.
    interface Listener {
        /// A part, or null after the last one.
        void read(LongRevision revision, LongRevision.@Nullable Part part);

        /// The store is being replaced.
        void unavailable();

        /// Reading failed.
        void failed(RuntimeException e);
    }

    PartReader(WatchContext context, StreamThread thread, Listener listener) {
        this.context = context;
        this.thread = thread;
        this.listener = listener;
    }

    /// Takes a revision, if there is one.
    void begin(@Nullable LongRevision next) {
        revision = next;
    }

    /// Whether there may be further parts. Until then nothing else should be taken for the stream.
    boolean isBusy() {
        return revision != null;
    }

    boolean isReading() {
        return reading;
    }

    /// Has the next part read, unless one is being read.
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
