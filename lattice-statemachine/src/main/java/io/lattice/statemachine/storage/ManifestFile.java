package io.lattice.statemachine.storage;

import java.io.FileInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Verifies RocksDB's MANIFEST file, which lists the tables, and the file CURRENT, which names it.
/// Any thread may do so, even while the database is open.
///
/// RocksDB reads these files only when it opens a database. It then takes a record with a damaged
/// length for the end of an interrupted write, and silently opens an earlier state.
///
/// A MANIFEST consists of blocks of 32 KiB. Each holds whole records: a masked CRC32C of the type
/// and the content (4 bytes), the content's length (2 bytes), the type (1 byte) and the content.
public final class ManifestFile {
    static final String CURRENT = "CURRENT";

    private static final Logger LOG = LoggerFactory.getLogger(ManifestFile.class);
    private static final Pattern NAME = Pattern.compile("MANIFEST-\\d+\n");
    private static final int NAME_BYTES_MAX = 64;
    private static final int BLOCK_BYTES = 32 << 10;
    private static final int LENGTH_OFFSET = 4;
    private static final int TYPE_OFFSET = 6;
    private static final int HEADER_BYTES = 7;
    private static final int MASK_ROTATION = 15;
    private static final int MASK_DELTA = 0xa282ead8;

    private ManifestFile() {}

    /// Verifies both files of a database. An incomplete last record is accepted, because its write
    /// may be in flight or may have been interrupted.
    ///
    /// @return the size of the MANIFEST in bytes
    /// @throws DamagedFileException if either file is damaged or missing, or fails to be read twice
    /// @throws StorageException if either file cannot be read for another reason
    public static long verify(Path directory) {
        try {
            while (true) {
                Path manifest = named(directory);
                try {
                    return read(manifest, in -> verifyBlocks(manifest, in));
                } catch (FileNotFoundException e) {
                    if (!Files.notExists(manifest)) {
                        throw e;
                    }
                    // Otherwise RocksDB has just replaced the MANIFEST.
                    if (manifest.equals(named(directory))) {
                        throw new DamagedFileException(
                                directory.resolve(CURRENT),
                                "it names " + manifest.getFileName() + ", which is missing",
                                e);
                    }
                }
            }
        } catch (IOException e) {
            throw new StorageException(
                    "cannot read CURRENT or the MANIFEST in " + directory + ": " + e.getMessage(),
                    e);
        }
    }

    private static Path named(Path directory) throws IOException {
        Path current = directory.resolve(CURRENT);
        if (Files.notExists(current)) {
            throw new DamagedFileException(current, "it is missing", null);
        }
        String content =
                new String(
                        read(current, in -> in.readNBytes(NAME_BYTES_MAX)),
                        StandardCharsets.US_ASCII);
        if (!NAME.matcher(content).matches()) {
            throw new DamagedFileException(current, "it does not name a MANIFEST file", null);
        }
        return directory.resolve(content.strip());
    }

    @FunctionalInterface
    private interface Reading<T> {
        T from(InputStream in) throws IOException;
    }

    /// Reads a file, and tries once more after an I/O error.
    ///
    /// @throws FileNotFoundException if the file cannot be opened, for whatever reason
    private static <T> T read(Path file, Reading<T> reading) throws IOException {
        try {
            try {
                return readOnce(file, reading);
            } catch (IOException first) {
                T content = readOnce(file, reading);
                LOG.warn(
                        "{} was read only at the second attempt: {} (check this node's disk and its kernel log; nothing else needs doing unless this repeats)",
                        file,
                        first.getMessage());
                return content;
            }
        } catch (IOException e) {
            if (e instanceof FileNotFoundException || !RocksFailures.blamesMedium(e)) {
                throw e;
            }
            throw new DamagedFileException(file, "it cannot be read: " + e.getMessage(), e);
        }
    }

    private static <T> T readOnce(Path file, Reading<T> reading) throws IOException {
        // Unlike a channel, this stream does not fail when its thread is interrupted.
        try (InputStream in = new FileInputStream(file.toFile())) {
            return reading.from(in);
        }
    }

    private static long verifyBlocks(Path manifest, InputStream in) throws IOException {
        ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        long offset = 0;
        do {
            block.limit(in.readNBytes(block.array(), 0, BLOCK_BYTES));
            int damaged = firstDamagedRecord(block);
            if (damaged >= 0) {
                throw new DamagedFileException(
                        manifest,
                        "the record at byte " + (offset + damaged) + " fails its checksum",
                        null);
            }
            offset += block.limit();
        } while (block.limit() == BLOCK_BYTES);
        if (offset == 0) {
            throw new DamagedFileException(manifest, "it is empty", null);
        }
        return offset;
    }

    /// Returns the offset of a block's first damaged record, or -1.
    private static int firstDamagedRecord(ByteBuffer block) {
        int start = 0;
        while (start + HEADER_BYTES <= block.limit()) {
            int length = Short.toUnsignedInt(block.getShort(start + LENGTH_OFFSET));
            int end = start + HEADER_BYTES + length;
            if (block.getInt(start) == 0 && length == 0 && block.get(start + TYPE_OFFSET) == 0) {
                // The space was allocated, but not written.
                return -1;
            }
            if (end > block.limit()) {
                return block.limit() == BLOCK_BYTES || endsEarlier(block, start) ? start : -1;
            }
            CRC32C checksum = new CRC32C();
            checksum.update(block.slice(start + TYPE_OFFSET, 1 + length));
            if (masked(checksum) != block.getInt(start)) {
                return start;
            }
            start = end;
        }
        return -1;
    }

    /// Returns whether a record that seems to be cut off is whole, so that its length is wrong.
    private static boolean endsEarlier(ByteBuffer block, int start) {
        CRC32C checksum = new CRC32C();
        for (int at = start + TYPE_OFFSET; at < block.limit(); at++) {
            checksum.update(block.get(at));
            if (masked(checksum) == block.getInt(start)) {
                return true;
            }
        }
        return false;
    }

    private static int masked(CRC32C checksum) {
        return Integer.rotateRight((int) checksum.getValue(), MASK_ROTATION) + MASK_DELTA;
    }
}
