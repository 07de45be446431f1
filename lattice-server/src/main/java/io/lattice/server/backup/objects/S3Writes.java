package io.lattice.server.backup.objects;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.AbortMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.CompleteMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.CreateMultipartUploadResponse;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.UploadPartRequest;
import software.amazon.awssdk.services.s3.model.UploadPartResponse;

/// The requests that write one object to a bucket. Thread-safe.
record S3Writes(S3Calls calls, S3Options options) {

    /// A larger body waits for the server's consent. Otherwise a refusal would look like a broken
    /// connection.
    private static final long UNANNOUNCED_BYTES_MAX = 64 << 10;

    /// How long a multipart upload is kept through an outage, because beginning again loses its parts.
    private static final Duration RETRY_TIME = Duration.ofSeconds(75);

    /// Writes a whole object.
    void put(PartBuffer content) throws IOException {
        PutObjectRequest.Builder request =
                PutObjectRequest.builder()
                        .bucket(calls.bucket())
                        .key(calls.key())
                        .contentMD5(content.md5())
                        .serverSideEncryption(options.sse())
                        .ssekmsKeyId(options.sseKmsKeyId());
        calls.run(s3 ->
                send(
                        s3,
                        content,
                        headers ->
                                s3.putObject(
                                        request.overrideConfiguration(headers).build(),
                                        content.body())));
    }

    /// Begins a multipart upload, and returns its id.
    String begin() throws IOException {
        String uploadId = calls.run(this::create).uploadId();
        if (uploadId == null) {
            throw calls.failure("the server returned no id for the multipart upload");
        }
        return uploadId;
    }

    private CreateMultipartUploadResponse create(S3Client s3) {
        return s3.createMultipartUpload(request ->
                request.bucket(calls.bucket())
                        .key(calls.key())
                        .serverSideEncryption(options.sse())
                        .ssekmsKeyId(options.sseKmsKeyId()));
    }

    CompletedPart putPart(String uploadId, int number, PartBuffer content) throws IOException {
        UploadPartRequest.Builder request =
                UploadPartRequest.builder()
                        .bucket(calls.bucket())
                        .key(calls.key())
                        .uploadId(uploadId)
                        .partNumber(number)
                        .contentMD5(content.md5());
        Function<S3Client, UploadPartResponse> upload =
                s3 ->
                        send(
                                s3,
                                content,
                                headers ->
                                        s3.uploadPart(
                                                request.overrideConfiguration(headers).build(),
                                                content.body()));
        String tag = calls.retriedFor(RETRY_TIME).run(upload).eTag();
        return CompletedPart.builder().partNumber(number).eTag(tag).build();
    }

    void complete(String uploadId, List<CompletedPart> parts) throws IOException {
        CompleteMultipartUploadRequest request =
                CompleteMultipartUploadRequest.builder()
                        .bucket(calls.bucket())
                        .key(calls.key())
                        .uploadId(uploadId)
                        .multipartUpload(upload -> upload.parts(parts))
                        .build();
        calls.retriedFor(RETRY_TIME).run(s3 -> s3.completeMultipartUpload(request));
    }

    /// Removes the parts of a multipart upload, if it still exists.
    static void abort(S3Calls calls, String uploadId) throws IOException {
        calls.runUnless("NoSuchUpload", s3 -> s3.abortMultipartUpload(abortOf(calls, uploadId)));
    }

    private static AbortMultipartUploadRequest abortOf(S3Calls calls, String uploadId) {
        return AbortMultipartUploadRequest.builder()
                .bucket(calls.bucket())
                .key(calls.key())
                .uploadId(uploadId)
                .build();
    }

    /// Sends a body. Java's HTTP client drops the error code if a server refuses an announced body,
    /// so such a request is repeated without the announcement.
    private <T> T send(
            S3Client s3, PartBuffer content, Function<AwsRequestOverrideConfiguration, T> request) {
        AwsRequestOverrideConfiguration unannounced =
                AwsRequestOverrideConfiguration.builder().build();
        if (content.size() <= UNANNOUNCED_BYTES_MAX) {
            return request.apply(unannounced);
        }
        try {
            return request.apply(
                    unannounced.toBuilder().putHeader("Expect", "100-continue").build());
        } catch (AwsServiceException refusal) {
            if (S3Failures.isExplained(refusal)) {
                throw refusal;
            }
            try {
                return request.apply(unannounced);
            } catch (SdkClientException broken) {
                // The server has hung up. It refuses a write without a body for the same reasons.
                s3.abortMultipartUpload(abortOf(calls, create(s3).uploadId()));
                refusal.addSuppressed(broken);
                throw refusal;
            }
        }
    }
}
