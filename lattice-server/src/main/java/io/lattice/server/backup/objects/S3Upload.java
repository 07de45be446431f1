package io.lattice.server.backup.objects;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.CompleteMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.CreateMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.UploadPartRequest;

/// Writes an object to a bucket, holding at most one part in memory. An object that fits into one
/// part takes one request, and a larger one becomes a multipart upload.
final class S3Upload extends Upload {

    /// S3 allows no more parts.
    private static final int PARTS_MAX = 10_000;

    /// S3 allows no smaller parts.
    private static final int SMALL_PART_BYTES = 5 << 20;

    /// Only an object of more than 24 GiB needs more memory. An object can have 122 GiB.
    private static final int SMALL_PARTS = 5_000;

    private static final int LARGE_PART_BYTES = 20 << 20;

    private final S3Calls calls;
    private final List<CompletedPart> parts = new ArrayList<>();
    private final PartBuffer buffer = new PartBuffer();

    /// The multipart upload that has begun and is not complete.
    private @Nullable String uploadId;

    /// False after a failure, which may have lost bytes, and after the end.
    private boolean writable = true;

    S3Upload(S3Calls calls) {
        this.calls = calls;
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, bytes.length);
        requireWritable();
        for (int done = 0; done < length; ) {
            if (buffer.size() == partBytes()) {
                writable = false;
                sendPart();
                writable = true;
            }
            int count = Math.min(length - done, partBytes() - buffer.size());
            buffer.append(bytes, offset + done, count);
            done += count;
        }
    }

    @Override
    public void commit() throws IOException {
        requireWritable();
        writable = false;
        if (uploadId == null) {
            PutObjectRequest request =
                    PutObjectRequest.builder()
                            .bucket(calls.bucket())
                            .key(calls.key())
                            .contentMD5(buffer.md5())
                            .build();
            RequestBody body = buffer.body();
            calls.run(s3 -> s3.putObject(request, body));
            return;
        }
        sendPart();
        CompleteMultipartUploadRequest request =
                CompleteMultipartUploadRequest.builder()
                        .bucket(calls.bucket())
                        .key(calls.key())
                        .uploadId(uploadId)
                        .multipartUpload(upload -> upload.parts(parts))
                        .build();
        calls.run(s3 -> s3.completeMultipartUpload(request));
        uploadId = null;
    }

    /// If the server cannot be told, the parts stay until [ObjectStore#discardUploads].
    @Override
    public void close() throws IOException {
        writable = false;
        String unfinished = uploadId;
        uploadId = null;
        if (unfinished != null) {
            abort(calls, unfinished);
        }
    }

    /// Removes the parts of a multipart upload, if it still exists.
    static void abort(S3Calls calls, String uploadId) throws IOException {
        calls.runUnless(
                "NoSuchUpload",
                s3 ->
                        s3.abortMultipartUpload(request ->
                                request.bucket(calls.bucket())
                                        .key(calls.key())
                                        .uploadId(uploadId)));
    }

    private void requireWritable() throws IOException {
        if (!writable) {
            throw calls.failure("the upload has ended");
        }
    }

    private int partBytes() {
        return parts.size() < SMALL_PARTS ? SMALL_PART_BYTES : LARGE_PART_BYTES;
    }

    private void sendPart() throws IOException {
        if (parts.size() == PARTS_MAX) {
            throw calls.failure("the object needs more than %d parts".formatted(PARTS_MAX));
        }
        if (uploadId == null) {
            CreateMultipartUploadRequest request =
                    CreateMultipartUploadRequest.builder()
                            .bucket(calls.bucket())
                            .key(calls.key())
                            .build();
            uploadId = calls.run(s3 -> s3.createMultipartUpload(request)).uploadId();
            if (uploadId == null) {
                throw calls.failure("the server has not begun a multipart upload");
            }
        }
        int number = parts.size() + 1;
        UploadPartRequest request =
                UploadPartRequest.builder()
                        .bucket(calls.bucket())
                        .key(calls.key())
                        .uploadId(uploadId)
                        .partNumber(number)
                        .contentMD5(buffer.md5())
                        .build();
        RequestBody body = buffer.body();
        String tag = calls.run(s3 -> s3.uploadPart(request, body)).eTag();
        parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
        buffer.clear();
    }
}
