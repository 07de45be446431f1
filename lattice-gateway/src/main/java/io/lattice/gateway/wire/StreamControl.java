package io.lattice.gateway.wire;

import io.grpc.Attributes;
import io.grpc.ServerCall;
import io.netty.handler.codec.http2.Http2Error;
import java.util.Optional;
import java.util.function.Supplier;

/// Lets a call with a long-running response flush its connection and reset its stream, which gRPC's
/// API does not offer. May be used from any thread.
public interface StreamControl {
    /// The call attribute that supplies the call's control. The supplier may only be invoked while
    /// the call is starting.
    Attributes.Key<Supplier<StreamControl>> OF_CALL = Attributes.Key.create("lattice-stream");

    /// A control that does nothing, for calls that need none.
    StreamControl NONE =
            new StreamControl() {
                @Override
                public void flush() {
                    // Writes are not buffered.
                }

                @Override
                public void reset(boolean again) {
                    // There is no unsent data.
                }
            };

    /// Returns the control of a call that is starting, if its transport offers one.
    static Optional<StreamControl> of(ServerCall<?, ?> call) {
        return Optional.ofNullable(call.getAttributes().get(OF_CALL)).map(Supplier::get);
    }

    /// Returns the attributes of a call that is starting, with a control that can also be obtained later.
    static Attributes captured(ServerCall<?, ?> call) {
        Attributes given = call.getAttributes();
        return of(call).map(control -> given.toBuilder().set(OF_CALL, () -> control).build())
                .orElse(given);
    }

    /// Flushes the data that has been written to the connection.
    void flush();

    /// Resets the stream and discards the data that the client has not read. Use it after closing a
    /// call with an error, which the client would otherwise receive only after that data.
    ///
    /// @param again true if the client should see UNAVAILABLE and retry, false for
    ///     RESOURCE_EXHAUSTED
    void reset(boolean again);

    /// Returns the HTTP/2 error code that [#reset] uses.
    static Http2Error error(boolean again) {
        return again ? Http2Error.REFUSED_STREAM : Http2Error.ENHANCE_YOUR_CALM;
    }
}
