package io.lattice.server.backup.format;

import com.google.common.io.CountingOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.server.backup.objects.Upload;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.zip.Deflater;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipException;

/// Compresses objects, and reports broken content as a [BadObjectException].
final class Gzip {

    /// The version of the objects' format.
    static final int FORMAT = 1;

    static final int BUFFER_BYTES = 64 << 10;

    private Gzip() {}

    /// Writes something to a stream.
    interface Content {
        void writeTo(OutputStream out) throws IOException;
    }

    /// Appends compressed content to an upload, and commits it.
    ///
    /// @return the compressed size
    static long upload(Upload upload, Content content) throws IOException {
        CountingOutputStream counted = new CountingOutputStream(upload);
        try (Compressor gzip = new Compressor(counted)) {
            OutputStream buffered = new BufferedOutputStream(gzip, BUFFER_BYTES);
            content.writeTo(buffered);
            buffered.flush();
            gzip.finish();
        }
        upload.commit();
        return counted.getCount();
    }

    private static final class Compressor extends GZIPOutputStream {
        Compressor(OutputStream out) throws IOException {
            super(out, BUFFER_BYTES);
            // The leader does this beside its clients' work.
            def.setLevel(Deflater.BEST_SPEED);
        }

        /// Frees the native memory, and neither writes to the upload nor closes it.
        @Override
        public void close() {
            def.end();
        }
    }

    /// Reads something from a stream.
    interface Reader<T> {
        T read(InputStream in) throws IOException;
    }

    /// Reads the decompressed content of an object, and closes the object.
    static <T> T read(String path, InputStream object, Reader<T> reader) throws IOException {
        try (object;
                InputStream in = new GZIPInputStream(object, BUFFER_BYTES)) {
            return reader.read(new BufferedInputStream(in, BUFFER_BYTES));
        } catch (EOFException e) {
            throw new BadObjectException(path, "is cut short", e);
        } catch (ZipException | InvalidProtocolBufferException e) {
            throw new BadObjectException(path, "is damaged: " + e.getMessage(), e);
        }
    }

    /// Checks what the header of every object says.
    static void requireHeader(String path, int format, String ownPath) throws BadObjectException {
        if (format != FORMAT) {
            throw new BadObjectException(
                    path,
                    "has backup format %d, but this version of Lattice reads only format %d. Use the version that wrote the backup, or a newer one."
                            .formatted(format, FORMAT));
        }
        if (!ownPath.equals(path)) {
            throw new BadObjectException(
                    path, "was renamed or overwritten: it has the content of " + ownPath);
        }
    }
}
