package io.lattice.server.backup.objects;

import com.google.common.base.Ascii;
import com.google.common.base.Strings;
import com.google.common.base.Throwables;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.file.FileSystemException;
import java.security.cert.CertPathBuilderException;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLException;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;

/// Says in a few words why the SDK has failed.
final class S3Failures {

    /// Limits the text that a server can put into a message.
    private static final int TEXT_CHARS_MAX = 300;

    private S3Failures() {}

    /// Returns whether a failure of [S3Calls] is the server's error with a given code.
    static boolean hasCode(IOException failure, String code) {
        return failure.getCause() instanceof AwsServiceException refusal
                && refusal.awsErrorDetails() != null
                && code.equals(refusal.awsErrorDetails().errorCode());
    }

    /// Returns whether a failure of [S3Calls] may pass by itself.
    ///
    /// @param reached whether the server has ever responded
    static boolean isTransient(IOException failure, boolean reached) {
        List<Throwable> chain = Throwables.getCausalChain(failure);
        for (Throwable cause : chain) {
            if (cause instanceof AwsServiceException refusal) {
                int status = refusal.statusCode();
                return (status >= HttpURLConnection.HTTP_INTERNAL_ERROR
                                && status != HttpURLConnection.HTTP_NOT_IMPLEMENTED)
                        || status == HttpURLConnection.HTTP_CLIENT_TIMEOUT
                        || refusal.isThrottlingException()
                        || hasCode(failure, "RequestTimeout");
            }
        }
        // This includes a response that was cut short and cannot be parsed.
        return reached && chain.size() > 1;
    }

    /// Returns whether a refusal has one of S3's error codes.
    static boolean isExplained(AwsServiceException refusal) {
        return refusal.awsErrorDetails() != null
                && !Strings.isNullOrEmpty(refusal.awsErrorDetails().errorCode());
    }

    /// Returns the cause of a failure as one line.
    static String reason(Throwable failure) {
        return Ascii.truncate(describe(failure), TEXT_CHARS_MAX, "...").replaceAll("\\p{Cc}+", " ");
    }

    private static String describe(Throwable failure) {
        List<Throwable> chain = Throwables.getCausalChain(failure);
        Throwable root = chain.getLast();
        String text = Objects.requireNonNullElse(root.getMessage(), root.toString());
        for (Throwable cause : chain) {
            if (cause instanceof S3Credentials.UnavailableException) {
                return String.valueOf(cause.getMessage());
            }
            if (cause instanceof AwsServiceException refusal && refusal.awsErrorDetails() != null) {
                return describe(refusal.statusCode(), refusal.awsErrorDetails());
            }
            if (cause instanceof CertPathBuilderException) {
                return "TLS failed: the server's certificate is from an unknown authority (name its CA in backup.s3_ca_path, or with --s3-ca)";
            }
        }
        return switch (root) {
            case SocketTimeoutException _ -> "the server does not answer";
            case UnknownHostException _ -> "unknown host " + text;
            case FileSystemException e when e.getReason() == null ->
                    text + ": " + FileFailures.reason(e);
            default ->
                    chain.stream().anyMatch(SSLException.class::isInstance)
                            ? "TLS failed: " + text
                            : text;
        };
    }

    private static String describe(int status, AwsErrorDetails error) {
        String code = Objects.requireNonNullElse(error.errorCode(), "");
        String text =
                switch (code) {
                    case "InvalidAccessKeyId" -> "the server does not know the access key";
                    case "SignatureDoesNotMatch" -> "the secret key is wrong";
                    case "NoSuchBucket" -> "the bucket does not exist";
                    case "RequestTimeTooSkewed" -> "this machine's clock differs from the server's";
                    case "PermanentRedirect" ->
                            error.sdkHttpResponse()
                                    .firstMatchingHeader("x-amz-bucket-region")
                                    .map(region -> "the bucket is in the region " + region)
                                    .orElse("the bucket is in another region");
                    case "InvalidObjectState" ->
                            "the object is archived, and must first be restored to a readable storage class";
                    case String none
                            when none.isEmpty() && status == HttpURLConnection.HTTP_FORBIDDEN ->
                            "the credentials are wrong or lack a permission";
                    default ->
                            error.errorMessage() != null
                                    ? error.errorMessage()
                                    : error.sdkHttpResponse().statusText().orElse("refused");
                };
        return "%s (%s)".formatted(text, code.isEmpty() ? "HTTP " + status : code);
    }
}
