package io.lattice.statemachine.backup;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Reads the write-ahead log of etcd 3.4 and later, and never modifies it. A restore uses it to
/// find writes that etcd's database lacks; see [UnappliedWrites]. The log consists of files named
/// `SEQUENCE-INDEX.wal`. Both numbers are hexadecimal, and the index is that of the first entry in
/// the file.
final class EtcdWal {
    private static final Pattern NAME = Pattern.compile("[0-9a-f]{16}-[0-7][0-9a-f]{15}\\.wal");
    private static final int INDEX_FROM = 17;
    private static final int INDEX_TO = 33;

    // The types of records that matter here.
    private static final int ENTRY = 2;
    private static final int SNAPSHOT = 5;

    // The fields of raftpb.Entry and walpb.Snapshot.
    private static final int ENTRY_TYPE = 1;
    private static final int ENTRY_INDEX = 3;
    private static final int ENTRY_DATA = 4;
    private static final int SNAPSHOT_INDEX = 1;

    /// The log files, oldest first. The list is never empty.
    private final List<Path> files;

    /// Receives the contents of a log in the order in which they were written.
    interface Visitor {
        /// Receives a log entry, which may be uncommitted. It replaces all earlier entries with the
        /// same or a higher index.
        ///
        /// @param request an `InternalRaftRequest`; empty for a new leader's entry and for a
        ///     membership change
        void entry(long index, ByteString request) throws IOException;

        /// Reports that a snapshot covers the entries up to this index, so the log may lack them.
        void snapshot(long index);
    }

    private EtcdWal(List<Path> files) {
        this.files = files;
    }

    /// Returns the log in a directory, if there is one.
    static Optional<EtcdWal> in(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return Optional.empty();
        }
        try (Stream<Path> all = Files.list(directory)) {
            List<Path> files =
                    all.filter(file -> NAME.matcher(name(file)).matches()).sorted().toList();
            return files.isEmpty() ? Optional.empty() : Optional.of(new EtcdWal(files));
        }
    }

    /// Returns whether a running etcd uses the log. etcd locks the file that it appends to.
    boolean isInUse() throws IOException {
        try (FileChannel newest = FileChannel.open(files.getLast(), StandardOpenOption.READ);
                FileLock lock = newest.tryLock(0, Long.MAX_VALUE, true)) {
            return lock == null;
        }
    }

    /// Reads the files that may have entries from an index on. They may have earlier entries too.
    ///
    /// @throws IOException if one of these files is damaged
    void read(long fromIndex, Visitor visitor) throws IOException {
        int first = files.size() - 1;
        while (first > 0 && firstIndex(files.get(first)) > fromIndex) {
            first--;
        }
        // etcd deletes only log files that a snapshot covers.
        visitor.snapshot(firstIndex(files.get(first)) - 1);
        for (int i = first; i < files.size(); i++) {
            try (WalSegment segment = new WalSegment(files.get(i), i == files.size() - 1)) {
                for (var item = segment.next(); item != null; item = segment.next()) {
                    visit(item, visitor);
                }
            }
        }
    }

    private static void visit(WalSegment.Item item, Visitor visitor) throws IOException {
        if (item.type() == ENTRY) {
            ProtoFields entry = ProtoFields.parse(item.data());
            boolean isRequest = entry.number(ENTRY_TYPE) == 0;
            visitor.entry(
                    entry.number(ENTRY_INDEX),
                    isRequest ? entry.bytes(ENTRY_DATA) : ByteString.EMPTY);
        } else if (item.type() == SNAPSHOT) {
            visitor.snapshot(ProtoFields.parse(item.data()).number(SNAPSHOT_INDEX));
        }
    }

    private static long firstIndex(Path file) {
        return Long.parseLong(name(file), INDEX_FROM, INDEX_TO, 16);
    }

    private static String name(Path file) {
        return String.valueOf(file.getFileName());
    }
}
