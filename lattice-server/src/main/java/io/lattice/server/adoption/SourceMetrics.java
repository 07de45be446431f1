package io.lattice.server.adoption;

import com.google.common.base.Throwables;
import com.google.common.collect.Sets;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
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

/// Reads the HTTP pages of etcd's members. Thread-safe.
final class SourceMetrics implements BypassCount.Pages, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SourceMetrics.class);

    private static final Duration PAGE_TIMEOUT = Duration.ofSeconds(3);
    private static final int PAGE_BYTES_MAX = 8 << 20;

    private final HttpClient http;
    private final List<URI> urls;

    /// The label of the adoption's own calls.
    private final String label;

    /// The pages that were last read with HTTP/2. A proxy that terminates TLS passes only the version that it has agreed
    /// on with etcd, whereas an etcd without TLS serves the page only with HTTP/1.1.
    private final Set<URI> needHttp2 = ConcurrentHashMap.newKeySet();

    SourceMetrics(@Nullable SslContext tls, List<URI> urls, String label) {
        this.urls = urls;
        this.label = label;
        HttpClient.Builder plain = HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY);

        this.http =
                (tls instanceof JdkSslContext jdk ? plain.sslContext(jdk.context()) : plain)
                        .build();
    }

    @Override
    public List<URI> urls() {
        return urls;
    }

    @Override
    public EtcdCounters read(URI member) throws IOException, InterruptedException {
        HttpResponse<String> page = get(member.resolve("/metrics"));
        if (page.statusCode() != 200) {
            throw new SourceException(
                    "%s: the metrics request returned HTTP status %d instead of 200"
                            .formatted(page.uri(), page.statusCode()));
        }
        return EtcdCounters.parse(page.body(), label);
    }

    /// Returns etcd's quota, which release 3.5 names only in its metrics. Returns 0 if those cannot be read.
    long quotaBytes(StatusResponse status) throws InterruptedException {
        long quota = status.getDbSizeQuota();
        for (int i = 0; quota == 0 && i < urls.size(); i++) {
            try {
                quota = read(urls.get(i)).quotaBytes();
            } catch (IOException e) {
                LOG.debug("the quota is not known from {}", urls.get(i), e);
            }
        }
        return quota < 0 ? Long.MAX_VALUE : quota;
    }

    @Override
    public boolean mayHaveV2Keys(SourceMember member) throws IOException, InterruptedException {
        if (!member.status().getVersion().startsWith("3.5.")) {
            return false;
        }
        for (URI url : Sets.union(Set.of(URI.create(member.endpoint())), Set.copyOf(urls))) {
            try {
                HttpResponse<String> root = get(url.resolve("/v2/keys/"));
                if (root.statusCode() == 401 || root.body().contains("\"nodes\"")) {
                    return true;
                }
            } catch (IOException e) {
                if (e.getCause() instanceof TimeoutException) {
                    throw e;
                }
                LOG.debug("{} serves no v2 API", url, e);
            }
        }
        return false;
    }

    private HttpResponse<String> get(URI url) throws IOException, InterruptedException {
        if (!needHttp2.remove(url)) {
            try {
                return get(url, HttpClient.Version.HTTP_1_1);
            } catch (IOException e) {
                boolean connectionFailed = e.getCause() instanceof ExecutionException;
                if (!connectionFailed || !"https".equals(url.getScheme())) {
                    throw e;
                }
                LOG.debug("{} is read again with HTTP/2", url, e);
            }
        }
        HttpResponse<String> page = get(url, HttpClient.Version.HTTP_2);
        needHttp2.add(url);
        return page;
    }

    private HttpResponse<String> get(URI url, HttpClient.Version version)
            throws IOException, InterruptedException {
        Future<HttpResponse<String>> sent =
                http.sendAsync(
                        HttpRequest.newBuilder(url).version(version).build(),
                        HttpResponse.BodyHandlers.limiting(
                                HttpResponse.BodyHandlers.ofString(), PAGE_BYTES_MAX));
        try {
            return sent.get(PAGE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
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
