package io.lattice.it.disks;

import io.lattice.it.cluster.DiskFaults.Access;
import io.lattice.it.cluster.DiskFaults.Mode;
import io.lattice.it.cluster.DiskFaults.Operation;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// One way in which one operation on one kind of file fails.
///
/// @param kind a path in the node's directory, with `#` for each number or id
record Combination(Operation operation, String kind, Mode mode) {
    /// A whole word that is a number, a time, or a part of an id such as a UUID.
    private static final Pattern NUMBER =
            Pattern.compile("(?<![\\p{Alnum}])(\\d+|\\p{XDigit}{4,}|\\d+T\\d+Z)(?![\\p{Alnum}])");

    /// Returns all ways in which the operations of a recording can fail, in a stable order.
    static List<Combination> of(List<Access> recording, Path directory) {
        return recording.stream()
                .flatMap(access -> of(access.operation(), kind(access.file(), directory)))
                .distinct()
                .sorted(Comparator.comparing(Combination::toString))
                .toList();
    }

    private static Stream<Combination> of(Operation operation, String kind) {
        Stream<Mode> modes =
                operation == Operation.WRITE
                        ? Stream.of(Mode.FAIL_ONCE, Mode.FILL, Mode.SHORT)
                        : Stream.of(Mode.FAIL_ONCE, Mode.FILL);
        return modes.map(mode -> new Combination(operation, kind, mode));
    }

    private static String kind(Path file, Path directory) {
        String path = directory.relativize(file.normalize()).toString();
        return NUMBER.matcher(path).replaceAll("#");
    }

    /// Returns the fault library's pattern for the files of this kind.
    String pattern(Path directory) {
        return "=" + directory.resolve(kind);
    }

    /// Returns the system's text for the error, or null if the operation reports none.
    String error() {
        return switch (mode) {
            case FAIL, FAIL_ONCE -> "Input/output error";
            case FILL -> "No space left on device";
            case SHORT, RECORD, HANG -> null;
        };
    }

    @Override
    public String toString() {
        String failure =
                switch (mode) {
                    case FAIL, FAIL_ONCE -> "EIO";
                    case FILL -> "ENOSPC";
                    case SHORT, RECORD, HANG -> "short";
                };
        String files = kind.isEmpty() ? "." : kind.replace("#-#-#-#-#", "ID");
        return "%s %s %s".formatted(operation, files, failure);
    }
}
