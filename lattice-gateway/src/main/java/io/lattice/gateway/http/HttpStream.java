package io.lattice.gateway.http;

import io.grpc.Attributes;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.OptionalLong;

/// The transport of an [HttpExchange]: an HTTP/1.1 connection, which carries one exchange at a
/// time, an HTTP/2 stream, or a WebSocket. All methods except [#isWritable] are used on the event
/// loop. Output for an exchange that has already ended is dropped.
interface HttpStream {
    EventLoop loop();

    Limits limits();

    /// Returns the addresses and the TLS session, under the same keys as for gRPC calls.
    Attributes attributes();

    /// Returns whether more data can be written without backpressure. May be called from any
    /// thread.
    boolean isWritable();

    void reply(HttpExchange answered, HttpReply reply);

    void begin(
            HttpExchange answered,
            HttpResponseStatus status,
            String contentType,
            OptionalLong bodyBytes);

    void chunk(HttpExchange answered, byte[] bytes);

    void end(HttpExchange answered);

    /// Aborts a response and discards its unsent data, so that the client sees it as incomplete.
    void breakOff(HttpExchange answered);

    /// Requests the next piece of the body, which is passed to the exchange's watcher when it
    /// arrives.
    void more(HttpExchange asking);
}
