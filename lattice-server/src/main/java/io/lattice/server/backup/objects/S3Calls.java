package io.lattice.server.backup.objects;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.S3Client;

/// Makes the requests for one operation on one key, and words their failures.
///
/// Each request runs on a virtual thread, because interrupting such a thread closes its socket.
/// Nothing else ends a write to a server that has stopped reading: sockets have no timeout for
/// writes, and closing a TLS socket waits for the writer.
///
/// @param verb what is being done to the key, for messages
record S3Calls(S3Client client, Retries retries, String verb, String bucket, String key) {

    /// The time for a request, including the SDK's retries.
    private static final long REQUEST_SECONDS_MAX = 100;

    /// Makes a request and returns its response.
    ///
    /// @throws InterruptedIOException if the thread is interrupted, which it then remains
    <T> T run(Function<S3Client, T> request) throws IOException {
        Retries.Attempts attempts = retries.begin();
        while (true) {
            try {
                return runOnce(request);
            } catch (IOException e) {
                attempts.pauseOrThrow(e);
            }
        }
    }

    /// Returns calls that are retried for at least a given time.
    S3Calls retriedFor(Duration time) {
        return new S3Calls(client, retries.atLeast(time), verb, bucket, key);
    }

    /// Makes a request with only the SDK's own retries.
    <T> T runOnce(Function<S3Client, T> request) throws IOException {
        FutureTask<T> task = new FutureTask<>(() -> request.apply(client));
        try {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            Thread.ofVirtual().name("lattice-s3").start(task);
            T response = task.get(REQUEST_SECONDS_MAX, TimeUnit.SECONDS);
            retries.noteResponse();
            return response;
        } catch (ExecutionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            if (cause instanceof Error error) {
                throw error;
            }
            throw failure(cause);
        } catch (TimeoutException e) {
            throw failure("the request took more than %d s".formatted(REQUEST_SECONDS_MAX), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException(message("interrupted"));
        } finally {
            task.cancel(true);
        }
    }

    /// Makes a request and returns its response, or null if the server answers with a given error
    /// code.
    <T> @Nullable T runUnless(String code, Function<S3Client, T> request) throws IOException {
        try {
            return run(request);
        } catch (IOException e) {
            if (S3Failures.hasCode(e, code)) {
                return null;
            }
            throw e;
        }
    }

    IOException failure(Throwable cause) {
        return new IOException(message(S3Failures.reason(cause)), cause);
    }

    IOException failure(String reason, Throwable cause) {
        return new IOException(message(reason), cause);
    }

    IOException failure(String reason) {
        return new IOException(message(reason));
    }

    private String message(String reason) {
        String server =
                client.serviceClientConfiguration()
                        .endpointOverride()
                        .map(endpoint -> " at " + endpoint)
                        .orElse("");
        return "cannot %s s3://%s/%s%s: %s".formatted(verb, bucket, key, server, reason);
    }
}
