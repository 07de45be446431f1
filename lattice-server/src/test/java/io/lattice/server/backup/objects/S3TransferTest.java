package io.lattice.server.backup.objects;

import static io.lattice.server.backup.objects.ScriptedServer.respond;
import static io.lattice.server.backup.objects.ScriptedServer.send;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Transfers that meet outages, refusals and proxies.
class S3TransferTest {

    private static final String UPLOAD = "<Result><UploadId>id</UploadId></Result>";

    private final List<String> warnings = new CopyOnWriteArrayList<>();
    private final Map<String, String> environment =
            new HashMap<>(Map.of("AWS_ACCESS_KEY_ID", "key", "AWS_SECRET_ACCESS_KEY", "secret"));
    private Duration retryTime = Duration.ofMinutes(5);
    private ScriptedServer server;

    @AfterEach
    void stopServer() throws IOException {
        if (server != null) {
            server.close();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aBrokenDownloadContinuesAfterAnOutage(boolean knowsRanges) throws IOException {
        ObjectStore store =
                serve((_, client) -> {
                    if (server.requests.size() == 1) {
                        send(client, "HTTP/1.1 200 OK\r\nContent-Length: 8\r\n\r\nhalf");
                    } else if (server.requests.size() < 6) {
                        respond(client, "500 Error", "");
                    } else if (knowsRanges) {
                        respond(client, "206 Partial\r\nContent-Range: bytes 4-7/8", "time");
                    } else {
                        respond(client, "200 OK", "halftime");
                    }
                });

        assertThat(store.open("object")).hasContent("halftime");
        assertThat(server.requests.getLast()).contains("Range: bytes=4-");
        assertThat(warnings.getFirst()).contains("broke off after 4 bytes", "trying again");
    }

    @Test
    void aLargeObjectIsFetchedAheadInRangesThatResume() throws IOException {
        String object = "0123456".repeat(2 << 20);
        CompletableFuture<Void> lastRange = new CompletableFuture<>();
        ObjectStore store =
                serve((request, client) -> {
                    Matcher range = Pattern.compile("bytes=(\\d+)-(\\d+)").matcher(request);
                    if (!range.find()) {
                        respond(client, "200 OK\r\nAccept-Ranges: bytes", object);
                        return;
                    }
                    int start = Integer.parseInt(range.group(1));
                    int last = Integer.parseInt(range.group(2));
                    respond(
                            client,
                            "206 Partial\r\nContent-Range: bytes %d-%d/*".formatted(start, last),
                            object.substring(start, start == 8 << 20 ? start + 5 : last + 1));
                    if (last == object.length() - 1) {
                        lastRange.complete(null);
                    }
                });

        try (InputStream in = store.open("object")) {
            in.skipNBytes(5 << 20);
            assertThat(lastRange).succeedsWithin(Duration.ofMinutes(1));
            assertThat(
                            Arrays.mismatch(
                                    in.readAllBytes(),
                                    object.substring(5 << 20).getBytes(StandardCharsets.UTF_8)))
                    .isEqualTo(-1);
        }
    }

    @Test
    void anObjectOfUnknownSizeCanHave122GiB() {
        assertThat(IntStream.range(0, 10_000).mapToLong(part -> S3Upload.partBytes(0, part)).sum())
                .isGreaterThan(122L << 30);
    }

    @Test
    void retriesEnd() throws IOException {
        retryTime = Duration.ofMillis(1);
        ObjectStore store = serve((_, client) -> respond(client, "500 Error", ""));

        assertThatThrownBy(() -> store.open("object")).hasMessageEndingWith("(HTTP 500)");
        assertThat(server.requests).hasSizeGreaterThan(3);
    }

    @ParameterizedTest
    @CsvSource({"403 Forbidden, InvalidAccessKeyId", "404 Not Found, NoSuchBucket", "'', ''"})
    void aWrongCredentialBucketOrEndpointIsNotWaitedFor(String status, String code)
            throws IOException {
        ObjectStore store =
                serve((_, client) -> {
                    if (!status.isEmpty()) {
                        respond(client, status, error(code));
                    }
                });

        assertThatThrownBy(() -> store.open("object")).hasMessageContaining(code);
        assertThat(warnings).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {100_000, 5 << 20})
    void aRefusedLargeBodyKeepsItsErrorCode(int size) throws IOException {
        ObjectStore store =
                serve((_, client) -> respond(client, "400 Bad Request", error("ExpiredToken")));
        server.readsBodies = false;

        assertThatThrownBy(() -> write(store, size)).hasMessageEndingWith("(ExpiredToken)");
        assertThat(server.requests.getFirst()).contains("100-continue");
    }

    @Test
    void aNodesPartsAreEqualGoInTheBackgroundAndOutlastAnOutage() throws IOException {
        retryTime = Duration.ZERO;
        CompletableFuture<Void> written = new CompletableFuture<>();
        AtomicInteger attempts = new AtomicInteger();
        ObjectStore store =
                serve((request, client) -> {
                    if (request.contains("partNumber=2")) {
                        written.join();
                    }
                    boolean fails =
                            request.contains("partNumber=3") && attempts.incrementAndGet() < 5;
                    respond(
                            client,
                            fails ? "500 Error" : "200 OK",
                            request.startsWith("POST") ? UPLOAD : "");
                });

        try (Upload upload = store.create("object")) {
            upload.expect(9_800L * 6_000_000);
            upload.write(new byte[12_000_001]);
            written.complete(null);
            upload.commit();
        }

        assertThat(server.requests.stream().filter(it -> it.contains("Length: 6000000")).count())
                .isEqualTo(2);
        assertThat(server.requests.getFirst()).contains("encryption: aws:kms", "key-id: alias/a");
        assertThat(server.requests.getLast()).containsSubsequence(">1<", ">2<", ">3<");
    }

    @Test
    void aVersionedBucketIsReportedOnce() throws IOException {
        ObjectStore store =
                serve((_, client) -> respond(client, "200 OK\r\nx-amz-delete-marker: true", ""));

        store.delete("a");
        store.delete("b");

        assertThat(warnings).singleElement().asString().contains("remain as old versions");
    }

    @Test
    void theVariablesOfAmazonsToolsAreRead() throws IOException {
        environment.put("AWS_DEFAULT_REGION", "eu-west-3");
        environment.put("AWS_CA_BUNDLE", "absent.pem");

        write(serve((_, client) -> respond(client, "200 OK", "")), 1);

        assertThat(server.requests.getFirst()).contains("/eu-west-3/s3/", "encryption: aws:kms");
        assertThatThrownBy(() -> open(URI.create("https://" + server.endpoint().getAuthority())))
                .hasMessageContaining("absent.pem: No such file");
    }

    @ParameterizedTest
    @CsvSource({"http, PUT http://s3.invalid/", "https, CONNECT s3.invalid:443"})
    void aProxyGetsItsPassword(String scheme, String line) throws IOException {
        String login = ": Basic YWRhOnBAc3M=";
        server =
                new ScriptedServer((request, client) ->
                        respond(
                                client,
                                request.contains(login)
                                        ? "403 Forbidden"
                                        : "407 Login\r\nProxy-Authenticate: Basic realm=\"proxy\"",
                                ""));
        environment.put(scheme + "_proxy", "http://ada:p%40ss@" + server.endpoint().getAuthority());

        assertThatThrownBy(() -> write(open(URI.create(scheme + "://s3.invalid")), 1))
                .hasMessageContaining("403");
        assertThat(server.requests.getLast()).startsWith(line).contains(login);
    }

    @ParameterizedTest
    @CsvSource({
        "a.own.invalid, DIRECT",
        "own.invalid, DIRECT",
        "town.invalid, HTTP",
        "192.0.2.127, DIRECT",
        "192.0.2.128, HTTP",
        "127.0.0.1, DIRECT"
    })
    void someServersAreExemptFromTheProxy(String host, Proxy.Type expected) throws IOException {
        environment.put("HTTPS_PROXY", "proxy.invalid:3128");
        environment.put("NO_PROXY", ".own.invalid, 192.0.2.0/25");

        ProxyRoute route = ProxyRoute.of("https", new SdkSettings(S3Options.NONE, environment));

        assertThat(route.select(URI.create("https://" + host)).type()).isEqualTo(expected);
    }

    private static String error(String code) {
        return "<Error><Code>" + code + "</Code></Error>";
    }

    private static void write(ObjectStore store, int size) throws IOException {
        try (Upload upload = store.create("object")) {
            upload.write(new byte[size]);
            upload.commit();
        }
    }

    private ObjectStore serve(ScriptedServer.Script script) throws IOException {
        server = new ScriptedServer(script);
        return open(server.endpoint());
    }

    private ObjectStore open(URI endpoint) throws IOException {
        S3Options options =
                new S3Options(endpoint, null, null, null, null, false, "aws:kms", "alias/a");
        return new Location.Bucket("bucket", "prod")
                .open(options, environment, () -> retryTime, warnings::add);
    }
}
