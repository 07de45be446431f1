package io.lattice.cli.setup;

import io.lattice.server.backup.objects.Location;
import io.lattice.server.config.ConfigLoader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tomlj.Toml;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/// The options of `lattice init` that become the section `[backup]` of each node's configuration.
final class BackupOptions {
    private static final String CREDENTIALS = "s3-credentials";

    @Option(
            names = "--backup",
            paramLabel = "URL",
            description =
                    "The location of the continuous backup: s3://bucket/prefix, or the absolute path of a folder that all hosts share.")
    private @Nullable String to;

    @Option(
            names = "--s3-credentials",
            paramLabel = "FILE",
            description = "An AWS credentials file, which is copied into each host's folder.")
    private @Nullable Path credentials;

    @Option(
            names = "--s3-instance-credentials",
            description = "Take the credentials from each host's instance metadata service.")
    private boolean instanceCredentials;

    @Option(
            names = "--s3-endpoint",
            paramLabel = "URL",
            description = "The URL of the S3 server, if it is not Amazon's.")
    private @Nullable String endpoint;

    @Option(names = "--s3-region", paramLabel = "REGION", description = "The bucket's region.")
    private @Nullable String region;

    boolean isGiven() {
        return to != null;
    }

    void check(CommandSpec spec) {
        String mistake = mistake();
        if (mistake != null) {
            throw new ParameterException(spec.commandLine(), mistake);
        }
    }

    private @Nullable String mistake() {
        Location location = to == null ? null : Location.parse(to);
        if (location instanceof Location.Bucket) {
            return mistakeOfBucket();
        }
        if (to != null
                && !(location instanceof Location.Folder(var path)
                        && path.isAbsolute()
                        && path.getNameCount() > 0
                        && !path.toString().matches("(?s).*[\\p{Cc}\"'\\\\].*"))) {
            return "invalid value \"%s\" for --backup: expected s3://bucket/prefix, or the absolute path of a folder without quotes or backslashes"
                    .formatted(to);
        }
        if (location instanceof Location.Folder(var path)
                && Stream.of("/var/lib/lattice", "/tmp", "/var/tmp")
                        .anyMatch(path.normalize()::startsWith)) {
            return "the backup cannot be in %s, because it would be lost with the node. Give a folder that all hosts share, or an S3 bucket."
                    .formatted(path);
        }
        return credentials != null || instanceCredentials || endpoint != null || region != null
                ? "the options for S3 can be used only with --backup s3://bucket/prefix"
                : null;
    }

    private @Nullable String mistakeOfBucket() {
        if ((credentials != null) == instanceCredentials) {
            return "a backup in S3 needs either --s3-credentials FILE or --s3-instance-credentials";
        }
        if (credentials != null
                && !(Files.isRegularFile(credentials) && Files.isReadable(credentials))) {
            return "cannot read the file %s of --s3-credentials".formatted(credentials);
        }
        if (endpoint != null && !ConfigLoader.allows("backup.s3_endpoint", endpoint)) {
            return "invalid value \"%s\" for --s3-endpoint: expected a URL such as https://s3.example.com"
                    .formatted(endpoint);
        }
        return region != null && !ConfigLoader.allows("backup.s3_region", region)
                ? "invalid value \"%s\" for --s3-region: expected a name such as eu-west-1"
                        .formatted(region)
                : null;
    }

    /// Returns the section for a configuration file.
    String section() {
        if (to == null) {
            return """
            # There is no backup until every node has this section (docs/backup.md).
            # [backup]
            # to = "s3://bucket/prod"
            """;
        }
        return "[backup]\n"
                + line("to", Location.parse(to))
                + line("s3_endpoint", endpoint)
                + line("s3_region", region)
                + line("s3_credentials_path", credentials == null ? null : CREDENTIALS)
                + (instanceCredentials ? "s3_instance_credentials = true\n" : "");
    }

    private static String line(String key, @Nullable Object value) {
        return value == null
                ? ""
                : "%s = \"%s\"\n".formatted(key, Toml.tomlEscape(value.toString()));
    }

    /// Copies the file that the section names into a host's folder.
    void copyCredentials(Path node) throws IOException {
        if (credentials != null) {
            Path copy =
                    Files.createFile(
                            node.resolve(CREDENTIALS),
                            PosixFilePermissions.asFileAttribute(
                                    PosixFilePermissions.fromString("rw-------")));
            Files.write(copy, Files.readAllBytes(credentials));
        }
    }
}
