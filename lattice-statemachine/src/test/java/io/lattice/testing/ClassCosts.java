package io.lattice.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/// Notes what each test class has cost, for the summary of `scripts/test`. The classes share the processors, so
/// their processor time says more than their duration. It includes the processes that a class has started.
public final class ClassCosts implements TestExecutionListener {
    private static final Path STATISTICS = Path.of("/proc/self/stat");

    /// The user and system times of this process and its ended children begin at this field.
    private static final int FIRST_TIME = 13;

    private static final int TICKS_PER_SECOND = 100;

    private final String notes = System.getProperty("lattice.notes", "");
    private final Map<TestIdentifier, Moment> began = new ConcurrentHashMap<>();

    private record Moment(long nanos, long ticks) {}

    @Override
    public void executionStarted(TestIdentifier test) {
        if (!notes.isEmpty() && test.getSource().orElse(null) instanceof ClassSource) {
            began.put(test, now());
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        Moment begin = began.remove(test);
        if (begin == null) {
            return;
        }
        Moment end = now();
        String line =
                "%6d s in %4d s  %s%n"
                        .formatted(
                                (end.ticks - begin.ticks) / TICKS_PER_SECOND,
                                TimeUnit.NANOSECONDS.toSeconds(end.nanos - begin.nanos),
                                test.getLegacyReportingName());
        try {
            Files.writeString(
                    Path.of(notes, "classes"),
                    line,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Moment now() {
        try {
            String fields = Files.isReadable(STATISTICS) ? Files.readString(STATISTICS) : "";
            return new Moment(
                    System.nanoTime(),
                    Stream.of(fields.split(" "))
                            .skip(FIRST_TIME)
                            .limit(4)
                            .mapToLong(Long::parseLong)
                            .sum());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
