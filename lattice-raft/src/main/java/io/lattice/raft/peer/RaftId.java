package io.lattice.raft.peer;

import java.security.SecureRandom;
import java.util.HexFormat;

/// Who a node is to Raft, in all its groups: written `<node id>~<incarnation>`.
///
/// @param node its node id
/// @param incarnation random, made when the node's directories are first used: a node that lost its disk is another one
public record RaftId(String node, String incarnation) {
    private static final char SEPARATOR = '~';
    private static final int INCARNATION_BYTES = 4;
    private static final String ABSENT = "absent";

    /// A new identity of a node.
    public static RaftId random(String node) {
        byte[] random = new byte[INCARNATION_BYTES];
        new SecureRandom().nextBytes(random);
        return new RaftId(node, HexFormat.of().formatHex(random));
    }

    /// Holds the place of a node that wasn't there when its group was founded, until it joins. No node ever has it.
    public static RaftId absent(String node) {
        return new RaftId(node, ABSENT);
    }

    /// Whether a text is what [#absent] gives.
    public static boolean isAbsent(String text) {
        return parse(text).incarnation().equals(ABSENT);
    }

    /// Takes a plain node id for one without an incarnation.
    public static RaftId parse(String text) {
        int separator = text.lastIndexOf(SEPARATOR);
        return separator < 0
                ? new RaftId(text, "")
                : new RaftId(text.substring(0, separator), text.substring(separator + 1));
    }

    /// As it is on the wire, on disk and in Ratis.
    @Override
    public String toString() {
        return incarnation.isEmpty() ? node : node + SEPARATOR + incarnation;
    }
}
