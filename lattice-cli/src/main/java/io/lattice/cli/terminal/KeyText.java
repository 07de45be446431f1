package io.lattice.cli.terminal;

import com.google.protobuf.ByteString;
import io.lattice.gateway.audit.VisibleText;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/// Prints a key as one line that cannot act on a terminal or pose as another key.
public final class KeyText {
    private static final HexFormat ESCAPES = HexFormat.of().withPrefix("\\x");

    private KeyText() {}

    /// Doubles backslashes, and writes the bytes of each invisible character as `\xNN`. In a key that is not UTF-8, it does
    /// that with each byte outside printable ASCII.
    public static String of(ByteString key) {
        boolean isText = key.isValidUtf8();
        Charset charset = isText ? StandardCharsets.UTF_8 : StandardCharsets.ISO_8859_1;
        StringBuilder text = new StringBuilder();
        for (int point : key.toString(charset).codePoints().toArray()) {
            if (point == '\\') {
                text.append("\\\\");
            } else if (isText ? VisibleText.isHidden(point) : point < ' ' || point > '~') {
                text.append(ESCAPES.formatHex(Character.toString(point).getBytes(charset)));
            } else {
                text.appendCodePoint(point);
            }
        }
        return text.toString();
    }
}
