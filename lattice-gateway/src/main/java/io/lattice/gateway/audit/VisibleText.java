package io.lattice.gateway.audit;

import java.io.FilterWriter;
import java.io.IOException;
import java.io.Writer;
import java.util.HexFormat;

/// Escapes the characters with which text could act on a terminal or pose as other text: control
/// characters, line separators, and invisible formatting such as bidirectional overrides.
///
/// The escapes are JSON's, so escaping a line of JSON does not change what it says.
public final class VisibleText {
    private VisibleText() {}

    /// Returns the text as one line.
    public static String line(String text) {
        return escape(text, false);
    }

    /// Returns the text with its line feeds and tabs kept.
    public static String lines(String text) {
        return escape(text, true);
    }

    /// Returns a writer that escapes as [#lines] does.
    public static Writer writer(Writer target) {
        return new FilterWriter(target) {
            @Override
            public void write(int c) throws IOException {
                out.write(lines(Character.toString((char) c)));
            }

            @Override
            public void write(char[] text, int offset, int length) throws IOException {
                out.write(lines(new String(text, offset, length)));
            }

            @Override
            public void write(String text, int offset, int length) throws IOException {
                out.write(lines(text.substring(offset, offset + length)));
            }
        };
    }

    /// Returns whether a code point is written as an escape.
    public static boolean isHidden(int c) {
        if (c >= ' ' && c <= '~') {
            return false;
        }
        int type = Character.getType(c);
        return type == Character.CONTROL
                || type == Character.FORMAT
                || type == Character.LINE_SEPARATOR
                || type == Character.PARAGRAPH_SEPARATOR;
    }

    private static String escape(String text, boolean keepsLayout) {
        StringBuilder visible = null;
        for (int at = 0, next; at < text.length(); at = next) {
            int c = text.codePointAt(at);
            next = at + Character.charCount(c);
            if (isHidden(c) && !(keepsLayout && (c == '\n' || c == '\t'))) {
                if (visible == null) {
                    visible = new StringBuilder().append(text, 0, at);
                }
                for (int i = at; i < next; i++) {
                    visible.append(escape(text.charAt(i)));
                }
            } else if (visible != null) {
                visible.appendCodePoint(c);
            }
        }
        return visible == null ? text : visible.toString();
    }

    private static String escape(char c) {
        return switch (c) {
            case '\n' -> "\\n";
            case '\r' -> "\\r";
            case '\t' -> "\\t";
            default -> "\\u" + HexFormat.of().toHexDigits(c);
        };
    }
}
