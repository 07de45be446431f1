package io.lattice.statemachine.backup;

import io.lattice.proto.peer.EtcdVariant;
import io.lattice.statemachine.apply.LogPosition;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The identifier of a [RestoredState] that was taken over from an etcd cluster. Members compare it
/// before they create a Raft log together.
///
/// @param clusterId the ID of the etcd cluster, which clients continue to see
/// @param end the last entry of etcd's log that the state reflects
/// @param digest the digests of the state's [data and variant][EtcdVariants], in hexadecimal
public record EtcdOrigin(long clusterId, LogPosition end, String digest) {
    private static final Pattern NAME =
            Pattern.compile("etcd-([0-9a-f]{1,16})-([0-9]{1,18})-([0-9]{1,18})-([0-9a-f]+)");

    private static final int DIGEST_BYTES = 8;

    /// Returns the identifier of a state.
    ///
    /// @param data the SHA-256 of its data
    static EtcdOrigin of(long clusterId, LogPosition end, byte[] data, EtcdVariant variant) {
        return new EtcdOrigin(clusterId, end, shortened(data)).with(variant);
    }

    /// Returns the identifier of the same data with a variant.
    public EtcdOrigin with(EtcdVariant variant) {
        return new EtcdOrigin(
                clusterId,
                end,
                dataDigest() + shortened(SnapshotFile.sha256().digest(variant.toByteArray())));
    }

    /// Returns whether another state differs from this one at most in its variant.
    public boolean hasSameData(EtcdOrigin other) {
        return clusterId == other.clusterId
                && end.equals(other.end)
                && dataDigest().equals(other.dataDigest());
    }

    private String dataDigest() {
        return digest.substring(0, Math.min(digest.length(), 2 * DIGEST_BYTES));
    }

    private static String shortened(byte[] sha256) {
        return HexFormat.of().formatHex(sha256, 0, DIGEST_BYTES);
    }

    /// Parses the identifier of a state. Returns empty if the state has another origin.
    public static Optional<EtcdOrigin> parse(String name) {
        Matcher parts = NAME.matcher(name);
        return parts.matches()
                ? Optional.of(
                        new EtcdOrigin(
                                Long.parseUnsignedLong(parts.group(1), 16),
                                new LogPosition(
                                        Long.parseLong(parts.group(2)),
                                        Long.parseLong(parts.group(3))),
                                parts.group(4)))
                : Optional.empty();
    }

    /// Returns the form that [#parse] reads.
    public String name() {
        return "etcd-"
                + Long.toHexString(clusterId)
                + "-"
                + end.term()
                + "-"
                + end.index()
                + "-"
                + digest;
    }
}
