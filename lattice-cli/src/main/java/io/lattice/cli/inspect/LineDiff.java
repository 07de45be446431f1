package io.lattice.cli.inspect;

import com.github.difflib.DiffUtils;
import com.github.difflib.UnifiedDiffUtils;
import com.google.common.base.Splitter;
import java.util.List;

/// Compares two texts line by line.
final class LineDiff {
    private static final int CONTEXT_LINES = 2;

    /// The time of a comparison grows with the square of the lines that differ.
    private static final int COMPARED_LINES_MAX = 2_000;

    /// The lines that name the two files of a unified diff.
    private static final int HEAD_LINES = 2;

    private LineDiff() {}

    /// Returns the lines of a unified diff without its head. Equal texts give one line that says so.
    static List<String> of(String before, String after) {
        if (before.equals(after)) {
            return List.of("@@ the text is the same @@");
        }
        List<String> old = Splitter.on('\n').splitToList(before);
        List<String> now = Splitter.on('\n').splitToList(after);
        if (differingLines(old, now) > COMPARED_LINES_MAX) {
            return List.of(
                    "@@ too much has changed to compare: %d lines became %d @@"
                            .formatted(old.size(), now.size()));
        }
        List<String> diff =
                UnifiedDiffUtils.generateUnifiedDiff(
                        "", "", old, DiffUtils.diff(old, now), CONTEXT_LINES);
        return diff.subList(HEAD_LINES, diff.size());
    }

    /// Returns the most lines that either text has between their common beginning and their common end.
    private static int differingLines(List<String> old, List<String> now) {
        int shorter = Math.min(old.size(), now.size());
        int common = 0;
        while (common < shorter && old.get(common).equals(now.get(common))) {
            common++;
        }
        for (int back = 1;
                common < shorter && old.get(old.size() - back).equals(now.get(now.size() - back));
                back++) {
            common++;
        }
        return Math.max(old.size(), now.size()) - common;
    }
}
