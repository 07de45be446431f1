package org.apache.ratis.util;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.NullMarked;

/// Lets a thread wait for a signal, and remembers a signal that arrives while no thread is waiting.
/// Thread-safe.
///
/// It replaces Ratis' class of the same name, which loses such a signal. A committed entry would
/// then be applied up to 100 ms late, and an appended entry would be sent to a follower half an
/// election timeout late.
@NullMarked
public class AwaitForSignal {
    private final String name;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition signalled = lock.newCondition();
    private boolean kept; // guarded by lock

    public AwaitForSignal(Object name) {
        this.name = name.toString();
    }

    /// Waits for a signal. Returns immediately if one has arrived since the previous wait ended.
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

    /// Waits for a signal like [#await()], but with a timeout. Returns true if there was a signal.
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

    /// Wakes a waiting thread. If no thread is waiting, the next wait returns immediately.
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
