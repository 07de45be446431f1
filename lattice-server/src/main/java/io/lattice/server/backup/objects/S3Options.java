package io.lattice.server.backup.objects;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// How to reach an S3 bucket.
///
/// @param endpoint the server's URL; null for Amazon's
/// @param region null to take it from the environment
/// @param pathStyle whether the bucket's name goes into the path instead of the host name; null to
///     do so exactly if there is an endpoint
/// @param ca the certificates by which to verify the server; null for the system's
/// @param credentials a file in the format of `~/.aws/credentials`; null to take the credentials
///     from the environment
/// @param instanceCredentials whether the instance metadata service may be asked for credentials
/// @param sse the server-side encryption to ask for; null for the bucket's default
/// @param sseKmsKeyId the key for that encryption; null for the server's default
public record S3Options(
        @Nullable URI endpoint,
        @Nullable String region,
        @Nullable Boolean pathStyle,
        @Nullable Path ca,
        @Nullable Path credentials,
        boolean instanceCredentials,
        @Nullable String sse,
        @Nullable String sseKmsKeyId) {

    /// Describes the valid endpoints, for messages.
    public static final String ENDPOINT_ALLOWED =
            "\"https://host\" or \"http://host\", with an optional port";

    /// The options when none is given.
    public static final S3Options NONE = new S3Options(null, null, null, null, null, false);

    /// Creates options that leave server-side encryption to the bucket.
    public S3Options(
            @Nullable URI endpoint,
            @Nullable String region,
            @Nullable Boolean pathStyle,
            @Nullable Path ca,
            @Nullable Path credentials,
            boolean instanceCredentials) {
        this(endpoint, region, pathStyle, ca, credentials, instanceCredentials, null, null);
    }

    /// Returns the endpoint that a text names, or null if it names none.
    public static @Nullable URI parseEndpoint(String text) {
        try {
            URI url = new URI(text).parseServerAuthority();
            boolean valid =
                    ("https".equals(url.getScheme()) || "http".equals(url.getScheme()))
                            && url.getHost() != null
                            && url.getUserInfo() == null
                            && url.getQuery() == null;
            return valid ? url : null;
        } catch (URISyntaxException notAUrl) {
            return null;
        }
    }

    /// Returns why the credentials file is unusable, or null if it has keys or if there is none.
    public @Nullable String credentialsProblem(Map<String, String> environment) {
        return credentials == null
                ? null
                : S3Credentials.problemOf(credentials, environment.get("AWS_PROFILE"));
    }
}
