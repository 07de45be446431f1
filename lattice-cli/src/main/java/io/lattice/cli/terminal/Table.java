package io.lattice.cli.terminal;

import io.lattice.gateway.audit.VisibleText;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Locale;

/// Prints rows of text in aligned columns.
public final class Table {
    private static final int GAP = 2;

    /// Columns are not shortened below this width. The last ones are left out instead.
    private static final int SHORTENED_WIDTH_MIN = 24;

    private final List<List<String>> rows = new ArrayList<>();
    private final BitSet numeric = new BitSet();

    public Table(String... heads) {
        add((Object[]) heads);
    }

    /// Aligns the columns from `first` to `last` (both inclusive) to the right, and returns this table.
    public Table numbers(int first, int last) {
        numeric.set(first, last + 1);
        return this;
    }

    public void add(Object... cells) {
        rows.add(Arrays.stream(cells).map(cell -> VisibleText.line(String.valueOf(cell))).toList());
    }

    public void print(PrintWriter out) {
        lines(Terminals.UNLIMITED).forEach(out::println);
    }

    /// Returns the lines, none of which is wider than a terminal with that many columns.
    public List<String> lines(int columns) {
        List<Integer> widths = widths(columns);
        List<String> lines = new ArrayList<>();
        for (List<String> row : rows) {
            StringBuilder line = new StringBuilder();
            for (int column = 0; column < widths.size(); column++) {
                String cell = TextWidth.shortened(row.get(column), widths.get(column));
                String padding = " ".repeat(widths.get(column) - TextWidth.of(cell));
                line.append(numeric.get(column) ? padding + cell : cell + padding).repeat(' ', GAP);
            }
            lines.add(line.toString().stripTrailing());
        }
        return lines;
    }

    private List<Integer> widths(int columns) {
        List<Integer> widths = new ArrayList<>();
        List<Integer> narrowest = new ArrayList<>();
        for (int column = 0; column < rows.getFirst().size(); column++) {
            int width = Math.min(columns, widthOf(column));
            narrowest.add(Math.min(width, SHORTENED_WIDTH_MIN));
            if (excess(narrowest, columns) > 0) {
                break;
            }
            widths.add(width);
        }
        while (excess(widths, columns) > 0) {
            int widest = Collections.max(widths);
            widths.set(widths.indexOf(widest), widest - 1);
        }
        return widths;
    }

    private int widthOf(int column) {
        return rows.stream().mapToInt(row -> TextWidth.of(row.get(column))).max().orElse(0);
    }

    private static long excess(List<Integer> widths, int columns) {
        return widths.stream().mapToLong(width -> width + GAP).sum() - GAP - columns;
    }

    /// Prints a number with thousands separators.
    public static String count(long count) {
        return String.format(Locale.ROOT, "%,d", count);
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
