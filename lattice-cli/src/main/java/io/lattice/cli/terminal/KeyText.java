package io.lattice.cli.terminal;

import com.google.protobuf.ByteString;
import io.lattice.gateway.audit.VisibleText;
import java.util.HexFormat;

/// Prints a key as one line that cannot act on a terminal or pose as another key.
public final class KeyText {
    private KeyText() {}

    /// Doubles backslashes. Unless the key is visible text, it also writes each byte outside
    /// printable ASCII as `\xNN`.
    public static String of(ByteString key) {
        String decoded = key.toStringUtf8();
        if (key.isValidUtf8() && decoded.codePoints().noneMatch(VisibleText::isHidden)) {
            return decoded.replace("\\", "\\\\");
        }
        StringBuilder text = new StringBuilder();
        for (byte b : key.toByteArray()) {
            if (b == '\\') {
                text.append("\\\\");
            } else if (b >= ' ' && b <= '~') {
                text.append((char) b);
            } else {
                text.append("\\x").append(HexFormat.of().toHexDigits(b));
            }
        }
        return text.toString();
    }
}
