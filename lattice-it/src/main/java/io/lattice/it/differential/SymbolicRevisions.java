package io.lattice.it.differential;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/// Encodes revisions relative to a store's state, so that a test request keeps its meaning when it
/// is replayed or when earlier requests are removed.
///
/// They are stored in ordinary 64-bit fields. A number near 2^40 is relative to the current
/// revision, and one near 2^41 to the compacted revision. No store under test reaches such
/// revisions.
final class SymbolicRevisions {
    private static final long CURRENT = 1L << 40;
    private static final long COMPACTED = 1L << 41;
    private static final long WINDOW = 1L << 20;
    private static final Pattern NUMBER = Pattern.compile("\\b\\d{13}\\b");

    private static final Pattern ZEROES = Pattern.compile("(?:\\\\000){16,}");
    private static final int ZERO_TEXT = "\\000".length();

    private SymbolicRevisions() {}

    /// Returns the symbolic form of the current revision plus `offset`.
    static long current(long offset) {
        return CURRENT + offset;
    }

    /// Returns the symbolic form of the compacted revision plus `offset`.
    static long compacted(long offset) {
        return COMPACTED + offset;
    }

    /// Returns `message` with every relative revision, at any depth, replaced by an absolute one.
    static Message resolve(Message message, long current, long compacted) {
        Message.Builder builder = message.toBuilder();
        for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
            FieldDescriptor descriptor = field.getKey();
            if (descriptor.isRepeated()) {
                List<?> values = (List<?>) field.getValue();
                for (int i = 0; i < values.size(); i++) {
                    builder.setRepeatedField(
                            descriptor, i, resolveValue(values.get(i), current, compacted));
                }
            } else {
                builder.setField(descriptor, resolveValue(field.getValue(), current, compacted));
            }
        }
        return builder.build();
    }

    private static Object resolveValue(Object value, long current, long compacted) {
        if (value instanceof Message message) {
            return resolve(message, current, compacted);
        }
        if (value instanceof Long number) {
            if (isNear(number, CURRENT)) {
                return number - CURRENT + current;
            }
            if (isNear(number, COMPACTED)) {
                return number - COMPACTED + compacted;
            }
        }
        return value;
    }

    private static boolean isNear(long number, long anchor) {
        return Math.abs(number - anchor) < WINDOW;
    }

    /// Formats `message` on one line, with relative revisions by name, such as `current-2`.
    static String print(Message message) {
        return NUMBER.matcher(shorten(message))
                .replaceAll(found -> name(Long.parseLong(found.group())));
    }

    /// Formats `message` on one line, with long runs of zero bytes replaced by their length.
    static String shorten(Message message) {
        String text = TextFormat.printer().emittingSingleLine(true).printToString(message);
        return ZEROES.matcher(text)
                .replaceAll(
                        found -> "<%d zero bytes>".formatted(found.group().length() / ZERO_TEXT));
    }

    private static String name(long number) {
        if (isNear(number, CURRENT)) {
            return "current" + offset(number - CURRENT);
        }
        return isNear(number, COMPACTED)
                ? "compacted" + offset(number - COMPACTED)
                : Long.toString(number);
    }

    private static String offset(long offset) {
        return offset == 0 ? "" : (offset > 0 ? "+" : "") + offset;
    }
}
