package io.lattice.cli.inspect.value;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.StringJoiner;

/// Shows bytes in hexadecimal, with their offsets and their ASCII characters.
final class HexDump {
    private static final int ROW_BYTES = 16;
    private static final int DIFF_ROWS_MAX = 200;

    private HexDump() {}

    static String of(ByteString value) {
        StringJoiner lines = new StringJoiner("\n");
        for (int at = 0; at < value.size(); at += ROW_BYTES) {
            lines.add(line(at, row(value, at)));
        }
        return lines.toString();
    }

    /// Returns the first rows in which two values differ, as the lines of a diff.
    static List<String> diff(ByteString before, ByteString after) {
        List<String> lines = new ArrayList<>();
        lines.add("@@ the bytes differ @@");
        int differing = 0;
        for (int at = 0; at < Math.max(before.size(), after.size()); at += ROW_BYTES) {
            ByteString old = row(before, at);
            ByteString now = row(after, at);
            if (old.equals(now) || ++differing > DIFF_ROWS_MAX) {
                continue;
            }
            if (!old.isEmpty()) {
                lines.add("-" + line(at, old));
            }
            if (!now.isEmpty()) {
                lines.add("+" + line(at, now));
            }
        }
        if (differing > DIFF_ROWS_MAX) {
            lines.add("@@ %d more rows differ @@".formatted(differing - DIFF_ROWS_MAX));
        }
        return lines;
    }

    private static ByteString row(ByteString value, int at) {
        return value.substring(Math.min(at, value.size()), Math.min(at + ROW_BYTES, value.size()));
    }

    private static String line(int at, ByteString row) {
        byte[] bytes = row.toByteArray();
        String digits = HexFormat.ofDelimiter(" ").formatHex(bytes);
        StringBuilder line = new StringBuilder("%06x  %-47s  ".formatted(at, digits));
        for (byte b : bytes) {
            line.append(b >= ' ' && b <= '~' ? (char) b : '.');
        }
        return line.toString();
    }
}
