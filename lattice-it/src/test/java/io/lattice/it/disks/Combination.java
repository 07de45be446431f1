package io.lattice.it.disks;

import io.lattice.it.cluster.DiskFaults.Access;
import io.lattice.it.cluster.DiskFaults.Operation;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/// One way in which one operation on one kind of file fails.
///
/// @param kind a path in the node's directory, with `#` for each number or id
/// @param occurrence which of these operations fails, counted from 1
record Combination(Operation operation, String kind, Failure failure, int occurrence) {
    /// A whole word that is a number, a time, or a part of an id such as a UUID.
    private static final Pattern NUMBER =
            Pattern.compile("(?<![\\p{Alnum}])(\\d+|\\p{XDigit}{4,}|\\d+T\\d+Z)(?![\\p{Alnum}])");

    private static final Set<Operation> LOOK_UPS =
            Set.of(Operation.OPEN, Operation.STAT, Operation.LIST, Operation.MMAP);

    /// Returns all ways in which the operations of a recording can fail, each with its last
    /// occurrence, in a stable order.
    static List<Combination> of(List<Access> recording, Path directory) {
        Map<Combination, Integer> counts = new HashMap<>();
        for (Access access : recording) {
            String kind = kind(access.file(), directory);
            for (Failure failure : Failure.of(access.operation())) {
                counts.merge(
                        new Combination(access.operation(), kind, failure, 1), 1, Integer::sum);
            }
        }
        return counts.entrySet().stream()
                .map(count -> count.getKey().at(count.getValue()))
                .sorted(Comparator.comparing(Combination::name))
                .toList();
    }

    private static String kind(Path file, Path directory) {
        String path = directory.relativize(file.normalize()).toString();
        return NUMBER.matcher(path).replaceAll("#");
    }

    Combination at(int other) {
        return new Combination(operation, kind, failure, other);
    }

    /// Returns whether this is a look-up, a bad sector, a hang, a kill or a later occurrence.
    boolean isExtended() {
        return LOOK_UPS.contains(operation)
                || failure == Failure.BAD_SECTOR
                || failure == Failure.HANG
                || failure == Failure.KILL
                || occurrence > 1;
    }

    /// Returns the fault library's pattern for the files of this kind.
    String pattern(Path directory) {
        return "=" + directory.resolve(kind);
    }

    /// Returns the name that all occurrences share.
    String name() {
        String files = kind.isEmpty() ? "." : kind.replace("#-#-#-#-#", "ID");
        return "%s %s %s".formatted(operation, files, failure);
    }

    @Override
    public String toString() {
        return occurrence == 1 ? name() : name() + " at " + occurrence;
    }
}
