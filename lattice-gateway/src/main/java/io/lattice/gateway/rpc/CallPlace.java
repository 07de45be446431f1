package io.lattice.gateway.rpc;

import io.grpc.Context;
import java.lang.ref.Cleaner;
import org.jspecify.annotations.Nullable;

/// What a call counts against the node's limits: one of its tenant's calls or streams, and the memory
/// of its request. A cancelled call stays on the heap while a queue refers to it, so the place is
/// freed only when the transport has finished with the call and every holder has released it.
///
/// Code that leaves a call in a queue calls [#hold] before, and [#release] when the queue calls back.
/// [ServiceHold] does that for the services of single requests. If a holder drops a call without
/// releasing it, the garbage collector frees the place, so none is lost for good.
///
/// Thread-safe.
public final class CallPlace {
    private static final Cleaner UNREACHABLE = Cleaner.create();

    /// Stands for the place of a call that is not limited. It is always free.
    private static final CallPlace NONE = new CallPlace(new Amounts(null));

    private static final Context.Key<CallPlace> KEY = Context.keyWithDefault("lattice-place", NONE);

    private final Amounts amounts;

    // Guarded by this.
    private int holders;
    private Cleaner.@Nullable Cleanable abandoned;

    /// Releases what the call counts, at most once. It must not refer to the place.
    private static final class Amounts implements Runnable {
        private @Nullable Runnable release;

        Amounts(@Nullable Runnable release) {
            this.release = release;
        }

        /// Returns false if the amounts have been released already.
        synchronized boolean add(Runnable further) {
            Runnable earlier = release;
            if (earlier != null) {
                release =
                        () -> {
                            further.run();
                            earlier.run();
                        };
            }
            return earlier != null;
        }

        @Override
        public synchronized void run() {
            if (release != null) {
                release.run();
                release = null;
            }
        }
    }

    private CallPlace(Amounts amounts) {
        this.amounts = amounts;
    }

    /// Creates the place of a call that starts.
    ///
    /// @param release runs once when the place is freed, on any thread
    CallPlace(Runnable release) {
        this(new Amounts(release));
    }

    /// Returns the place of the call that this thread is handling.
    public static CallPlace current() {
        return KEY.get();
    }

    Context in(Context context) {
        return context.withValue(KEY, this);
    }

    /// Keeps the place until [#release] is called.
    public synchronized void hold() {
        holders++;
    }

    /// Ends one [#hold].
    public synchronized void release() {
        if (--holders == 0 && abandoned != null) {
            abandoned.clean();
        }
    }

    /// Notes that the transport has finished with the call.
    synchronized void end() {
        if (holders == 0) {
            amounts.run();
        } else {
            abandoned = UNREACHABLE.register(this, amounts);
        }
    }

    /// Runs a quick task when the place is freed, or at once if it is free.
    void whenFree(Runnable task) {
        if (!amounts.add(task)) {
            task.run();
        }
    }
}
