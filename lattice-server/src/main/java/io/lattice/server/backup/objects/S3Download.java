package io.lattice.server.backup.objects;

import com.google.common.io.ByteStreams;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.sync.ResponseTransformer;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/// The content of an object in a bucket. After a broken connection, it asks for the rest, for as
/// long as [Retries] allows. It then fails with a plain [IOException], so that no reader takes the
/// failure for a cut object.
final class S3Download extends InputStream {

    private final S3Calls calls;
    private ResponseInputStream<GetObjectResponse> content;

    /// The length that the server has announced. It is 0 for a chunked response, whose end the HTTP
    /// client checks.
    private final long expectedBytes;

    /// The last byte to ask for, or empty for the object's end.
    private final String rangeEnd;

    /// The position in the object.
    private long receivedBytes;

    /// Begins the download.
    S3Download(S3Calls calls) throws IOException {
        this.calls = calls;
        this.content = calls.run(s3 -> get(s3, calls, null));
        this.expectedBytes = Objects.requireNonNullElse(content.response().contentLength(), 0L);
        this.rangeEnd = "";
    }

    /// Begins to download the bytes from `start` until before `end`. The caller reads no more than those.
    S3Download(S3Calls calls, long start, long end) throws IOException {
        this.calls = calls;
        this.receivedBytes = start;
        this.expectedBytes = end;
        this.rangeEnd = Long.toString(end - 1);
        this.content = calls.run(s3 -> get(s3, calls, range()));
        try {
            seek();
        } catch (IOException e) {
            content.abort();
            throw e;
        }
    }

    /// Returns the object's size if the server offers ranges of it, and otherwise 0.
    long rangedBytes() {
        return "bytes".equals(content.response().acceptRanges()) ? expectedBytes : 0;
    }

    private String range() {
        return "bytes=" + receivedBytes + "-" + rangeEnd;
    }

    private static ResponseInputStream<GetObjectResponse> get(
            S3Client s3, S3Calls calls, @Nullable String range) {
        // Without the zero, the SDK aborts a stream that is not read within a minute.
        return s3.getObject(
                request -> request.bucket(calls.bucket()).key(calls.key()).range(range),
                ResponseTransformer.toInputStream(Duration.ZERO));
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
        Retries.Attempts attempts = calls.retries().begin();
        for (boolean broken = false; ; broken = true) {
            try {
                if (broken) {
                    resume();
                }
                return receive(bytes, offset, length);
            } catch (IOException e) {
                // A chunked response can break after its last byte.
                if (expectedBytes == 0 && S3Failures.hasCode(e, "InvalidRange")) {
                    return -1;
                }
                attempts.pauseOrThrow(e);
            }
        }
    }

    private int receive(byte[] bytes, int offset, int length) throws IOException {
        int count;
        try {
            count = content.read(bytes, offset, length);
        } catch (IOException | RuntimeException e) {
            throw brokenOff(e);
        }
        if (count < 0 && receivedBytes < expectedBytes) {
            throw brokenOff(new EOFException("the connection was closed"));
        }
        receivedBytes += Math.max(count, 0);
        return count;
    }

    private void resume() throws IOException {
        content.abort();
        content = calls.runOnce(s3 -> get(s3, calls, range()));
        seek();
    }

    private void seek() throws IOException {
        String range = content.response().contentRange();
        if (range == null) {
            // A server may ignore the range and send the whole object.
            try {
                ByteStreams.skipFully(content, receivedBytes);
            } catch (IOException | RuntimeException e) {
                throw brokenOff(e);
            }
        } else if (!range.startsWith("bytes " + receivedBytes + "-")) {
            throw calls.failure(
                    "the server did not resume the interrupted download at byte " + receivedBytes);
        }
    }

    private IOException brokenOff(Exception cause) {
        return calls.failure(
                "the download broke off after %d bytes: %s"
                        .formatted(receivedBytes, S3Failures.reason(cause)),
                cause);
    }

    /// Releases the connection. The HTTP client closes it, unless little is left to read.
    @Override
    public void close() {
        content.abort();
    }
}
