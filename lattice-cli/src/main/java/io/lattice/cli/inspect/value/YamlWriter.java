package io.lattice.cli.inspect.value;

import com.google.protobuf.ByteString;
import io.lattice.gateway.audit.VisibleText;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Map;
import java.util.regex.Pattern;

/// Writes YAML in the layout of kubectl. Invisible characters are escaped, which YAML libraries do
/// not do. A string is quoted unless both YAML 1.1 and 1.2 read it as that string.
final class YamlWriter {
    /// YAML allows 1,024 characters for a key without the indicator `?`.
    private static final int SIMPLE_KEY_CHARS_MAX = 1_000;

    private static final Pattern PLAIN =
            Pattern.compile(
                    "(?:[A-Za-z/]|--?[A-Za-z]|\\d+[mkKMGTP%]|\\d+\\.\\d+\\.\\d+\\.\\d+/|\\p{XDigit}{8}-\\p{XDigit}{4}-)[ -~]*");
    private static final Pattern AMBIGUOUS =
            Pattern.compile("(?i)^(?:y|n|yes|no|on|off|true|false|null)$|: | #|[: ]$");

    private final StringBuilder out = new StringBuilder();
    private final int charsMax;

    private YamlWriter(int charsMax) {
        this.charsMax = charsMax;
    }

    /// Returns a document. No further line is written once it is longer than `charsMax`.
    static String write(YamlNode.Mapping document, int charsMax) {
        YamlWriter writer = new YamlWriter(charsMax);
        writer.mapping(document, "", "");
        return writer.out.toString();
    }

    /// Writes the entries of a mapping.
    ///
    /// @param first what precedes the first key in the place of the indentation
    private void mapping(YamlNode.Mapping mapping, String first, String indent) {
        String start = first;
        for (Map.Entry<String, YamlNode> entry : mapping.entries().entrySet()) {
            String key = scalar(entry.getKey());
            if (key.length() > SIMPLE_KEY_CHARS_MAX) {
                line(start + "? " + key);
                value(indent + ":", entry.getValue(), indent);
            } else {
                value(start + key + ":", entry.getValue(), indent);
            }
            start = indent;
        }
    }

    /// Writes a value after its head, which ends with a colon or with the dash of an item.
    private void value(String head, YamlNode node, String indent) {
        String deeper = indent + "  ";
        boolean item = head.endsWith("-");
        switch (node) {
            case YamlNode.Mapping(var entries) when entries.isEmpty() -> line(head + " {}");
            case YamlNode.Mapping mapping when item -> mapping(mapping, head + " ", deeper);
            case YamlNode.Mapping mapping -> {
                line(head);
                mapping(mapping, deeper, deeper);
            }
            case YamlNode.Items(var items) -> {
                line(items.isEmpty() ? head + " []" : head);
                String inner = item ? deeper : indent;
                items.forEach(each -> value(inner + "-", each, inner));
            }
            case YamlNode.Text(String text) when fitsBlock(text) -> {
                line(head + (text.endsWith("\n") ? " |" : " |-"));
                text.lines().forEach(part -> line(part.isEmpty() ? "" : deeper + part));
            }
            case YamlNode.Text(String text) -> line(head + " " + scalar(text));
            case YamlNode.Literal(String text) -> line(head + " " + text);
            case YamlNode.Encoded(ByteString bytes) -> encoded(head, bytes, deeper);
            case YamlNode.Folded(String summary) ->
                    line(indent + "# " + head.strip() + " " + summary);
        }
    }

    private void encoded(String head, ByteString bytes, String indent) {
        String entry = head + " " + scalar(Base64.getEncoder().encodeToString(bytes.toByteArray()));
        String text = bytes.toStringUtf8();
        if (bytes.isEmpty() || !bytes.isValidUtf8() || !isPrintable(text)) {
            line(entry);
        } else if (text.contains("\n")) {
            line(entry);
            text.lines().forEach(part -> line(indent + "# " + part));
        } else {
            line(entry + " # " + text);
        }
    }

    private void line(String text) {
        if (out.length() <= charsMax) {
            out.append(text).append('\n');
        }
    }

    /// Returns whether a literal block without further indicators keeps a text exactly.
    private static boolean fitsBlock(String text) {
        return text.contains("\n")
                && !Character.isWhitespace(text.charAt(0))
                && !text.endsWith("\n\n")
                && isPrintable(text);
    }

    static boolean isPrintable(String text) {
        return text.codePoints().allMatch(c -> c == '\n' || c == '\t' || !needsEscape(c));
    }

    private static boolean needsEscape(int c) {
        return VisibleText.isHidden(c)
                || Character.getType(c) == Character.SURROGATE
                || c == 0xfffe
                || c == 0xffff;
    }

    private static String scalar(String text) {
        if (PLAIN.matcher(text).matches() && !AMBIGUOUS.matcher(text).find()) {
            return text;
        }
        StringBuilder quoted = new StringBuilder("\"");
        text.codePoints().forEach(c -> quoted.append(escaped(c)));
        return quoted.append('"').toString();
    }

    private static String escaped(int c) {
        if (c == '"' || c == '\\') {
            return "\\" + Character.toString(c);
        }
        if (!needsEscape(c)) {
            return Character.toString(c);
        }
        return switch (c) {
            case '\n' -> "\\n";
            case '\r' -> "\\r";
            case '\t' -> "\\t";
            default ->
                    Character.isBmpCodePoint(c)
                            ? "\\u" + HexFormat.of().toHexDigits((char) c)
                            : "\\U" + HexFormat.of().toHexDigits(c);
        };
    }
}
