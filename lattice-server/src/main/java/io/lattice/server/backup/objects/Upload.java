package io.lattice.server.backup.objects;

import java.io.IOException;
import java.io.OutputStream;

/// The content of an object that is being written. The object appears whole or not at all. Closing
/// an upload that was not committed discards it.
public abstract class Upload extends OutputStream {

    /// Announces an upper estimate of the object's size, before its first megabyte is written.
    /// Without it, an object in a bucket can have 122 GiB. It does not block.
    public void expect(long bytes) {}

    /// Makes the object visible and durable. If this fails, the object may exist nevertheless.
    public abstract void commit() throws IOException;

    @Override
    public abstract void write(byte[] bytes, int offset, int length) throws IOException;

    @Override
    public final void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public abstract void close() throws IOException;
}
