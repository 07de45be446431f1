package io.lattice.gateway.http;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// A client of HTTP/2 that sends just the frames that a test gives it, in one packet with each [#flush], and opens no window by itself.
final class FrameClient implements AutoCloseable {
    private final Socket socket;
    private final DataInputStream in;
    private final ByteBuf out = Unpooled.buffer();
    private final DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
    private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder();

    /// @param headers empty unless it is a frame of headers
    record Frame(int type, int flags, int stream, byte[] payload, Map<String, String> headers) {
        boolean endsStream() {
            return type == Http2FrameTypes.RST_STREAM
                    || (stream > 0 && (flags & Http2Flags.END_STREAM) != 0);
        }
    }

    /// @param headers those of the head and the trailers, and `reset` with the error of a stream that was reset
    record Answer(Map<String, String> headers, ByteString body) {}

    FrameClient(Socket socket, Http2Settings settings) throws IOException {
        this.socket = socket;
        this.in = new DataInputStream(socket.getInputStream());
        out.writeBytes(Http2CodecUtil.connectionPrefaceBuf());
        ByteBuf values = Unpooled.buffer();
        settings.forEach((key, value) -> values.writeChar(key).writeInt(value.intValue()));
        frame(Http2FrameTypes.SETTINGS, 0, 0, values).flush();
        awaitAcknowledgement(Http2FrameTypes.SETTINGS);
    }

    private FrameClient frame(byte type, int flags, int stream, ByteBuf payload) {
        out.writeMedium(payload.readableBytes())
                .writeByte(type)
                .writeByte(flags)
                .writeInt(stream)
                .writeBytes(payload);
        return this;
    }

    FrameClient head(int stream, Http2Headers headers) throws Http2Exception {
        ByteBuf block = Unpooled.buffer();
        encoder.encodeHeaders(stream, headers, block);
        return frame(Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, stream, block);
    }

    FrameClient data(int stream, byte[] bytes, boolean last) {
        return frame(
                Http2FrameTypes.DATA,
                last ? Http2Flags.END_STREAM : 0,
                stream,
                Unpooled.wrappedBuffer(bytes));
    }

    FrameClient window(int stream, int bytes) {
        return frame(Http2FrameTypes.WINDOW_UPDATE, 0, stream, Unpooled.copyInt(bytes));
    }

    FrameClient cancel(int stream) {
        return frame(
                Http2FrameTypes.RST_STREAM,
                0,
                stream,
                Unpooled.copyInt((int) Http2Error.CANCEL.code()));
    }

    FrameClient ping() {
        return frame(Http2FrameTypes.PING, 0, 0, Unpooled.copyLong(0));
    }

    FrameClient flush() throws IOException {
        socket.getOutputStream().write(ByteBufUtil.getBytes(out));
        out.clear();
        return this;
    }

    private void awaitAcknowledgement(byte type) throws IOException {
        Frame frame = next(type);
        while (frame.flags() != Http2Flags.ACK) {
            frame = next(type);
        }
    }

    /// Passes over frames of other types.
    Frame next(byte type) throws IOException {
        Frame frame = next();
        return frame.type() == type ? frame : next(type);
    }

    private Frame next() throws IOException {
        int lengthAndType = in.readInt();
        int type = lengthAndType & 0xff;
        int flags = in.readUnsignedByte();
        int stream = in.readInt();
        byte[] payload = in.readNBytes(lengthAndType >>> Byte.SIZE);
        Map<String, String> headers = new TreeMap<>();
        if (type == Http2FrameTypes.HEADERS) {
            try {
                decoder.decodeHeaders(stream, Unpooled.wrappedBuffer(payload))
                        .forEach(header ->
                                headers.put(
                                        header.getKey().toString(), header.getValue().toString()));
            } catch (Http2Exception e) {
                throw new IOException(e);
            }
        }
        return new Frame(type, flags, stream, payload, headers);
    }

    /// What comes until the next stream ends.
    Answer answer() throws IOException {
        Map<String, String> headers = new TreeMap<>();
        ByteString body = ByteString.EMPTY;
        Frame frame;
        do {
            frame = next();
            headers.putAll(frame.headers());
            if (frame.type() == Http2FrameTypes.DATA) {
                body = body.concat(ByteString.copyFrom(frame.payload()));
            } else if (frame.type() == Http2FrameTypes.RST_STREAM) {
                headers.put(
                        "reset",
                        Http2Error.valueOf(ByteBuffer.wrap(frame.payload()).getInt()).name());
            }
        } while (!frame.endsStream());
        // grpc-java says these unasked; etcd doesn't.
        headers.keySet().removeAll(Set.of("grpc-encoding", "grpc-accept-encoding"));
        return new Answer(headers, body);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
