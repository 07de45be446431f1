package io.lattice.server.backup.objects;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.DeleteObjectResponse;
import software.amazon.awssdk.services.s3.model.ListMultipartUploadsRequest;
import software.amazon.awssdk.services.s3.model.ListMultipartUploadsResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.ListPartsRequest;
import software.amazon.awssdk.services.s3.model.ListPartsResponse;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.ObjectStorageClass;
import software.amazon.awssdk.services.s3.model.Part;
import software.amazon.awssdk.services.s3.model.S3Object;

/// Keeps objects below a prefix in an S3 bucket. It uses only those parts of the protocol that
/// other vendors' servers share with Amazon's.
final class S3Store implements ObjectStore {

    /// A folder without objects, which is listed only for the date of the response.
    private static final String NO_FOLDER = "_clock";

    /// How many parts all uploads together may send while they fill their next ones.
    private static final int BACKGROUND_PARTS_MAX = 3;

    private final S3Client client;
    private final Location.Bucket bucket;
    private final S3Options options;
    private final Retries retries;
    private final Consumer<String> warnings;
    private final Semaphore backgroundParts = new Semaphore(BACKGROUND_PARTS_MAX);
    private final AtomicBoolean warnedOfVersions = new AtomicBoolean();

    private S3Store(
            S3Client client,
            Location.Bucket bucket,
            S3Options options,
            Supplier<Duration> retryTime,
            Consumer<String> warnings) {
        this.client = client;
        this.bucket = bucket;
        this.options = options;
        this.retries = new Retries(retryTime, warnings);
        this.warnings = warnings;
    }

    /// Opens a store without contacting the server.
    static ObjectStore open(
            Location.Bucket bucket,
            S3Options options,
            Map<String, String> environment,
            Supplier<Duration> retryTime,
            Consumer<String> warnings)
            throws IOException {
        try {
            SdkSettings settings = new SdkSettings(options, environment);
            S3Client client =
                    settings.applyTo(S3Client.builder(), options.endpoint(), options.ca())
                            .credentialsProvider(S3Credentials.select(options, settings))
                            .forcePathStyle(
                                    Objects.requireNonNullElse(
                                            options.pathStyle(), options.endpoint() != null))
                            // The SDK's default checksums and encoding break other servers.
                            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                            .serviceConfiguration(s3 ->
                                    s3.chunkedEncodingEnabled(false).expectContinueEnabled(false))
                            .build();
            return new S3Store(client, bucket, options, retryTime, warnings);
        } catch (IOException | RuntimeException e) {
            throw new IOException("cannot use %s: %s".formatted(bucket, S3Failures.reason(e)), e);
        }
    }

    @Override
    public Upload create(String path) {
        return new S3Upload(new S3Writes(calls("write", keyOf(path)), options), backgroundParts);
    }

    @Override
    public InputStream open(String path) throws IOException {
        try {
            return RangedDownload.open(calls("read", keyOf(path)));
        } catch (IOException e) {
            throw S3Failures.hasCode(e, "NoSuchKey")
                    ? new BadObjectException(path, "is missing", e)
                    : e;
        }
    }

    @Override
    public Page page(String folder, String prefix, String after, String token) throws IOException {
        String parent = prefixOf(folder);
        S3Calls calls = calls("list", parent);
        ListObjectsV2Request request =
                ListObjectsV2Request.builder()
                        .bucket(bucket.name())
                        .prefix(parent + prefix)
                        .delimiter("/")
                        .startAfter(after.isEmpty() ? null : parent + after)
                        .continuationToken(token.isEmpty() ? null : token)
                        .build();
        ListObjectsV2Response page = calls.run(s3 -> s3.listObjectsV2(request));
        if (page.isTruncated() == null && page.name() == null) {
            throw calls.failure(
                    "the response is not an S3 listing, so the endpoint may not be an S3 server");
        }
        List<Entry> entries = new ArrayList<>();
        for (S3Object object : page.contents()) {
            boolean archived =
                    object.storageClass() == ObjectStorageClass.GLACIER
                            || object.storageClass() == ObjectStorageClass.DEEP_ARCHIVE;
            entries.add(new Entry(nameOf(object.key(), parent), false, object.size(), !archived));
        }
        for (CommonPrefix inner : page.commonPrefixes()) {
            entries.add(new Entry(nameOf(inner.prefix(), parent), true, 0, true));
        }
        // A copy of a folder may contain its unfinished files.
        entries.removeIf(entry ->
                entry.name().compareTo(after) <= 0
                        || entry.name().endsWith(FolderStore.UNFINISHED));
        if (!Boolean.TRUE.equals(page.isTruncated())) {
            return new Page(entries, "");
        }
        String next = page.nextContinuationToken();
        if (next == null || next.isEmpty() || next.equals(token)) {
            throw calls.failure(
                    "the server sent an incomplete listing without a valid continuation token");
        }
        return new Page(entries, next);
    }

