package io.lattice.cp.document;

/// A validation error in a manifest, the set of documents that describe the cluster's tenants and
/// Raft groups.
///
/// @param document the document's key or file; empty if the error concerns the whole manifest
/// @param field the field's path, such as `quotas.requestsPerSecond`; empty if the error concerns
///     the whole document
/// @param message what is wrong, and what to do about it
public record Problem(String document, String field, String message) {
    private static final int SHOWN_CHARACTERS_MAX = 120;

    /// Creates the problem of an invalid value.
    ///
    /// @param expected a description of the valid values
    public Problem(String document, String field, String value, String expected) {
        this(document, field, invalid(value, expected));
    }

    /// Returns the message for an invalid value.
    static String invalid(String value, String expected) {
        return "invalid value " + shorten(value) + ": expected " + expected;
    }

    /// Returns a user's text in quotes, shortened for a message.
    static String quote(String text) {
        return shorten(JsonDocument.quote(text));
    }

    static String shorten(String text) {
        return text.length() <= SHOWN_CHARACTERS_MAX
                ? text
                : text.substring(0, SHOWN_CHARACTERS_MAX) + "…";
    }

    @Override
    public String toString() {
        String place = field.isEmpty() ? document : document + ": " + field;
        return (place.isEmpty() ? "manifest" : place) + ": " + message;
    }
}
