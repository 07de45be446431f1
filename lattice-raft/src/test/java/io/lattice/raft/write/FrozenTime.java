package io.lattice.raft.write;

import java.util.ArrayList;
import java.util.List;

/// Stands still unless told.
public final class FrozenTime implements Pauses {
    private final List<Runnable> pauses = new ArrayList<>();
    private long now = System.nanoTime();

    @Override
    public long nanos() {
        return now;
    }

    @Override
    public void later(long nanos, Runnable callback) {
        long due = now + nanos;
        pauses.add(() -> {
            now = Math.max(now, due);
            callback.run();
        });
    }

    public void pass(long nanos) {
        now += nanos;
    }

    /// How many wait to be called back.
    public int pauses() {
        return pauses.size();
    }

    /// Lets the first pause end.
    public void endPause() {
        pauses.removeFirst().run();
    }
}