    @Override
    public void delete(String path) throws IOException {
        deleteKey(keyOf(path));
    }

    private void deleteKey(String key) throws IOException {
        S3Calls calls = calls("delete", key);
        // Amazon's server reports success for a missing object, but not every server does.
        DeleteObjectResponse response =
                calls.runUnless(
                        "NoSuchKey",
                        s3 ->
                                s3.deleteObject(request ->
                                        request.bucket(calls.bucket()).key(calls.key())));
        if (response != null
                && Boolean.TRUE.equals(response.deleteMarker())
                && !warnedOfVersions.getAndSet(true)) {
            warnings.accept(
                    "the bucket %s is versioned, so deleted objects remain as old versions, including the data of erased tenants. To remove them, add a lifecycle rule that expires noncurrent versions."
                            .formatted(bucket.name()));
        }
    }

    /// Some servers, such as SeaweedFS, go on listing a folder whose objects are deleted.
    @Override
    public void removeEmptyFolder(String folder) throws IOException {
        List<Entry> entries = new ArrayList<>();
        list(folder, "", entries::add);
        if (entries.isEmpty()) {
            deleteKey(prefixOf(folder));
        }
    }

    /// Looks at the first page of the listing only. The next call removes what lies beyond it.
    @Override
    public void discardUploads(String folder, Instant before) throws IOException {
        String prefix = prefixOf(folder);
        ListMultipartUploadsRequest request =
                ListMultipartUploadsRequest.builder().bucket(bucket.name()).prefix(prefix).build();
        // This error is rclone's way of saying that the bucket has had no uploads.
        ListMultipartUploadsResponse page =
                calls("list the uploads in", prefix)
                        .runUnless("NoSuchUpload", s3 -> s3.listMultipartUploads(request));
        if (page == null) {
            return;
        }
        for (MultipartUpload upload : page.uploads()) {
            S3Calls calls = calls("discard the upload of", upload.key());
            if (upload.key().startsWith(prefix)
                    && upload.key().indexOf('/', prefix.length()) < 0
                    && beganBefore(calls, upload, before)) {
                S3Writes.abort(calls, upload.uploadId());
            }
        }
    }

    private static boolean beganBefore(S3Calls calls, MultipartUpload upload, Instant time)
            throws IOException {
        if (upload.initiated() != null) {
            return upload.initiated().isBefore(time);
        }
        // SeaweedFS 4.18 dates only the parts. An upload without parts takes up no space.
        ListPartsRequest request =
                ListPartsRequest.builder()
                        .bucket(calls.bucket())
                        .key(calls.key())
                        .uploadId(upload.uploadId())
                        .maxParts(1)
                        .build();
        ListPartsResponse first = calls.runUnless("NoSuchUpload", s3 -> s3.listParts(request));
        return first != null
                && first.parts().stream()
                        .map(Part::lastModified)
                        .anyMatch(written -> written != null && written.isBefore(time));
    }

    @Override
    public @Nullable Instant clock() throws IOException {
        String prefix = prefixOf(NO_FOLDER);
        ListObjectsV2Request request =
                ListObjectsV2Request.builder().bucket(bucket.name()).prefix(prefix).build();
        Optional<String> date =
                calls("list", prefix)
                        .run(s3 -> s3.listObjectsV2(request))
                        .sdkHttpResponse()
                        .firstMatchingHeader("Date");
        try {
            return date.map(text -> DateTimeFormatter.RFC_1123_DATE_TIME.parse(text, Instant::from))
                    .orElse(null);
        } catch (DateTimeParseException notADate) {
            return null;
        }
    }

    @Override
    public void close() {
        client.close();
    }

    private S3Calls calls(String verb, String key) {
        return new S3Calls(client, retries, verb, bucket.name(), key);
    }

    private String keyOf(String path) {
        return bucket.prefix().isEmpty() ? path : bucket.prefix() + "/" + path;
    }

    private String prefixOf(String folder) {
        return keyOf(folder.isEmpty() ? "" : folder + "/");
    }

    /// Returns what follows the prefix, without the slash that ends a folder.
    private static String nameOf(String key, String prefix) {
        String name = key.startsWith(prefix) ? key.substring(prefix.length()) : "";
        return name.endsWith("/") ? name.substring(0, name.length() - 1) : name;
    }
}
