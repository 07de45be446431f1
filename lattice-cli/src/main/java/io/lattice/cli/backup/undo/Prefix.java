package io.lattice.cli.backup.undo;

import com.google.protobuf.ByteString;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.KeyText;

/// The keys that begin with a text. The empty text stands for all keys.
public record Prefix(String text) {
    /// Names the keys in a message.
    String describe() {
        return text.isEmpty() ? "all keys" : "the prefix \"%s\"".formatted(KeyText.of(start()));
    }

    boolean covers(ByteString key) {
        return text.isEmpty() || key.startsWith(start());
    }

    /// Returns the first key of the range, as a request names it.
    ByteString start() {
        return text.isEmpty() ? EtcdClient.EDGE : ByteString.copyFromUtf8(text);
    }

    /// Returns the end of the range, as a request names it.
    ByteString end() {
        if (text.isEmpty()) {
            return EtcdClient.EDGE;
        }
        byte[] end = start().toByteArray();
        // This cannot overflow, because UTF-8 never contains the byte 0xff.
        end[end.length - 1]++;
        return ByteString.copyFrom(end);
    }
}
