package org.apache.ratis.util;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.NullMarked;

/// Takes the place of Ratis' own class, which forgets a signal that comes while nobody waits yet. A committed entry would then be applied up to
/// 100 ms later, and a new one be sent to a follower half an election timeout later.
///
/// Thread-safe.
@NullMarked
public class AwaitForSignal {
    private final String name;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition signalled = lock.newCondition();
    private boolean kept; // guarded by lock

    public AwaitForSignal(Object name) {
        this.name = name.toString();
    }

    /// Waits for a signal since the last wait ended.
    public void await() throws InterruptedException {
        lock.lockInterruptibly();
        try {
            while (!kept) {
                signalled.await();
            }
            kept = false;
        } finally {
            lock.unlock();
        }
    }

    /// The same for a limited time; true if there was a signal.
    public boolean await(long time, TimeUnit unit) throws InterruptedException {
        lock.lockInterruptibly();
        try {
            long nanos = unit.toNanos(time);
            while (!kept && nanos > 0) {
                nanos = signalled.awaitNanos(nanos);
            }
            boolean woken = kept;
            kept = false;
            return woken;
        } finally {
            lock.unlock();
        }
    }

    /// Wakes who waits, or else who waits next.
    public void signal() {
        lock.lock();
        try {
            kept = true;
            signalled.signalAll();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public String toString() {
        return name;
    }
}
