package io.lattice.gateway.lock;

import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.util.HashSet;
import java.util.Set;

/// The lock and election calls that only wait for changes of keys. Another member can continue them,
/// because each has a [QueueTicket]. Thread-safe.
final class ParkedCalls {
    /// Guarded by this.
    private final Set<Thread> parked = new HashSet<>();

    /// A part of a call that writes nothing.
    interface Wait {
        void run() throws InterruptedException;
    }

    /// Runs a wait on the calling thread.
    ///
    /// @throws RefusalException with the fence's refusal if the call was handed over; it must then leave
    ///     its key alone
    void park(Wait wait) throws InterruptedException {
        synchronized (this) {
            parked.add(Thread.currentThread());
        }
        try {
            wait.run();
        } finally {
            leave();
        }
    }

    private synchronized void leave() {
        if (!parked.remove(Thread.currentThread())) {
            var _ = Thread.interrupted();
            throw new RefusalException(Refusal.FENCED);
        }
    }

    /// Gives all parked calls back to the router.
    synchronized void handOver() {
        parked.forEach(Thread::interrupt);
        parked.clear();
    }
}
