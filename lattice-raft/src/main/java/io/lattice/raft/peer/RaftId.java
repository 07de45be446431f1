package io.lattice.raft.peer;

import java.security.SecureRandom;
import java.util.HexFormat;

/// The identity of a node in Raft, the same in all its groups. Its text form is
/// `<node id>~<incarnation>`.
///
/// @param node the node id
/// @param incarnation a random value, generated when the node's directories are first used, so that
///     a node that has lost its disk gets a different identity
public record RaftId(String node, String incarnation) {
    private static final char SEPARATOR = '~';
    private static final int INCARNATION_BYTES = 4;
    private static final String ABSENT = "absent";

    /// Returns a fresh identity for a node, with a random incarnation.
    public static RaftId random(String node) {
        byte[] random = new byte[INCARNATION_BYTES];
        new SecureRandom().nextBytes(random);
        return new RaftId(node, HexFormat.of().formatHex(random));
    }

    /// Returns the placeholder identity for a node that was unreachable when its group was founded.
    /// It stands in for the node until that joins. No real node ever has this identity.
    public static RaftId absent(String node) {
        return new RaftId(node, ABSENT);
    }

    /// Returns whether a text denotes a placeholder from [#absent].
    public static boolean isAbsent(String text) {
        return parse(text).incarnation().equals(ABSENT);
    }

    /// Parses the text form. A plain node id results in an empty incarnation.
    public static RaftId parse(String text) {
        int separator = text.lastIndexOf(SEPARATOR);
        return separator < 0
                ? new RaftId(text, "")
                : new RaftId(text.substring(0, separator), text.substring(separator + 1));
    }

    /// Returns the text form that is used on the wire, on disk and in Ratis.
    @Override
    public String toString() {
        return incarnation.isEmpty() ? node : node + SEPARATOR + incarnation;
    }
}
