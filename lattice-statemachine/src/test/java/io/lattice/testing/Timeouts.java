package io.lattice.testing;

import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Tells a test that got no answer from a test that got a wrong one.
final class Timeouts {
    /// How gRPC's exceptions begin, and how etcdctl reports the same.
    private static final Pattern NO_ANSWER =
            Pattern.compile("^(UNAVAILABLE|DEADLINE_EXCEEDED)\\b|Error: context deadline exceeded");

    /// How the failover driver, the robustness harness and the comparison with etcd report a finding.
    private static final Pattern FINDING = Pattern.compile("VIOLATION |BROKEN |differs: ");

    private static final int CAUSES_MAX = 100;

    private Timeouts() {}

    /// Returns whether a failure is only a timeout or an unavailable node. A failed assertion never
    /// is, even if it was polled until a time limit.
    static boolean isTimeout(Throwable failure) {
        List<Throwable> chain =
                Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                        .limit(CAUSES_MAX)
                        .toList();
        return chain.stream().anyMatch(Timeouts::lacksAnswer)
                && chain.stream().noneMatch(Timeouts::isWrongResult);
    }

    private static boolean lacksAnswer(Throwable failure) {
        return failure.getClass().getName().endsWith("TimeoutException")
                || says(failure, NO_ANSWER);
    }

    private static boolean isWrongResult(Throwable failure) {
        return failure instanceof AssertionError
                || says(failure, FINDING)
                || Stream.of(failure.getSuppressed()).anyMatch(Timeouts::isWrongResult);
    }

    private static boolean says(Throwable failure, Pattern words) {
        return words.matcher(String.valueOf(failure.getMessage())).find();
    }
}
