package io.lattice.cli.backup.commands;

import io.lattice.server.backup.objects.S3Options;
import io.lattice.server.config.ConfigLoader;
import java.net.URI;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/// The options that say which S3 server has a backup, and how to log in there.
public final class S3Access {
    @Option(
            names = "--s3-endpoint",
            paramLabel = "URL",
            description =
                    "The URL of the S3 server if it is not Amazon's, as in backup.s3_endpoint.")
    private @Nullable String endpoint;

    @Option(
            names = "--s3-region",
            paramLabel = "REGION",
            description = "The bucket's region, as in backup.s3_region.")
    private @Nullable String region;

    @Option(
            names = "--s3-credentials",
            paramLabel = "FILE",
            description = "An AWS credentials file, as in backup.s3_credentials_path.")
    private @Nullable Path credentials;

    @Option(
            names = "--s3-instance-credentials",
            description =
                    "Allow credentials from the instance metadata service, as in backup.s3_instance_credentials.")
    private boolean instanceCredentials;

    /// Returns some settings, overridden by the options that were given.
    ///
    /// @throws ParameterException if an option has an invalid value
    public S3Options over(S3Options defaults, CommandSpec spec) {
        URI server = endpoint == null ? defaults.endpoint() : S3Options.parseEndpoint(endpoint);
        if (endpoint != null && server == null) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid value \"%s\" for --s3-endpoint: expected %s"
                            .formatted(endpoint, S3Options.ENDPOINT_ALLOWED));
        }
        if (region != null && !ConfigLoader.allows("backup.s3_region", region)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid value \"%s\" for --s3-region: expected a name such as eu-west-1"
                            .formatted(region));
        }
        return new S3Options(
                server,
                region != null ? region : defaults.region(),
                defaults.pathStyle(),
                defaults.ca(),
                credentials != null ? credentials : defaults.credentials(),
                instanceCredentials || defaults.instanceCredentials(),
                defaults.sse(),
                defaults.sseKmsKeyId());
    }
}
