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
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Reads the page `/metrics` of etcd's members. Thread-safe.
final class SourceMetrics implements AutoCloseable {
    private static final Duration PAGE_TIMEOUT = Duration.ofSeconds(3);
    private static final int PAGE_BYTES_MAX = 8 << 20;

    private static final Pattern PROCESS =
            Pattern.compile("(?m)^(etcd_server_id\\{|process_start_time_seconds ).*$");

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

    /// Returns the lines with a member's ID and the start time of its process.
    String process(SourceMember member) throws IOException, InterruptedException {
        List<String> lines =
                PROCESS.matcher(page(member)).results().map(MatchResult::group).toList();
        if (lines.size() != 2) {
            throw new SourceException("found metrics without a member's ID and start time");
        }
        return String.join("\n", lines);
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
