package io.lattice.cli.inspect.commands;

import com.google.common.base.Strings;
import io.lattice.cli.terminal.TextWidth;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/// Shortens the long lines of a diff at their start. If a removed line and its replacement were
/// only cut at the terminal's edge, they could look the same.
final class DiffExcerpts {
    private DiffExcerpts() {}

    /// Returns the diff with the first difference of each pair of lines within `columns`.
    static List<String> of(List<String> diff, int columns) {
        List<String> lines = new ArrayList<>(diff);
        Deque<Integer> removed = new ArrayDeque<>();
        for (int at = 0; at < lines.size(); at++) {
            if (lines.get(at).startsWith("-")) {
                removed.add(at);
            } else if (lines.get(at).startsWith("+") && !removed.isEmpty()) {
                shorten(lines, removed.remove(), at, columns);
            } else {
                removed.clear();
            }
        }
        return lines;
    }

    private static void shorten(List<String> lines, int removed, int added, int columns) {
        String old = lines.get(removed).substring(1);
        String now = lines.get(added).substring(1);
        String common = Strings.commonPrefix(old, now);
        int skipped = common.codePointCount(0, common.length()) - columns / 4;
        if (skipped > 0
                && TextWidth.of(common) > columns / 2
                && Math.max(TextWidth.of(old), TextWidth.of(now)) >= columns) {
            int start = common.offsetByCodePoints(0, skipped);
            lines.set(removed, "-…" + old.substring(start));
            lines.set(added, "+…" + now.substring(start));
        }
    }
}
