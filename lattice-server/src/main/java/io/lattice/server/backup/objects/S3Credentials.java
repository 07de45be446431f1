package io.lattice.server.backup.objects;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.profiles.Profile;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.auth.StsWebIdentityTokenFileCredentialsProvider;

/// Provides the credentials for a bucket from one source. Unlike the SDK's chain, it never moves on
/// to another source when that one fails. No source keeps a thread or a connection.
///
/// @param origin names the source, for messages
record S3Credentials(String origin, AwsCredentialsProvider source)
        implements AwsCredentialsProvider {

    private static final String KEY = "AWS_ACCESS_KEY_ID";
    private static final String SECRET = "AWS_SECRET_ACCESS_KEY";
    private static final String TOKEN = "AWS_SESSION_TOKEN";

    /// The HTTP client would refuse other characters with a message that quotes the value.
    private static final Pattern FITS_HEADER = Pattern.compile("\\p{Print}*");

    private static final Pattern QUOTED = Pattern.compile("^([\"'])(.*)\\1$");

    /// Thrown when the source has no credentials. Its message is complete.
    static final class UnavailableException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        UnavailableException(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /// Returns why a credentials file is unusable, or null if it has keys.
    static @Nullable String problemOf(Path file, @Nullable String profile) {
        try {
            var _ = fromFile(file, profile);
            return null;
        } catch (RuntimeException e) {
            return S3Failures.reason(e);
        }
    }

    /// Returns the first source that is configured.
    static S3Credentials select(S3Options options, SdkSettings settings) throws IOException {
        Path file = options.credentials();
        if (file != null) {
            // Reading the small file for each request notices every way of replacing it.
            return new S3Credentials(
                    file.toString(), () -> fromFile(file, settings.variable("AWS_PROFILE")));
        }
        if (settings.variable(KEY) != null || settings.variable(SECRET) != null) {
            return new S3Credentials("the environment", () -> keys(settings::variable));
        }
        String tokenFile = settings.variable("AWS_WEB_IDENTITY_TOKEN_FILE");
        if (tokenFile != null) {
            return new S3Credentials(
                    "the web identity",
                    WebIdentity.provider(Path.of(tokenFile), options, settings));
        }
        if (settings.variable("AWS_CONTAINER_CREDENTIALS_FULL_URI") != null
                || settings.variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") != null) {
            // This provider reads its variables from the process's own environment.
            return new S3Credentials(
                    "the pod's identity", ContainerCredentialsProvider.builder().build());
        }
        if (options.instanceCredentials()) {
            return new S3Credentials(
                    "the instance metadata service",
                    InstanceProfileCredentialsProvider.builder()
                            .profileFile(SdkSettings.profileFile())
                            .profileName(SdkSettings.PROFILE)
                            .build());
        }
        throw new IOException(
                "no S3 credentials are configured. Name a credentials file in backup.s3_credentials_path (or with --s3-credentials), or set the environment variables %s and %s."
                        .formatted(KEY, SECRET));
    }

    @Override
    public AwsCredentials resolveCredentials() {
        try {
            return source.resolveCredentials();
        } catch (RuntimeException e) {
            throw new UnavailableException(
                    "no credentials from %s: %s".formatted(origin, S3Failures.reason(e)), e);
        }
    }

    /// Returns the keys of the file's only profile, or else of the named one, or else of `default`.
    private static AwsCredentials fromFile(Path file, @Nullable String named) {
        Map<String, Profile> profiles = profiles(file);
        String name =
                profiles.size() == 1
                        ? profiles.keySet().iterator().next()
                        : Objects.requireNonNullElse(named, "default");
        Profile profile = profiles.get(name);
        if (profile == null) {
            throw new UnavailableException("there is no section [%s]".formatted(name), null);
        }
        Map<String, String> properties = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        profile.properties()
                .forEach((key, value) ->
                        properties.put(key, QUOTED.matcher(value).replaceFirst("$2")));
        return keys(properties::get);
    }

    private static Map<String, Profile> profiles(Path file) {
        try {
            return ProfileFile.builder()
                    .type(ProfileFile.Type.CREDENTIALS)
                    .content(new ByteArrayInputStream(Files.readAllBytes(file)))
                    .build()
                    .profiles();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns the keys in some variables, or in the properties of the same names.
    private static AwsCredentials keys(Function<String, @Nullable String> values) {
        String key = Objects.requireNonNullElse(values.apply(KEY), "");
        String secret = Objects.requireNonNullElse(values.apply(SECRET), "");
        String token = Objects.requireNonNullElse(values.apply(TOKEN), "");
        if (key.isEmpty() || secret.isEmpty()) {
            throw new UnavailableException(
                    "the %s key is missing".formatted(key.isEmpty() ? "access" : "secret"), null);
        }
        if (!FITS_HEADER.matcher(key + token).matches()) {
            throw new UnavailableException(
                    "the access key and the session token must be printable ASCII", null);
        }
        return token.isEmpty()
                ? AwsBasicCredentials.create(key, secret)
                : AwsSessionCredentials.create(key, secret, token);
    }

    /// A class of its own, so that only a web identity loads the client for STS.
    private static final class WebIdentity {

        static AwsCredentialsProvider provider(
                Path tokenFile, S3Options options, SdkSettings settings) throws IOException {
            String role = settings.variable("AWS_ROLE_ARN");
            if (role == null) {
                throw new IOException(
                        "AWS_WEB_IDENTITY_TOKEN_FILE is set, but AWS_ROLE_ARN is not");
            }
            String server = settings.variable("AWS_ENDPOINT_URL_STS");
            URI endpoint = server == null ? null : S3Options.parseEndpoint(server);
            if (server != null && endpoint == null) {
                throw new IOException("AWS_ENDPOINT_URL_STS must be " + S3Options.ENDPOINT_ALLOWED);
            }
            Path ca = endpoint == null ? null : options.ca();
            return StsWebIdentityTokenFileCredentialsProvider.builder()
                    .stsClient(
                            settings.applyTo(StsClient.builder(), endpoint, ca)
                                    .credentialsProvider(AnonymousCredentialsProvider.create())
                                    .build())
                    .webIdentityTokenFile(tokenFile)
                    .roleArn(role)
                    .roleSessionName(
                            Objects.requireNonNullElse(
                                    settings.variable("AWS_ROLE_SESSION_NAME"), "lattice"))
                    .build();
        }
    }
}
