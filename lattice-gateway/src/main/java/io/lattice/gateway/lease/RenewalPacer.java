package io.lattice.gateway.lease;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/// Decides whether the leader pauses between two log entries of lease renewals.
///
/// A pause pays off when many clients renew on their own schedules, because their renewals then
/// share one entry. It gains nothing when clients send each renewal after the response to the
/// previous one. It only slows them down. The leader can't tell the two kinds of clients apart,
/// because each node holds renewals back while its previous batch is in flight. The pacer therefore
/// tries the pause and compares the sizes of the entries:
///
/// - While no entry has more than one renewal, there is no pause.
/// - Once renewals share entries, the pacer starts pausing. It continues as long as the entries are
///   more than twice as large as they were without the pause.
/// - After a trial that did not pay off, the next one waits for 64 entries. That number doubles with
///   each such trial, up to 2,048.
/// - After 200 pauses, five entries go without one, which updates the size to compare with.
///
/// Not thread-safe: the owner must synchronize access.
final class RenewalPacer {
    /// The time between the starts of two entries while the pacer pauses.
    static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /// The number of entries over which sizes are averaged. The first entry after a change is never
    /// among them, because its renewals arrived before the change.
    private static final int WINDOW = 4;

    private static final int GAIN_MIN = 2;
    private static final int PAUSES_MAX = 200;
    private static final int REST_MIN = 64;
    private static final int REST_MAX = 2_048;

    private final int[] recent = new int[WINDOW];
    private boolean pausing;

    /// The number of entries since the pauses began or ended.
    private long entries;

    /// The number of entries without a pause that must precede the next trial.
    private int rest = WINDOW;

    /// The mean size of the last entries without a pause.
    private double unpausedSize;

    /// The number of renewals since the pauses began, without those of the first entry.
    private long pausedRenewals;

    /// Records an entry that is being sent, and returns the minimum time until the next one.
    long nanosAfter(int renewals) {
        recent[(int) (entries++ % WINDOW)] = renewals;
        double size = (double) Arrays.stream(recent).sum() / WINDOW;
        if (pausing) {
            judgePauses(renewals, size);
        } else if (entries > rest && size > 1) {
            pausing = true;
            entries = 0;
            unpausedSize = size;
            pausedRenewals = 0;
        }
        return pausing ? PAUSE_NANOS : 0;
    }

    private void judgePauses(int renewals, double recentSize) {
        if (entries > 1) {
            pausedRenewals += renewals;
        }
        if (entries <= WINDOW) {
            return;
        }
        double pausedSize = (double) pausedRenewals / (entries - 1);
        if (pausedSize <= GAIN_MIN * unpausedSize || recentSize <= unpausedSize) {
            stopPausing(Math.clamp(2L * rest, REST_MIN, REST_MAX));
        } else if (entries == PAUSES_MAX) {
            stopPausing(WINDOW);
        }
    }

    private void stopPausing(int restEntries) {
        pausing = false;
        entries = 0;
        rest = restEntries;
    }
}
