package io.lattice.gateway.wire;

import io.grpc.Attributes;
import io.netty.handler.codec.http2.Http2Error;
import java.util.function.Supplier;

/// What a call whose answer takes long needs of its connection, and gRPC doesn't offer. Any thread.
public interface StreamControl {
    /// Gives the control of a call to whoever takes it in, while it begins; an attribute of calls.
    Attributes.Key<Supplier<StreamControl>> OF_CALL = Attributes.Key.create("lattice-stream");

    /// For calls that need none.
    StreamControl NONE =
            new StreamControl() {
                @Override
                public void flush() {
                    // Everything leaves at once.
                }

                @Override
                public void reset(boolean again) {
                    // Nothing waits.
                }
            };

    /// Has the connection send what was written.
    void flush();

    /// Drops what the client doesn't take. After a call has ended with an error: the client would hear of that behind it only.
    ///
    /// @param again whether the client is to take it for UNAVAILABLE, and to ask again, rather than for RESOURCE_EXHAUSTED
    void reset(boolean again);

    /// What a stream of HTTP/2 is [#reset] with.
    static Http2Error error(boolean again) {
        return again ? Http2Error.REFUSED_STREAM : Http2Error.ENHANCE_YOUR_CALM;
    }
}
