package io.lattice.statemachine.txn;

import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.KeyReader;
import org.jspecify.annotations.Nullable;

/// A key reader that delegates to another one. Subclasses override methods to intercept reads, for
/// example to limit or cancel scans.
public abstract class ForwardingReader implements KeyReader {
    /// The reader that receives the calls.
    protected final KeyReader reader;

    protected ForwardingReader(KeyReader reader) {
        this.reader = reader;
    }

    @Override
    public int keyspace() {
        return reader.keyspace();
    }

    @Override
    public long revision() {
        return reader.revision();
    }

    @Override
    public long compactRevision() {
        return reader.compactRevision();
    }

    @Override
    public byte @Nullable [] get(byte[] key, long revision) {
        return reader.get(key, revision);
    }

    @Override
    public void scan(KeyRange range, long revision, KeyReader.Sink sink) {
        reader.scan(range, revision, sink);
    }

    @Override
    public long count(KeyRange range, long revision) {
        return reader.count(range, revision);
    }
}
