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
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reads the page `/metrics` of etcd's members. Thread-safe.
final class SourceMetrics implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SourceMetrics.class);

    private static final Duration PAGE_TIMEOUT = Duration.ofSeconds(3);
    private static final int PAGE_BYTES_MAX = 8 << 20;

    private final HttpClient http;

    /// The pages that were last read with HTTP/2. A proxy that terminates TLS passes only the version that it has agreed
    /// on with etcd, whereas an etcd without TLS serves the page only with HTTP/1.1.
    private final Set<URI> needHttp2 = ConcurrentHashMap.newKeySet();

    SourceMetrics(@Nullable SslContext tls) {
        HttpClient.Builder plain = HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY);

        this.http =
                (tls instanceof JdkSslContext jdk ? plain.sslContext(jdk.context()) : plain)
                        .build();
    }

    String page(SourceMember member) throws IOException, InterruptedException {
        URI url = URI.create(member.endpoint()).resolve("/metrics");
        if (!needHttp2.remove(url)) {
            try {
                return page(url, HttpClient.Version.HTTP_1_1);
            } catch (IOException e) {
                boolean connectionFailed = e.getCause() instanceof ExecutionException;
                if (!connectionFailed || !"https".equals(url.getScheme())) {
                    throw e;
                }
                LOG.debug("{} is read again with HTTP/2", url, e);
            }
        }
        String page = page(url, HttpClient.Version.HTTP_2);
        needHttp2.add(url);
        return page;
    }

    private String page(URI url, HttpClient.Version version)
            throws IOException, InterruptedException {
        Future<HttpResponse<String>> sent =
                http.sendAsync(
                        HttpRequest.newBuilder(url).version(version).build(),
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
