package io.lattice.server.backup.objects;

import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/// The content of an object in a bucket. A broken connection is always a plain [IOException], so
/// that no reader takes it for a cut object.
final class S3Download extends InputStream {

    private final S3Calls calls;
    private final ResponseInputStream<GetObjectResponse> content;

    /// The length that the server has announced. It is 0 for a chunked response, whose end the HTTP
    /// client checks.
    private final long expectedBytes;

    private long receivedBytes;

    S3Download(S3Calls calls, ResponseInputStream<GetObjectResponse> content) {
        this.calls = calls;
        this.content = content;
        this.expectedBytes = Objects.requireNonNullElse(content.response().contentLength(), 0L);
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return readNBytes(one, 0, 1) == 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, bytes.length);
        if (length == 0) {
            return 0;
        }
        int count;
        try {
            count = content.read(bytes, offset, length);
        } catch (IOException | RuntimeException e) {
            IOException failure = brokenOff(S3Failures.reason(e));
            failure.initCause(e);
            throw failure;
        }
        if (count < 0 && receivedBytes < expectedBytes) {
            throw brokenOff("the connection was closed");
        }
        receivedBytes += Math.max(count, 0);
        return count;
    }

    private IOException brokenOff(String reason) {
        return calls.failure(
                "the download broke off after %d bytes: %s".formatted(receivedBytes, reason));
    }

    /// Releases the connection. The HTTP client closes it, unless little is left to read.
    @Override
    public void close() {
        content.abort();
    }
}
