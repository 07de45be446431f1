package io.lattice.server.backup.objects;

import static io.lattice.server.backup.objects.ScriptedServer.respond;
import static io.lattice.server.backup.objects.ScriptedServer.send;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The store against servers that misbehave, and its sources of credentials. The tests with real
/// servers are in `lattice-it`.
class S3StoreTest {
    private static final Duration LIMIT = Duration.ofSeconds(25);
    private static final Location BUCKET = new Location.Bucket("bucket", "prod");
    private static final Map<String, String> KEYS =
            Map.of("AWS_ACCESS_KEY_ID", "key", "AWS_SECRET_ACCESS_KEY", "secret");

    @TempDir Path directory;

    private ScriptedServer server;

    @AfterEach
    void stopServer() throws IOException {
        server.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Content-Length: 10\r\n\r\nhalf",
                "Content-Length: 10\r\nConnection: close\r\n\r\nhalf",
                "Transfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\n"
            })
    void aBrokenDownloadIsAPlainFailure(String rest) throws IOException {
        ObjectStore store = serve((_, client) -> send(client, "HTTP/1.1 200 OK\r\n" + rest));

        try (InputStream content = store.open("object")) {
            assertThatThrownBy(content::readAllBytes)
                    .isExactlyInstanceOf(IOException.class)
                    .hasMessageContaining("the download broke off after 4 bytes");
        }
    }

    @Test
    void closingAnEndlessDownloadEndsItsConnection() throws IOException {
        ObjectStore store =
                serve((_, client) -> {
                    send(client, "HTTP/1.1 200 OK\r\nContent-Length: 9000000000000\r\n\r\n");
                    while (true) {
                        send(client, "x".repeat(1_000));
                    }
                });

        try (InputStream content = store.open("object")) {
            assertThat(content.read()).isEqualTo('x');
        }

        await().atMost(LIMIT).until(() -> !server.failures.isEmpty());
    }

    @Test
    void anInterruptEndsACallAndItsConnection() throws Exception {
        CompletableFuture<Integer> afterRequest = new CompletableFuture<>();
        ObjectStore store =
                serve((_, client) -> afterRequest.complete(client.getInputStream().read()));
        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        Thread caller =
                Thread.ofPlatform()
                        .start(() -> failure.complete(catchThrowable(() -> store.delete("a"))));
        await().atMost(LIMIT).until(() -> !server.requests.isEmpty());

        caller.interrupt();

        assertThat(failure).succeedsWithin(LIMIT).isInstanceOf(InterruptedIOException.class);
        assertThat(afterRequest).succeedsWithin(LIMIT).isEqualTo(-1);
    }

    @Test
    void aRetrySendsTheSameBodyWithoutTheSdksOwnEncoding() throws IOException {
        AtomicInteger attempts = new AtomicInteger();
        ObjectStore store =
                serve((_, client) ->
                        respond(
                                client,
                                attempts.incrementAndGet() < 3 ? "500 Error" : "200 OK",
                                ""));

        try (Upload upload = store.create("object")) {
            upload.write(new byte[] {'a', 'b', 'c'});
            upload.commit();
        }

        assertThat(server.requests)
                .hasSize(3)
                .allSatisfy(request ->
                        assertThat(request)
                                .startsWith("PUT /bucket/prod/object ")
                                .contains("Content-MD5: kAFQmDzST7DWlj99KOF/cg==")
                                .doesNotContainIgnoringCase("chunked", "checksum")
                                .endsWith("\nabc"));
    }

    @Test
    void anUploadThatHasLostAPartCannotBeCommitted() throws IOException {
        ObjectStore store =
                serve((request, client) ->
                        respond(
                                client,
                                request.startsWith("PUT") ? "400 Bad Request" : "200 OK",
                                "<Result><UploadId>id</UploadId></Result>"));

        try (Upload upload = store.create("object")) {
            assertThatThrownBy(() -> upload.write(new byte[6 << 20]))
                    .hasMessageEndingWith("Bad Request (HTTP 400)");
            assertThatThrownBy(upload::commit).hasMessageEndingWith("the upload has ended");
        }

        assertThat(server.requests.getLast()).startsWith("DELETE /bucket/prod/object?uploadId=id");
    }

    @ParameterizedTest
    @CsvSource({
        "503 Service Unavailable, <html>busy</html>, Service Unavailable (HTTP 503)",
        "404 Not Found, <html>no such page</html>, Not Found (HTTP 404)",
        "301 Moved, <Error><Code>PermanentRedirect</Code></Error>,"
                + " the bucket is in the region eu-west-1 (PermanentRedirect)"
    })
    void aRefusalIsWordedInOneLine(String status, String body, String reason) throws IOException {
        ObjectStore store =
                serve((_, client) ->
                        respond(client, status + "\r\nx-amz-bucket-region: eu-west-1", body));

        assertThatThrownBy(() -> store.open("object"))
                .isExactlyInstanceOf(IOException.class)
                .hasMessage(
                        "cannot read s3://bucket/prod/object at %s: %s", server.endpoint(), reason);
    }

    @Test
    void aListingThatNeverEndsFails() throws IOException {
        String page =
                "<ListBucketResult><IsTruncated>true</IsTruncated>"
                        + "<NextContinuationToken>same</NextContinuationToken></ListBucketResult>";
        ObjectStore store = serve((_, client) -> respond(client, "200 OK", page));

        assertThatThrownBy(() -> store.list("", "", _ -> {}))
                .hasMessageEndingWith(
                        "the server sent an incomplete listing without a valid continuation token");
    }

    @Test
    void aServerThatIsNotS3DoesNotLookLikeAnEmptyBucket() throws IOException {
        ObjectStore store = serve((_, client) -> respond(client, "200 OK", "<html>login</html>"));

        assertThatThrownBy(() -> store.list("", "", _ -> {}))
                .hasMessageEndingWith(
                        "the response is not an S3 listing, so the endpoint may not be an S3 server");
    }

    @Test
    void theEnvironmentGivesKeysTokenAndRegion() throws IOException {
        serveNothing();

        open(
                        null,
                        Map.of(
                                "AWS_ACCESS_KEY_ID", "key\n",
                                "AWS_SECRET_ACCESS_KEY", "secret\n",
                                "AWS_SESSION_TOKEN", "token",
                                "AWS_REGION", "eu-west-1"))
                .delete("object");

        assertThat(server.requests.getFirst())
                .containsPattern("Credential=key/\\d+/eu-west-1/s3/")
                .containsIgnoringCase("x-amz-security-token: token");
    }

    @Test
    void theFileComesFirstAndAVariableSelectsItsSection() throws IOException {
        serveNothing();
        String section = "[%s]\naws_access_key_id = %<s-key\naws_secret_access_key = secret\n";
        Path one = Files.writeString(directory.resolve("one"), section.formatted("only"));
        Path two =
                Files.writeString(
                        directory.resolve("two"),
                        section.formatted("other") + section.formatted("default"));

        open(one, Map.of("AWS_PROFILE", "other", "AWS_ACCESS_KEY_ID", "key")).delete("object");
        open(two, KEYS).delete("object");
        open(two, Map.of("AWS_PROFILE", "other")).delete("object");

        assertThat(server.requests)
                .map(request ->
                        request.replaceAll("(?s).*Credential=([^/]*)/\\d+/us-east-1.*", "$1"))
                .containsExactly("only-key", "default-key", "other-key");
    }

    @ParameterizedTest
    @CsvSource({
        "'', there is no section [default]",
        "[default]|aws_access_key_id = key, the secret key is missing",
        "[default]|credential_process = /bin/false, the access key is missing",
        "[default]|aws_access_key_id = key|  hush|aws_secret_access_key = hush, printable ASCII",
        "key:hush, line 1",
        "[default]|hush, line 2"
    })
    void aBadFileIsNamedWithoutItsSecrets(String lines, String reason) throws IOException {
        serveNothing();
        Path file = Files.writeString(directory.resolve("file"), lines.replace('|', '\n'));

        assertThatThrownBy(() -> open(file, KEYS).delete("object"))
                .isExactlyInstanceOf(IOException.class)
                .hasMessageContainingAll("no credentials from " + file, reason)
                .hasMessageNotContaining("hush");
        assertThat(server.requests).isEmpty();
    }

    @Test
    void aWebIdentityIsExchangedOnceForKeys() throws IOException {
        String keys =
                """
                <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
                <AccessKeyId>role-key</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
                <SessionToken>role-token</SessionToken><Expiration>%s</Expiration>
                </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
                """
                        .formatted(Instant.now().plus(Duration.ofHours(1)));
        server =
                new ScriptedServer((request, client) ->
                        respond(client, "200 OK", request.startsWith("POST") ? keys : ""));
        Path token = Files.writeString(directory.resolve("token"), "pod-token");
        ObjectStore store =
                open(
                        null,
                        Map.of(
                                "AWS_WEB_IDENTITY_TOKEN_FILE", token.toString(),
                                "AWS_ROLE_ARN", "arn:aws:iam::1:role/backup",
                                "AWS_ENDPOINT_URL_STS", server.endpoint().toString()));

        store.delete("a");
        store.delete("b");

        assertThat(server.requests).hasSize(3);
        assertThat(server.requests.getFirst()).contains("WebIdentityToken=pod-token");
        assertThat(server.requests.getLast()).contains("Credential=role-key/", "role-token");
    }

    @Test
    void missingCredentialsAndCertificatesAreNamedAtOnce() throws IOException {
        serveNothing();
        Path ca = Files.writeString(directory.resolve("ca.crt"), "text");
        URI secure = URI.create("https://" + server.endpoint().getAuthority());

        assertThatThrownBy(() -> open(null, Map.of()))
                .hasMessageStartingWith(
                        "cannot use s3://bucket/prod: no S3 credentials are configured");
        assertThatThrownBy(
                        () -> BUCKET.open(new S3Options(secure, null, null, ca, null, false), KEYS))
                .hasMessageEndingWith(ca + " holds no certificates in PEM format");
    }

    private void serveNothing() throws IOException {
        server = new ScriptedServer((_, client) -> respond(client, "200 OK", ""));
    }

    private ObjectStore serve(ScriptedServer.Script script) throws IOException {
        server = new ScriptedServer(script);
        return open(null, KEYS);
    }

    private ObjectStore open(Path credentials, Map<String, String> environment) throws IOException {
        return BUCKET.open(
                new S3Options(server.endpoint(), null, null, null, credentials, false),
                environment);
    }
}
