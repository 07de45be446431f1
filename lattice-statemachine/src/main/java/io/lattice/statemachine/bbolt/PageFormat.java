package io.lattice.statemachine.bbolt;

import java.nio.ByteBuffer;

/// Defines the on-disk layout of bbolt pages. All numbers are little-endian, and sizes are in
/// bytes. A page starts with a header: its id (8), its kind (2), its number of elements (2), and
/// its number of overflow pages (4).
///
/// | kind | after the header |
/// |---|---|
/// | [#META], pages 0 and 1 | magic, version, page size, flags (4 each), root page, sequence, freelist page, number of pages, transaction id (8 each), FNV-1a hash of these |
/// | [#LEAF] | elements of flags, offset from the element to its key, key length and value length (4 each); then keys and values |
/// | [#BRANCH] | elements of offset, key length (4 each), child page (8); then keys, each the first key of its child |
///
/// A bucket is a leaf element with the flag [#BUCKET]. Its value holds the id of its root page and
/// a sequence (8 each). If that id is 0, the root page follows inline in the value.
final class PageFormat {
    static final int PAGE_BYTES = 4096;
    static final int HEADER_BYTES = 16;
    static final int ELEMENT_BYTES = 16;
    static final int BUCKET_BYTES = 16;

    static final int BRANCH = 1;
    static final int LEAF = 2;
    static final int META = 4;
    static final int FREELIST = 16;

    /// The flag of a leaf element that represents a bucket.
    static final int BUCKET = 1;

    static final int MAGIC = 0xED0CDAED;
    static final int VERSION = 2;

    static final int KIND_AT = 8;
    static final int COUNT_AT = 10;
    static final int OVERFLOW_AT = 12;

    /// The size of a meta page's fields, which follow the page header.
    static final int META_BYTES = 64;

    static final int PAGE_SIZE_AT = HEADER_BYTES + 8;
    static final int ROOT_AT = HEADER_BYTES + 16;
    static final int PAGES_AT = HEADER_BYTES + 40;
    static final int TRANSACTION_AT = HEADER_BYTES + 48;
    static final int CHECKSUM_AT = HEADER_BYTES + 56;

    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    private PageFormat() {}

    static void putHeader(ByteBuffer page, long id, int kind, int count, int overflow) {
        page.putLong(0, id)
                .putShort(KIND_AT, (short) kind)
                .putShort(COUNT_AT, (short) count)
                .putInt(OVERFLOW_AT, overflow);
    }

    /// Computes the checksum that a meta page should have.
    static long checksum(ByteBuffer meta) {
        long hash = FNV_OFFSET;
        for (int i = HEADER_BYTES; i < CHECKSUM_AT; i++) {
            hash = (hash ^ (meta.get(i) & 0xff)) * FNV_PRIME;
        }
        return hash;
    }
}
