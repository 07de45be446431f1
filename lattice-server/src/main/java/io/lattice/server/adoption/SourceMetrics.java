package io.lattice.server.adoption;

import com.google.common.base.Throwables;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/// Reads the page `/metrics` of etcd's members. Thread-safe.
final class SourceMetrics implements AutoCloseable {
    private static final Duration PAGE_TIMEOUT = Duration.ofSeconds(3);
    private static final int PAGE_BYTES_MAX = 8 << 20;

    private final HttpClient http;

    SourceMetrics(@Nullable SslContext tls) {
        HttpClient.Builder plain =
                HttpClient.newBuilder()
                        .version(HttpClient.Version.HTTP_1_1)
                        .proxy(HttpClient.Builder.NO_PROXY);
        this.http =
                (tls instanceof JdkSslContext jdk ? plain.sslContext(jdk.context()) : plain)
                        .build();
    }

    String page(SourceMember member) throws IOException, InterruptedException {
        URI url = URI.create(member.endpoint()).resolve("/metrics");
        Future<HttpResponse<String>> sent =
                http.sendAsync(
                        HttpRequest.newBuilder(url).build(),
                        HttpResponse.BodyHandlers.limiting(
                                HttpResponse.BodyHandlers.ofString(), PAGE_BYTES_MAX));
        try {
            HttpResponse<String> response = sent.get(PAGE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
            if (response.statusCode() != 200) {
                throw new SourceException(
                        "%s: found the status %d; allowed 200"
                                .formatted(url, response.statusCode()));
            }
            return response.body();
        } catch (TimeoutException e) {
            throw new IOException(url + ": no response in time", e);
        } catch (ExecutionException e) {
            String reason =
                    Objects.requireNonNullElse(
                            Throwables.getRootCause(e).getMessage(), "no connection");
            throw new IOException(url + ": " + reason, e);
        } finally {
            sent.cancel(true);
        }
    }

    @Override
    public void close() {
        http.shutdownNow();
    }
}
