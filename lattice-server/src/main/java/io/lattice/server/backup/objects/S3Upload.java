package io.lattice.server.backup.objects;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.model.CompletedPart;

/// Writes an object to a bucket. An object that fits into one part takes one request, and a larger
/// one becomes a multipart upload. All parts but the last are equal, as some servers demand,
/// unless an object of unknown size exceeds 24 GiB.
///
/// An upload holds one part in memory, and one more for each permit that it takes to send a part in
/// the background. If no permit is free, the writer sends the part itself.
final class S3Upload extends Upload {

    /// S3 allows no more parts.
    private static final int PARTS_MAX = 10_000;

    /// Leaves room for what encryption and the compression of random data add to an expected size.
    private static final int PARTS_PLANNED = 9_800;

    /// S3 allows no smaller parts.
    private static final int PART_BYTES_MIN = 5 << 20;

    private static final int PART_BYTES_MAX = 16 << 20;

    /// An object of unknown size gets larger parts after this many, so that it can have 122 GiB.
    private static final int SMALL_PARTS = 5_000;

    private static final int LATE_PART_BYTES = 20 << 20;

    private final S3Writes writes;
    private final Semaphore background;
    private final List<CompletedPart> sent = new ArrayList<>();
    private final Queue<Task<CompletedPart>> sending = new ArrayDeque<>();
    private PartBuffer buffer = new PartBuffer();

    /// The announced size, or 0.
    private long expectedBytes;

    /// The multipart upload that has begun and is not complete.
    private @Nullable String uploadId;

    /// False after a failure, which may have lost bytes, and after the end.
    private boolean writable = true;

    S3Upload(S3Writes writes, Semaphore background) {
        this.writes = writes;
        this.background = background;
    }

    @Override
    public void expect(long bytes) {
        if (uploadId == null) {
            expectedBytes = Math.max(expectedBytes, bytes);
        }
    }

    /// Returns the size of the part that follows a number of parts.
    static int partBytes(long expectedBytes, int partsBefore) {
        return expectedBytes == 0 && partsBefore >= SMALL_PARTS
                ? LATE_PART_BYTES
                : Math.clamp(expectedBytes / PARTS_PLANNED, PART_BYTES_MIN, PART_BYTES_MAX);
    }

    private int partBytes() {
        return partBytes(expectedBytes, sent.size() + sending.size());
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
            writes.put(buffer);
            return;
        }
        sendPart();
        while (!sending.isEmpty()) {
            sent.add(sending.remove().await());
        }
        sent.sort(Comparator.comparing(CompletedPart::partNumber));
        writes.complete(uploadId, sent);
        uploadId = null;
    }

    /// If the server cannot be told, the parts stay until [ObjectStore#discardUploads].
    @Override
    public void close() throws IOException {
        writable = false;
        sending.forEach(Task::cancel);
        String unfinished = uploadId;
        uploadId = null;
        if (unfinished != null) {
            S3Writes.abort(writes.calls(), unfinished);
        }
    }

    private void requireWritable() throws IOException {
        if (!writable) {
            throw writes.calls().failure("the upload has ended");
        }
    }

    private void sendPart() throws IOException {
        while (!sending.isEmpty() && sending.element().isDone()) {
            sent.add(sending.remove().await());
        }
        int number = sent.size() + sending.size() + 1;
        if (number > PARTS_MAX) {
            throw writes.calls()
                    .failure(
                            "the object needs more than %d parts of %d bytes"
                                    .formatted(PARTS_MAX, partBytes()));
        }
        if (uploadId == null) {
            uploadId = writes.begin();
        }
        String id = uploadId;
        PartBuffer part = buffer;
        // The first part goes alone, so that a refusal ends the upload before more is produced.
        if (number > 1 && background.tryAcquire()) {
            sending.add(Task.start(() -> writes.putPart(id, number, part), background::release));
            buffer = new PartBuffer();
        } else {
            sent.add(writes.putPart(id, number, part));
            buffer.clear();
        }
    }
}
