package io.lattice.cli.setup;

import io.lattice.cli.backup.commands.S3Access;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.S3Options;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tomlj.Toml;
import picocli.CommandLine.Mixin;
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
                    "The location of the continuous backup: s3://bucket/prefix, or the absolute path of a folder that all hosts share. The file of --s3-credentials is copied to each host.")
    private @Nullable String to;

    @Mixin private S3Access access = new S3Access();

    /// The options for S3, once [#check] has accepted them.
    private S3Options s3 = S3Options.NONE;

    boolean isGiven() {
        return to != null;
    }

    void check(CommandSpec spec) {
        s3 = access.over(S3Options.NONE, spec);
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
        return !s3.equals(S3Options.NONE)
                ? "the options for S3 can be used only with --backup s3://bucket/prefix"
                : null;
    }

    private @Nullable String mistakeOfBucket() {
        Path credentials = s3.credentials();
        if ((credentials != null) == s3.instanceCredentials()) {
            return "a backup in S3 needs either --s3-credentials FILE or --s3-instance-credentials";
        }
        return credentials != null
                        && !(Files.isRegularFile(credentials) && Files.isReadable(credentials))
                ? "cannot read the file %s of --s3-credentials".formatted(credentials)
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
                + line("s3_endpoint", s3.endpoint())
                + line("s3_region", s3.region())
                + line("s3_credentials_path", s3.credentials() == null ? null : CREDENTIALS)
                + (s3.instanceCredentials() ? "s3_instance_credentials = true\n" : "");
    }

    private static String line(String key, @Nullable Object value) {
        return value == null
                ? ""
                : "%s = \"%s\"\n".formatted(key, Toml.tomlEscape(value.toString()));
    }

    /// Copies the file that the section names into a host's folder.
    void copyCredentials(Path node) throws IOException {
        Path credentials = s3.credentials();
        if (credentials != null) {
            Path copy = node.resolve(CREDENTIALS);
            FileTrees.createPrivateFile(copy);
            Files.write(copy, Files.readAllBytes(credentials));
        }
    }
}
