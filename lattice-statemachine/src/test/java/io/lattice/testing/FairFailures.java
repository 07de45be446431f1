package io.lattice.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/// Decides which failures count although `scripts/test` has repeated the test and it has passed. A
/// host that takes the processors away for seconds makes leaders fall and requests time out. Only
/// such a [timeout][Timeouts] is pardoned, and a wrong result never is.
///
/// Shared hosts always take a little. So what counts is a second and more than a tenth of the test's time.
public final class FairFailures implements TestExecutionListener {
    /// Of all processors together.
    private static final long STOLEN_MS_MIN = 1_000;

    private static final int STOLEN_PART_MIN = 10;

    private static final Path PROCESSORS = Path.of("/proc/stat");
    private static final int STOLEN = 8;
    private static final int MS_PER_TICK = 10;

    private static final int REASON_LINES = 60;
    private static final int REASON_WIDTH = 4_000;

    /// The folder for the files `failures` and `pardons`; nothing is noted if it is empty.
    private final String notes = System.getProperty("lattice.notes", "");

    private final Map<String, Moment> began = new ConcurrentHashMap<>();

    /// @param takenMs what the host had taken away by then
    private record Moment(long nanos, long takenMs) {
        static Moment now() {
            return new Moment(System.nanoTime(), stolenMs());
        }

        boolean wasMuchStolenUntil(Moment end) {
            long taken = end.takenMs - takenMs;
            long passed = TimeUnit.NANOSECONDS.toMillis(end.nanos - nanos);
            return taken >= STOLEN_MS_MIN && taken * STOLEN_PART_MIN >= passed;
        }
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        began.put(test.getUniqueId(), Moment.now());
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        Moment begin = began.remove(test.getUniqueId());
        if (result.getStatus() != TestExecutionResult.Status.FAILED || notes.isEmpty()) {
            return;
        }
        boolean pardoned =
                result.getThrowable().filter(Timeouts::isTimeout).isPresent()
                        && begin.wasMuchStolenUntil(Moment.now());
        note(
                pardoned ? "pardons" : "failures",
                name(test) + System.lineSeparator() + reason(result));
    }

    /// Returns the test's name as Maven's option `-Dtest` takes it, and then its display name.
    private static String name(TestIdentifier test) {
        String selector =
                switch (test.getSource().orElse(null)) {
                    case MethodSource method ->
                            method.getClassName() + "#" + method.getMethodName();
                    case ClassSource type -> type.getClassName();
                    case null, default -> test.getUniqueId();
                };
        return selector + " " + test.getDisplayName().lines().findFirst().orElse("");
    }

    /// Its beginning: the end of a run's output is what CI shows.
    private static String reason(TestExecutionResult result) {
        return result.getThrowable().map(Throwable::toString).stream()
                .flatMap(String::lines)
                .limit(REASON_LINES)
                .map(line -> "    " + line.substring(0, Math.min(REASON_WIDTH, line.length())))
                .collect(Collectors.joining(System.lineSeparator(), "", System.lineSeparator()));
    }

    private void note(String file, String failure) {
        try {
            Files.writeString(
                    Path.of(notes, file),
                    failure,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// 0 where nobody tells.
    private static long stolenMs() {
        if (!Files.isReadable(PROCESSORS)) {
            return 0;
        }
        try {
            String all = Files.readAllLines(PROCESSORS).getFirst();
            return Long.parseLong(all.split(" +")[STOLEN]) * MS_PER_TICK;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
