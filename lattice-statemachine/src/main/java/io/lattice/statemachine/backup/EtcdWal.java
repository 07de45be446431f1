package io.lattice.statemachine.backup;

import com.google.protobuf.ByteString;
import io.lattice.statemachine.storage.FileTrees;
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

/// Reads the write-ahead log of etcd 3.4 and later, and never modifies it. The log consists of
/// files named `SEQUENCE-INDEX.wal`. Both numbers are hexadecimal, and the index is that of the
/// first entry in the file.
final class EtcdWal {
    private static final Pattern NAME = Pattern.compile("[0-9a-f]{16}-[0-7][0-9a-f]{15}\\.wal");
    private static final int INDEX_FROM = 17;
    private static final int INDEX_TO = 33;

    // The types of records.
    private static final int METADATA = 1;
    private static final int ENTRY = 2;
    private static final int HARD_STATE = 3;
    private static final int SNAPSHOT = 5;

    // The fields of raftpb.Entry, walpb.Snapshot, raftpb.HardState and etcdserverpb.Metadata.
    private static final int ENTRY_TYPE = 1;
    private static final int ENTRY_TERM = 2;
    private static final int ENTRY_INDEX = 3;
    private static final int ENTRY_DATA = 4;
    private static final int SNAPSHOT_INDEX = 1;
    private static final int STATE_TERM = 1;
    private static final int STATE_COMMIT = 3;
    private static final int MEMBER_ID = 1;
    private static final int CLUSTER_ID = 2;

    /// The log files, oldest first. The list is never empty.
    private final List<Path> files;

    /// An entry of the log, which may be uncommitted.
    ///
    /// @param isRequest whether the data is an `InternalRaftRequest`, or nothing for a new leader's
    ///     entry; otherwise it is a `raftpb.ConfChange`
    record Entry(long term, long index, boolean isRequest, ByteString data) {}

    /// Receives the contents of a log in the order in which they were written.
    interface Visitor {
        /// Receives an entry, which replaces all earlier entries with the same or a higher index.
        void entry(Entry entry) throws IOException;

        /// Reports that a snapshot covers the entries up to this index, so the log may lack them.
        default void snapshot(long index) {}

        /// Receives the IDs of the member that wrote the log and of its cluster.
        default void owner(long memberId, long clusterId) {}

        /// Receives the member's term, and the index up to which it knew entries to be committed.
        default void state(long term, long committed) {}
    }

    private EtcdWal(List<Path> files) {
        this.files = files;
    }

    /// Returns the log in a directory, if there is one.
    static Optional<EtcdWal> in(Path directory) throws IOException {
        if (!FileTrees.isDirectory(directory)) {
            return Optional.empty();
        }
        try (Stream<Path> all = Files.list(directory)) {
            List<Path> files =
                    all.filter(file -> NAME.matcher(name(file)).matches()).sorted().toList();
            return files.isEmpty() ? Optional.empty() : Optional.of(new EtcdWal(files));
        }
    }

    /// Returns the log with the files that its directory holds now.
    EtcdWal reopen() throws IOException {
        Path directory = files.getFirst().resolveSibling("");
        return in(directory)
                .orElseThrow(() -> new IOException("the log in " + directory + " is gone"));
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
        switch ((int) item.type()) {
            case ENTRY -> {
                ProtoFields entry = ProtoFields.parse(item.data());
                visitor.entry(
                        new Entry(
                                entry.number(ENTRY_TERM),
                                entry.number(ENTRY_INDEX),
                                entry.number(ENTRY_TYPE) == 0,
                                entry.bytes(ENTRY_DATA)));
            }
            case SNAPSHOT ->
                    visitor.snapshot(ProtoFields.parse(item.data()).number(SNAPSHOT_INDEX));
            case METADATA -> {
                ProtoFields owner = ProtoFields.parse(item.data());
                visitor.owner(owner.number(MEMBER_ID), owner.number(CLUSTER_ID));
            }
            case HARD_STATE -> {
                ProtoFields state = ProtoFields.parse(item.data());
                visitor.state(state.number(STATE_TERM), state.number(STATE_COMMIT));
            }
            default -> {
                // The remaining records only carry a checksum.
            }
        }
    }

    private static long firstIndex(Path file) {
        return Long.parseLong(name(file), INDEX_FROM, INDEX_TO, 16);
    }

    private static String name(Path file) {
        return String.valueOf(file.getFileName());
    }
}
