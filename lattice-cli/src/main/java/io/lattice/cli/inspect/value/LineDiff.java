package io.lattice.cli.inspect.value;

import com.github.difflib.DiffUtils;
import com.github.difflib.UnifiedDiffUtils;
import com.github.difflib.algorithm.DiffAlgorithmListener;
import com.google.common.base.Splitter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CancellationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Compares two texts line by line.
final class LineDiff {
    private static final Logger LOG = LoggerFactory.getLogger(LineDiff.class);

    private static final int CONTEXT_LINES = 2;

    /// The memory of a comparison grows with the square of the lines that differ.
    private static final int EDITS_MAX = 2_000;

    /// Its time grows at worst with their number times that of all lines.
    private static final int COMPARISONS_MAX = 200_000_000;

    /// How many lines of each text are shown if the comparison is given up.
    private static final int SAMPLE_LINES = 8;

    /// The lines that name the two files of a unified diff.
    private static final int HEAD_LINES = 2;

    private LineDiff() {}

    /// Returns the lines of a unified diff without its head. The texts must differ.
    static List<String> of(String before, String after) {
        List<String> old = Splitter.on('\n').splitToList(before);
        List<String> now = Splitter.on('\n').splitToList(after);
        try {
            List<String> diff =
                    UnifiedDiffUtils.generateUnifiedDiff(
                            "", "", old, DiffUtils.diff(old, now, new EditLimit()), CONTEXT_LINES);
            return diff.subList(HEAD_LINES, diff.size());
        } catch (CancellationException e) {
            LOG.trace("a comparison was given up", e);
            return firstDifference(old, now);
        }
    }

    private static List<String> firstDifference(List<String> old, List<String> now) {
        int first = Arrays.mismatch(old.toArray(), now.toArray());
        List<String> lines = new ArrayList<>();
        lines.add(
                "@@ too much has changed to show it all; the first difference is in line %d @@"
                        .formatted(first + 1));
        old.stream().skip(first).limit(SAMPLE_LINES).forEach(line -> lines.add("-" + line));
        now.stream().skip(first).limit(SAMPLE_LINES).forEach(line -> lines.add("+" + line));
        return lines;
    }

    /// Cancels a comparison at its bounds.
    private static final class EditLimit implements DiffAlgorithmListener {
        @Override
        public void diffStart() {}

        @Override
        public void diffStep(int edits, int lines) {
            if (edits > Math.min(EDITS_MAX, COMPARISONS_MAX / lines)) {
                throw new CancellationException(edits + " lines differ");
            }
        }

        @Override
        public void diffEnd() {}
    }
}
