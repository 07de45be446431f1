package io.lattice.gateway.http;

import java.util.Map;

/// Estimates the heap that a request's headers use, and how much of it counts against the port's
/// limit on memory for requests. The first 4 KiB of a request's headers are not counted. On HTTP/2,
/// that allowance applies only while the connection has at most two open streams.
final class HeadSize {
    /// The heap overhead of one header line, excluding its text.
    private static final int LINE_BYTES = 128;

    /// The heap overhead of one HTTP/2 stream and its call.
    private static final int STREAM_BYTES = 3 << 10;

    /// Headers up to this size are not counted, so health checks succeed even when other requests
    /// have used up the memory.
    private static final int FREE_BYTES = 4 << 10;

    private static final int FREE_STREAMS = 2;

    private HeadSize() {}

    /// Returns the size of parsed headers.
    static long of(
            Iterable<? extends Map.Entry<? extends CharSequence, ? extends CharSequence>> head) {
        long bytes = 0;
        for (Map.Entry<? extends CharSequence, ? extends CharSequence> header : head) {
            bytes += LINE_BYTES + header.getKey().length() + header.getValue().length();
        }
        return bytes;
    }

    /// Returns the counted header bytes for a connection's only request.
    static long counted(long bytes) {
        return Math.max(0, bytes - FREE_BYTES);
    }

    /// Returns the counted header bytes for an HTTP/2 stream.
    ///
    /// @param streams the number of open streams on the connection
    static long counted(long bytes, int streams) {
        return streams <= FREE_STREAMS ? counted(bytes) : STREAM_BYTES + bytes;
    }
}
