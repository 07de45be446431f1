package io.lattice.server.terminal;

import com.google.common.base.Strings;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/// Prints rows of text in aligned columns.
public final class Table {

    private final List<List<String>> rows = new ArrayList<>();

    public Table(String... heads) {
        add((Object[]) heads);
    }

    public void add(Object... cells) {
        rows.add(Arrays.stream(cells).map(String::valueOf).toList());
    }

    public void print(PrintWriter out) {
        int[] widths = new int[rows.getFirst().size()];
        Arrays.setAll(
                widths,
                column -> rows.stream().mapToInt(row -> row.get(column).length()).max().orElse(0));
        for (List<String> row : rows) {
            StringBuilder line = new StringBuilder();
            for (int column = 0; column < widths.length; column++) {
                line.append(Strings.padEnd(row.get(column), widths[column] + 2, ' '));
            }
            out.println(line.toString().stripTrailing());
        }
    }

    /// Prints a size with a decimal unit.
    public static String bytes(long bytes) {
        List<String> units = List.of("B", "KB", "MB", "GB", "TB");
        int unit = (int) Math.min(units.size() - 1, Math.log10(Math.max(1, (double) bytes)) / 3);
        return unit == 0
                ? bytes + " B"
                : String.format(
                        Locale.ROOT,
                        "%.1f %s",
                        (double) bytes / Math.pow(1000, unit),
                        units.get(unit));
    }
}
