package io.lattice.cli.terminal;

import com.google.common.base.Ascii;
import java.io.PrintWriter;
import java.util.concurrent.TimeUnit;

/// Shows the progress of long work on the standard error. On a terminal it redraws one line.
/// Elsewhere it prints a line every few seconds. Work that ends quickly shows nothing.
public final class ProgressBar implements Progress, AutoCloseable {

    private static final int WIDTH = 30;
    private static final int STEP_CHARS_MAX = 36;
    private static final long REDRAW_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long LINE_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final String CLEAR_LINE = "\r\033[K";

    private final PrintWriter err;
    private final boolean terminal = Confirmation.isAtTerminal();
    private long shownNanos = System.nanoTime();
    private boolean drawn;
    private String step = "";
    private long total;
    private long done;

    /// Creates a bar.
    ///
    /// @param err the command's standard error, which escapes control characters
    public ProgressBar(PrintWriter err) {
        this.err = err;
    }

    @Override
    public void begin(String next, long nextTotal) {
        step = Ascii.truncate(next, STEP_CHARS_MAX, "...");
        total = nextTotal;
        done = 0;
    }

    @Override
    public void advance(long amount) {
        done += amount;
        long now = System.nanoTime();
        if (now - shownNanos < (terminal ? REDRAW_NANOS : LINE_NANOS)) {
            return;
        }
        shownNanos = now;
        double share = Math.min(1, (double) done / Math.max(1, total));
        int filled = (int) (share * WIDTH);
        close();
        err.printf(
                "%s [%s%s] %3d %%",
                step, "#".repeat(filled), " ".repeat(WIDTH - filled), (int) (share * 100));
        if (terminal) {
            drawn = true;
        } else {
            err.println();
        }
        err.flush();
    }

    @Override
    public void warn(String text) {
        close();
        err.println("lattice: warning: " + text);
    }

    /// Removes the bar from the terminal, so that other output can follow.
    @Override
    public void close() {
        if (drawn) {
            System.err.print(CLEAR_LINE);
            System.err.flush();
            drawn = false;
        }
    }
}
