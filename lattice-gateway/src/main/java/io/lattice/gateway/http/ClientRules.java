package io.lattice.gateway.http;

import com.google.common.math.LongMath;
import com.google.common.primitives.Ints;
import java.time.Duration;

/// What the client port permits on a connection.
///
/// @param jsonGateway whether the API is served as JSON too
/// @param callsMax the maximum number of calls in flight on one HTTP/2 connection, or 0 to
///     let it [follow from the limit on streams][#allowing]
/// @param pingPauseMin a client that keeps sending pings at shorter intervals is disconnected
/// @param pingAfter the silence after which the port pings a client
/// @param pingTimeout a client that does not answer a ping within this time is disconnected
public record ClientRules(
        boolean jsonGateway,
        int callsMax,
        Duration pingPauseMin,
        Duration pingAfter,
        Duration pingTimeout) {
    public static final ClientRules DEFAULT =
            new ClientRules(
                    true, 0, Duration.ofSeconds(5), Duration.ofHours(2), Duration.ofSeconds(20));

    /// The room for unary calls on a connection that has all of the node's streams.
    private static final int FURTHER_CALLS = 10_000;

    /// Returns the rules for a node that serves a number of streams. HTTP/2 makes a client hold back its calls on a full
    /// connection, without an error. So unless a limit is configured, the node's refusal of a stream comes first.
    public ClientRules allowing(long streams) {
        int calls =
                callsMax > 0
                        ? callsMax
                        : Ints.saturatedCast(LongMath.saturatedAdd(streams, FURTHER_CALLS));
        return new ClientRules(jsonGateway, calls, pingPauseMin, pingAfter, pingTimeout);
    }
}
