package io.lattice.gateway.http;

import java.time.Duration;

/// The connection, time and size limits of the client port.
///
/// @param connections the maximum number of open connections; further ones are closed at once, unless their
///     client has few
/// @param idle a connection without a request is closed after this time
/// @param handshake the timeout for the TLS handshake and HTTP/2 preface, or for the headers of an
///     HTTP/1.1 request
/// @param body the timeout for the body of an HTTP request, or for one message in a JSON gateway
///     stream
/// @param messageBytes the largest encoded message that the transport accepts
/// @param connectionsBound names the source of the connection limit, for log messages
/// @param memoryBytes the memory that all requests together may hold, see `RequestMemory`
public record Limits(
        int connections,
        Duration idle,
        Duration handshake,
        Duration body,
        int messageBytes,
        String connectionsBound,
        long memoryBytes) {
    /// Maximum size of an HTTP/1.1 request line, of HTTP/1.1 headers, and of HTTP/2 headers
    /// including gRPC metadata. It matches what proxies that add tokens to the headers allow.
    static final int HEAD_BYTES_MAX = 64 << 10;

    /// The stream resets per connection and time window, unless the connection may have more streams. So a client may cancel all
    /// its watches at once, but one that opens and resets streams in a loop is disconnected.
    static final int RESETS_PER_WINDOW_MAX = 10_000;

    static final int RESET_WINDOW_SECONDS = 10;

    /// The HTTP/2 flow-control window of each stream and each connection.
    static final int FLOW_CONTROL_WINDOW_BYTES = 1 << 20;

    private static final int JSON_CHARS_MIN = 4 << 20;

    /// Creates limits whose request memory is a quarter of the heap, or `messageBytes` if that is
    /// larger.
    public Limits(
            int connections,
            Duration idle,
            Duration handshake,
            Duration body,
            int messageBytes,
            String connectionsBound) {
        this(
                connections,
                idle,
                handshake,
                body,
                messageBytes,
                connectionsBound,
                Math.max(Runtime.getRuntime().maxMemory() / 4, messageBytes));
    }

    /// Creates limits whose connection limit comes from the `max_connections` setting.
    public Limits(
            int connections, Duration idle, Duration handshake, Duration body, int messageBytes) {
        this(connections, idle, handshake, body, messageBytes, "max_connections");
    }

    /// Returns the maximum size of an HTTP request body, or of one message in a JSON gateway
    /// stream. It is twice the message limit, because base64 adds a third and field names add more.
    int bodyBytes() {
        return (int) Math.min(Integer.MAX_VALUE, 2L * messageBytes);
    }

    /// Returns the limit on the characters of a JSON request's values. The transport accepts four
    /// times the size of the largest valid message, so half of that is enough for the message in
    /// base64.
    int jsonChars() {
        return Math.max(JSON_CHARS_MIN, messageBytes / 2);
    }
}
