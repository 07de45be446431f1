package io.lattice.it.backup;

import static io.lattice.it.backup.BackedUpNode.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.lattice.it.Clusters;
import io.lattice.it.cluster.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A bucket forbids deleting, so its timelines grow without a limit.
@Tag("faults")
class AppendOnlyBucketTest {

    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private final NavigableMap<String, Integer> sizes = new ConcurrentSkipListMap<>();

    /// The keys in all listings but those of a prune, which ask for the oldest segments.
    private final Set<String> listed = ConcurrentHashMap.newKeySet();

    private volatile boolean deletes;

    @Test
    void aFailedPruneIsReportedAndANewLeaderListsNoOldSegments() throws IOException {
        HttpServer bucket =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        bucket.createContext("/", this::serve);
        bucket.start();
        try {
            BackedUpNode node = BackedUpNode.start(CLUSTERS, "node", sections(bucket));
            Await.until(
                    "a prune fails",
                    LIMIT,
                    () ->
                            node.put("default", "k", "v") > 0
                                    && !node.status("default")
                                            .getMark()
                                            .getPruneFailure()
                                            .isEmpty(),
                    node.cluster()::logTails);
            assertThat(node.run("backup", "status").err())
                    .contains("expired objects cannot be deleted");

            node.cluster().takeAllDown();
            listed.clear();
            node.cluster().startAll();
            node.run("backup", "now").orThrow();
            assertThat(listed)
                    .anyMatch(key -> key.contains("/log-"))
                    .noneMatch(key -> key.contains("/log-000000000001-"));

            deletes = true;
            node.awaitSaved("default");
        } finally {
            bucket.stop(0);
        }
    }

    private static String sections(HttpServer bucket) throws IOException {
        Path credentials =
                Files.writeString(
                        Files.createDirectories(CLUSTERS.directory("keys")).resolve("credentials"),
                        "[default]\naws_access_key_id = key\naws_secret_access_key = secret\n");
        return """
        [backup]
        to = "s3://bucket"
        interval = "1s"
        retention = "2s"
        s3_endpoint = "http://127.0.0.1:%d"
        s3_credentials_path = "%s"
        """
                .formatted(bucket.getAddress().getPort(), credentials);
    }

    private void serve(HttpExchange call) throws IOException {
        String key = call.getRequestURI().getPath().replaceFirst("/bucket/?", "");
        try (call) {
            switch (call.getRequestMethod()) {
                case "PUT" -> {
                    sizes.put(key, call.getRequestBody().readAllBytes().length);
                    call.sendResponseHeaders(200, -1);
                }
                case "DELETE" -> {
                    if (deletes) {
                        sizes.remove(key);
                    }
                    call.sendResponseHeaders(deletes ? 204 : 403, -1);
                }
                default -> {
                    byte[] page = list(call).getBytes(StandardCharsets.UTF_8);
                    call.sendResponseHeaders(200, page.length);
                    call.getResponseBody().write(page);
                }
            }
        }
    }

    private String list(HttpExchange call) {
        String prefix = parameter(call, "prefix");
        Set<String> entries = new LinkedHashSet<>();
        if (!parameter(call, "list-type").isEmpty()) {
            sizes.tailMap(parameter(call, "start-after"), false)
                    .forEach((key, size) -> {
                        if (key.startsWith(prefix)) {
                            entries.add(entry(prefix, key, size));
                        }
                    });
        }
        return "<Result><IsTruncated>false</IsTruncated>" + String.join("", entries) + "</Result>";
    }

    private String entry(String prefix, String key, int size) {
        int slash = key.indexOf('/', prefix.length());
        if (slash >= 0) {
            return "<CommonPrefixes><Prefix>%s/</Prefix></CommonPrefixes>"
                    .formatted(key.substring(0, slash));
        }
        if (!prefix.endsWith("/log-")) {
            listed.add(key);
        }
        return "<Contents><Key>%s</Key><Size>%d</Size></Contents>".formatted(key, size);
    }

    private static String parameter(HttpExchange call, String name) {
        Matcher found = Pattern.compile(name + "=([^&]*)").matcher(call.getRequestURI().getQuery());
        return found.find() ? found.group(1) : "";
    }
}
