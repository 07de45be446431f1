package io.lattice.cli.terminal;

import org.jline.utils.WCWidth;

/// Measures and shortens text by the columns that it takes in a terminal. The text has no control
/// characters.
public final class TextWidth {
    private TextWidth() {}

    public static int of(String text) {
        return text.codePoints().map(TextWidth::of).sum();
    }

    private static int of(int codePoint) {
        return Math.max(0, WCWidth.wcwidth(codePoint));
    }

    /// Returns the text, or its beginning with an ellipsis if it is too wide.
    public static String shortened(String text, int columns) {
        if (of(text) <= columns) {
            return text;
        }
        int end = 0;
        for (int left = columns - 1 - of(text.codePointAt(0));
                left >= 0;
                left -= of(text.codePointAt(end))) {
            end = text.offsetByCodePoints(end, 1);
        }
        return text.substring(0, end) + "…";
    }
}
