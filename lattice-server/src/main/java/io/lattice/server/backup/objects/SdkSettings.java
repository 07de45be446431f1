package io.lattice.server.backup.objects;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.awscore.client.builder.AwsSyncClientBuilder;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;

/// Configures the SDK's clients explicitly, so that they read nothing from `~/.aws` and discover
/// nothing from the network.
final class SdkSettings {

    /// The name of the only profile in [#profileFile].
    static final String PROFILE = "default";

    private static final int CONNECT_TIMEOUT_MS = 5_000;
    private static final int READ_TIMEOUT_MS = 30_000;
    private static final int ATTEMPTS_MAX = 3;

    static {
        // The SDK parses the user's files even for a client that has a profile of its own.
        System.setProperty("aws.configFile", "/dev/null");
        System.setProperty("aws.sharedCredentialsFile", "/dev/null");
        // Java keeps five idle connections, so most parallel requests would need a handshake.
        System.getProperties().putIfAbsent("http.maxConnections", "128");
        // Otherwise Java does not send a proxy's password when it asks for a tunnel.
        System.getProperties().putIfAbsent("jdk.http.auth.tunneling.disabledSchemes", "");
    }

    private final Map<String, String> environment;
    private final Region region;

    SdkSettings(S3Options options, Map<String, String> environment) {
        this.environment = environment;
        String name =
                options.region() != null
                        ? options.region()
                        : variable("AWS_REGION", "AWS_DEFAULT_REGION");
        this.region = Region.of(Objects.requireNonNullElse(name, "us-east-1"));
    }

    /// Returns the first of some variables that is not blank, without blanks at its ends, or null.
    @Nullable String variable(String... names) {
        return Stream.of(names)
                .map(name -> environment.getOrDefault(name, "").strip())
                .filter(value -> !value.isEmpty())
                .findFirst()
                .orElse(null);
    }

    /// Returns what the SDK gets instead of the user's files.
    static ProfileFile profileFile() {
        return ProfileFile.builder()
                .type(ProfileFile.Type.CONFIGURATION)
                .content("[default]\nignore_configured_endpoint_urls = true\n")
                .build();
    }

    /// Configures a client.
    ///
    /// @param endpoint null for Amazon's
    /// @param ca the certificates by which to verify the server; null for the system's
    <B extends AwsClientBuilder<B, ?> & AwsSyncClientBuilder<B, ?>> B applyTo(
            B builder, @Nullable URI endpoint, @Nullable Path ca) throws IOException {
        boolean plain = endpoint != null && "http".equals(endpoint.getScheme());
        SSLSocketFactory tls = plain ? null : trusting(ca != null ? ca : systemCertificates());
        ProxyRoute route = ProxyRoute.of(plain ? "http" : "https", this);
        builder.httpClient(UrlConnectionHttpClient.create(url -> connection(route, url, tls)));
        builder.region(region);
        // The mode "auto", which a variable could select, asks the instance metadata service.
        builder.defaultsMode(DefaultsMode.STANDARD);
        builder.overrideConfiguration(settings ->
                settings.defaultProfileFile(profileFile())
                        .defaultProfileName(PROFILE)
                        .retryStrategy(
                                AwsRetryStrategy.standardRetryStrategy().toBuilder()
                                        .maxAttempts(ATTEMPTS_MAX)
                                        .build()));
        if (endpoint != null) {
            builder.endpointOverride(endpoint);
        }
        return builder;
    }

    private static HttpURLConnection connection(
            ProxyRoute route, URI url, @Nullable SSLSocketFactory tls) {
        try {
            HttpURLConnection connection = route.open(url);
            connection.setConnectTimeout(CONNECT_TIMEOUT_MS);
            connection.setReadTimeout(READ_TIMEOUT_MS);
            if (tls != null && connection instanceof HttpsURLConnection secure) {
                secure.setSSLSocketFactory(tls);
            }
            return connection;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns the system's file of certificates, or null if it has none. The bundled Java runtime
    /// knows only the authorities from the day of its release.
    private @Nullable Path systemCertificates() {
        String named = variable("AWS_CA_BUNDLE", "SSL_CERT_FILE");
        return named != null
                ? Path.of(named)
                : Stream.of(
                                "/etc/ssl/certs/ca-certificates.crt",
                                "/etc/pki/tls/certs/ca-bundle.crt",
                                "/etc/ssl/ca-bundle.pem")
                        .map(Path::of)
                        .filter(Files::isReadable)
                        .findFirst()
                        .orElse(null);
    }

    /// Returns sockets that trust the certificates in a file, or null for Java's default.
    private static @Nullable SSLSocketFactory trusting(@Nullable Path file) throws IOException {
        if (file == null) {
            return null;
        }
        try {
            KeyStore authorities = KeyStore.getInstance(KeyStore.getDefaultType());
            authorities.load(null, null);
            for (Certificate certificate :
                    CertificateFactory.getInstance("X.509")
                            .generateCertificates(
                                    new ByteArrayInputStream(Files.readAllBytes(file)))) {
                authorities.setCertificateEntry("ca" + authorities.size(), certificate);
            }
            if (authorities.size() == 0) {
                throw new CertificateException("the file is empty");
            }
            TrustManagerFactory trust =
                    TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(authorities);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context.getSocketFactory();
        } catch (GeneralSecurityException e) {
            // The failure's root is what the user is told.
            IOException failure = new IOException(file + " holds no certificates in PEM format");
            failure.addSuppressed(e);
            throw failure;
        }
    }
}
