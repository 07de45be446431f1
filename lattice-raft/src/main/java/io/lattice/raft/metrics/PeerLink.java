package io.lattice.raft.metrics;

/// What went between this node and another one since the start.
///
/// @param id the other one's, as etcd writes it: in hexadecimal digits; 0 for senders that didn't say who they are
/// @param failures streams to it that broke or could not be opened
/// @param roundTrips how long it took to answer
public record PeerLink(
        String id,
        long sentBytes,
        long receivedBytes,
        long failures,
        DurationHistogram.Reading roundTrips) {
    /// The id of senders that didn't say who they are.
    public static final String UNKNOWN = "0";
}
