package io.lattice.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.stream.Collectors;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/// Notes each failed test with its reason, for the summary of `scripts/test`.
public final class FailedTests implements TestExecutionListener {
    private static final int REASON_LINES = 60;
    private static final int REASON_WIDTH = 4_000;

    /// The folder for the file `failures`; nothing is noted if it is empty.
    private final String notes = System.getProperty("lattice.notes", "");

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (result.getStatus() != TestExecutionResult.Status.FAILED || notes.isEmpty()) {
            return;
        }
        try {
            Files.writeString(
                    Path.of(notes, "failures"),
                    name(test) + System.lineSeparator() + reason(result),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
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
}
