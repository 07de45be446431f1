package io.lattice.gateway.http;

import java.util.Map;

/// Estimates the heap that the head of a request takes, beyond what a connection has for free.
final class HeadSize {
    /// The objects of one header line, apart from its text.
    private static final int LINE_BYTES = 128;

    /// The objects of one HTTP/2 stream and its call.
    private static final int STREAM_BYTES = 3 << 10;

    /// An ordinary head is not counted, so that health checks are answered whatever others hold.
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

    /// Returns what counts of the head of a connection's only request.
    static long counted(long bytes) {
        return Math.max(0, bytes - FREE_BYTES);
    }

    /// Returns what counts of the head of an HTTP/2 stream.
    ///
    /// @param streams that the connection has open
    static long counted(long bytes, int streams) {
        return streams <= FREE_STREAMS ? counted(bytes) : STREAM_BYTES + bytes;
    }
}
