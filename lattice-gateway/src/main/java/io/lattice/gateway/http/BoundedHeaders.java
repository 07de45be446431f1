package io.lattice.gateway.http;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpHeadersFactory;
import io.netty.handler.codec.http.TooLongHttpHeaderException;

/// Creates the header and trailer collections of HTTP/1.1 requests and limits their number of
/// entries. A limit on bytes is not enough, because a five-byte header line takes twenty times as
/// much heap.
final class BoundedHeaders implements HttpHeadersFactory {
    static final int LINES_MAX = 512;

    @Override
    public HttpHeaders newHeaders() {
        return new DefaultHttpHeaders() {
            @Override
            public HttpHeaders add(CharSequence name, Object value) {
                if (size() >= LINES_MAX) {
                    throw new TooLongHttpHeaderException("more than " + LINES_MAX + " headers");
                }
                return super.add(name, value);
            }
        };
    }

    @Override
    public HttpHeaders newEmptyHeaders() {
        return newHeaders();
    }
}
