package io.lattice.cli.terminal;

import io.lattice.gateway.audit.VisibleText;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/// Prints rows of text in aligned columns.
public final class Table {
    private static final int GAP = 2;

    /// Columns are not shortened below this width. The last ones are left out instead.
    private static final int SHORTENED_WIDTH_MIN = 24;

    private final List<List<String>> rows = new ArrayList<>();
    private final BitSet numeric = new BitSet();
    private int label;

    public Table(String... heads) {
        add((Object[]) heads);
    }

    /// Aligns the columns from `first` to `last` (both inclusive) to the right, and returns this table.
    public Table numbers(int first, int last) {
        numeric.set(first, last + 1);
        return this;
    }

    /// Names the column that says what a row is about, if it is not the first. It is never left out.
    public Table labelledBy(int column) {
        label = column;
        return this;
    }

    public void add(Object... cells) {
        rows.add(Arrays.stream(cells).map(cell -> VisibleText.line(String.valueOf(cell))).toList());
    }

    public void print(PrintWriter out) {
        print(out, Terminals.UNLIMITED);
    }

    /// Prints the [#lines] for a width.
    public void print(PrintWriter out, int columns) {
        lines(columns).forEach(out::println);
    }

    /// Returns the lines, none of which is wider than a terminal with that many columns.
    public List<String> lines(int columns) {
        SortedMap<Integer, Integer> widths = widths(columns);
        List<String> lines = new ArrayList<>();
        for (List<String> row : rows) {
            StringBuilder line = new StringBuilder();
            widths.forEach((column, width) -> {
                String cell = TextWidth.shortened(row.get(column), width);
                String padding = " ".repeat(width - TextWidth.of(cell));
                line.append(numeric.get(column) ? padding + cell : cell + padding).repeat(' ', GAP);
            });
            lines.add(line.toString().stripTrailing());
        }
        return lines;
    }

    /// Returns the widths of the columns that fit.
    private SortedMap<Integer, Integer> widths(int columns) {
        SortedMap<Integer, Integer> widths = new TreeMap<>();
        List<Integer> narrowest = new ArrayList<>();
        for (int column :
                IntStream.concat(IntStream.of(label), IntStream.range(0, rows.getFirst().size()))
                        .distinct()
                        .toArray()) {
            int width = Math.min(columns, widthOf(column));
            narrowest.add(Math.min(width, SHORTENED_WIDTH_MIN));
            if (excess(narrowest, columns) > 0) {
                break;
            }
            widths.put(column, width);
        }
        while (excess(widths.values(), columns) > 0) {
            widths.merge(
                    Collections.max(widths.entrySet(), Map.Entry.comparingByValue()).getKey(),
                    -1,
                    Integer::sum);
        }
        return widths;
    }

    private int widthOf(int column) {
        return rows.stream().mapToInt(row -> TextWidth.of(row.get(column))).max().orElse(0);
    }

    private static long excess(Collection<Integer> widths, int columns) {
        return widths.stream().mapToLong(width -> width + GAP).sum() - GAP - columns;
    }

    /// Prints a number with thousands separators.
    public static String count(long count) {
        return String.format(Locale.ROOT, "%,d", count);
    }

    /// Prints a measured value, with one decimal place if it is below ten.
    public static String rate(double value) {
        return String.format(Locale.ROOT, value == 0 || value >= 10 ? "%,.0f" : "%.1f", value);
    }

    /// Prints a size that somebody has set, with a binary unit if it is a round number of those.
    public static String limit(long bytes) {
        int unit = Math.min(4, Long.numberOfTrailingZeros(bytes) / 10);
        return unit == 0 || bytes % 1_000_000 == 0
                ? bytes(bytes)
                : "%d %ciB".formatted(bytes >> (10 * unit), "KMGT".charAt(unit - 1));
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
