package io.lattice.server.backup.objects;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/// The root of an [ObjectStore]: a folder, or a prefix in a bucket.
public sealed interface Location {

    /// Describes the valid texts, for messages.
    String ALLOWED = "\"s3://bucket/prefix\" or the path of a folder";

    /// A folder in the file system.
    record Folder(Path path) implements Location {
        @Override
        public String toString() {
            return path.toString();
        }
    }

    /// A prefix in an S3 bucket.
    ///
    /// @param prefix the path below the bucket without slashes at its ends; may be empty
    record Bucket(String name, String prefix) implements Location {

        private static final Pattern FORM =
                Pattern.compile(
                        "(?i:s3)://([A-Za-z0-9][A-Za-z0-9._-]{1,254})((?:/[^/\\p{Cc}?#]+)*+)/?");

        @Override
        public String toString() {
            return "s3://" + name + (prefix.isEmpty() ? "" : "/" + prefix);
        }
    }

    /// Returns the location that a text names, or null if it names none. A folder may be relative.
    static @Nullable Location parse(String text) {
        Matcher bucket = Bucket.FORM.matcher(text);
        if (bucket.matches()) {
            String prefix = bucket.group(2);
            return (prefix + "/").contains("/../") || (prefix + "/").contains("/./")
                    ? null
                    : new Bucket(bucket.group(1), prefix.isEmpty() ? "" : prefix.substring(1));
        }
        try {
            if (text.startsWith("file:///")) {
                return new Folder(Path.of(URI.create(text)));
            }
            // A mistyped URL must not become a folder on the node's own disk.
            boolean isUrl = text.contains(":/") || text.regionMatches(true, 0, "s3:", 0, 3);
            return text.isBlank() || isUrl ? null : new Folder(Path.of(text));
        } catch (IllegalArgumentException notAPath) {
            return null;
        }
    }

    /// Returns this location with a relative folder resolved against a directory.
    default Location from(Path directory) {
        return this instanceof Folder(var path)
                ? new Folder(directory.resolve(path).normalize())
                : this;
    }

    /// Opens the store at this location. Only a bucket loads the S3 client.
    ///
    /// @param environment the variables from which a bucket's region and credentials may come
    default ObjectStore open(S3Options s3, Map<String, String> environment) throws IOException {
        return open(
                s3,
                environment,
                () -> Duration.ZERO,
                LoggerFactory.getLogger(Location.class)::warn);
    }

    /// Opens a store that outlasts an outage of its bucket. A wrong endpoint, bucket or credential
    /// still fails at once.
    ///
    /// @param retryTime how long a request is repeated after a failure that may pass
    /// @param warnings receives problems that fail no call, on any thread
    default ObjectStore open(
            S3Options s3,
            Map<String, String> environment,
            Supplier<Duration> retryTime,
            Consumer<String> warnings)
            throws IOException {
        return switch (this) {
            case Folder(var path) -> new FolderStore(path);
            case Bucket bucket -> S3Store.open(bucket, s3, environment, retryTime, warnings);
        };
    }
}
