package io.lattice.statemachine.mvcc;

import io.lattice.proto.store.ClockSetback;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The times that [TimeMarks] cannot map to revisions. Marks never go backwards, so a leader whose
/// clock is behind the newest mark writes none. Once its clock has caught up, that period would look
/// like one without changes.
///
/// Nobody can tell which of the two clocks was wrong. A setback therefore covers only the times that
/// the slower clock has shown, and grows while it lasts.
public final class ClockSetbacks {
    /// With more setbacks than this, the two oldest are merged.
    public static final int COUNT_MAX = 32;

    /// How far a setback is recorded in advance. It is extended when half of that is left.
    static final long ADVANCE_SECONDS = 600;

    private ClockSetbacks() {}

    /// Returns the setback that covers a second, or null if there is none.
    public static @Nullable ClockSetback covering(List<ClockSetback> setbacks, long second) {
        return setbacks.stream()
                .filter(found ->
                        found.getFirstSecond() <= second && second <= found.getLastSecond())
                .findFirst()
                .orElse(null);
    }

    /// Returns whether a leader has to record or extend a setback.
    ///
    /// @param markedSecond the second of the newest time mark
    public static boolean isDue(List<ClockSetback> setbacks, long markedSecond, long nowSecond) {
        if (!TimeMarks.isFuture(markedSecond, nowSecond)) {
            return false;
        }
        long needed = Math.min(markedSecond, nowSecond + ADVANCE_SECONDS / 2);
        return setbacks.stream()
                .noneMatch(found ->
                        found.getFirstSecond() <= nowSecond && needed <= found.getLastSecond());
    }

    /// Returns the setbacks with one that covers the present.
    ///
    /// @param firstSecond the first second that is in doubt, if the setback is a new one
    public static List<ClockSetback> extended(
            List<ClockSetback> setbacks, long markedSecond, long firstSecond, long nowSecond) {
        List<ClockSetback> extended = new ArrayList<>(setbacks);
        ClockSetback present =
                ClockSetback.newBuilder()
                        .setFirstSecond(firstSecond)
                        .setLastSecond(Math.min(markedSecond, nowSecond + ADVANCE_SECONDS))
                        .setMarkedSecond(markedSecond)
                        .build();
        boolean lasts = !extended.isEmpty() && extended.getLast().getMarkedSecond() == markedSecond;
        extended.add(lasts ? merged(extended.removeLast(), present) : present);
        return bounded(extended);
    }

    /// Returns the setbacks of an imported history, followed by those that were recorded since.
    public static List<ClockSetback> joined(List<ClockSetback> imported, List<ClockSetback> own) {
        return bounded(Stream.concat(imported.stream(), own.stream()).distinct().toList());
    }

    /// Returns at most [#COUNT_MAX] setbacks that cover the given ones.
    public static List<ClockSetback> bounded(List<ClockSetback> setbacks) {
        List<ClockSetback> kept = new ArrayList<>(setbacks);
        while (kept.size() > COUNT_MAX) {
            ClockSetback oldest = kept.removeFirst();
            kept.set(0, merged(oldest, kept.getFirst()));
        }
        return kept;
    }

    /// Returns a setback that covers two others.
    public static ClockSetback merged(ClockSetback earlier, ClockSetback later) {
        return later.toBuilder()
                .setFirstSecond(Math.min(earlier.getFirstSecond(), later.getFirstSecond()))
                .setLastSecond(Math.max(earlier.getLastSecond(), later.getLastSecond()))
                .build();
    }
}
