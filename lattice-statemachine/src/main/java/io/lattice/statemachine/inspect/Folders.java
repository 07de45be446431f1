package io.lattice.statemachine.inspect;

import com.google.protobuf.ByteString;
import io.lattice.statemachine.storage.KeyCodec;

/// Divides the keys with a prefix into folders. A separator ends a folder's name, unless it is the
/// first byte of the key. Positions refer to stored keys, which begin with their keyspace.
///
/// @param start the position after the prefix
record Folders(int start, byte separator) {
    /// Creates the division that a request asks for.
    ///
    /// @param separator one byte, or empty for a slash
    static Folders of(ByteString prefix, ByteString separator) {
        return new Folders(
                KeyCodec.PREFIX_BYTES + prefix.size(),
                separator.isEmpty() ? (byte) '/' : separator.byteAt(0));
    }

    /// Returns the length of a key's longest folder that is at most `depth` levels below the prefix,
    /// or [#start] if the key is in no folder.
    int end(byte[] key, int depth) {
        int end = start;
        int left = depth;
        for (int at = Math.max(start, KeyCodec.PREFIX_BYTES + 1);
                at < key.length && left > 0;
                at++) {
            if (key[at] == separator) {
                end = at + 1;
                left--;
            }
        }
        return end;
    }
}
