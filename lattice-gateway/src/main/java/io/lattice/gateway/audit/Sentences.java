package io.lattice.gateway.audit;

import org.jspecify.annotations.Nullable;

/// Embeds a message in another one. A message ends with a full stop only if it has several sentences.
public final class Sentences {
    private static final String INTERNAL_ERROR = "internal error: ";

    private Sentences() {}

    /// Returns a message without its final full stop.
    public static String clause(@Nullable String message) {
        String text = String.valueOf(message);
        return text.endsWith(".") ? text.substring(0, text.length() - 1) : text;
    }

    /// Returns a message followed by further sentences.
    public static String join(@Nullable String message, String sentences) {
        String text = clause(message);
        return text + (text.endsWith("?") ? " " : ". ") + sentences;
    }

    /// Returns a message that says "internal error: " at most once, although its parts may each say so.
    public static String withOneInternalError(String message) {
        String[] parts = message.split(INTERNAL_ERROR, 2);
        return parts.length < 2
                ? message
                : parts[0] + INTERNAL_ERROR + parts[1].replace(INTERNAL_ERROR, "");
    }
}
