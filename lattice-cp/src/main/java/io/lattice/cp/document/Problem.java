package io.lattice.cp.document;

/// A validation error in a manifest, the set of documents that describe the cluster's tenants and
/// Raft groups.
///
/// @param document the document's key or file; empty if the error concerns the whole manifest
/// @param field the field's path, such as `quotas.requestsPerSecond`; empty if the error concerns
///     the whole document
/// @param found the offending value
/// @param allowed a description of the valid values
public record Problem(String document, String field, String found, String allowed) {
    private static final int SHOWN_CHARACTERS_MAX = 120;

    public Problem {
        found = shorten(found);
    }

    private static String shorten(String text) {
        return text.length() <= SHOWN_CHARACTERS_MAX
                ? text
                : text.substring(0, SHOWN_CHARACTERS_MAX) + "…";
    }

    @Override
    public String toString() {
        String place = field.isEmpty() ? document : document + ": " + field;
        return (place.isEmpty() ? "manifest" : place) + ": found " + found + "; allowed " + allowed;
    }
}
