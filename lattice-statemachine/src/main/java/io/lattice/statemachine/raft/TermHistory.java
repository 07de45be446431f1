package io.lattice.statemachine.raft;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.HeldDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Remembers a few committed entries of each term, also after the Raft log has been purged: the term's first entry, its
/// last one, and the checksum of its first proposal. A leader sends them with a snapshot, and to a node
/// that is not among its members.
///
/// Raft guarantees that a leader has all committed entries. That fails if a majority is put back from older disk images. Its
/// history then contradicts that of the remaining member: a term ends earlier, or it begins with another proposal, which
/// names a random process. The member must not let such a leader replace its data.
///
/// Every mark is true by itself, so a missing one can only hide a contradiction. The file beside the log is therefore not
/// fsynced, and is ignored if it is damaged. Thread-safe.
public final class TermHistory {
    private static final Logger LOG = LoggerFactory.getLogger(TermHistory.class);

    private static final String FILE = "term-history";

    /// The protobuf field of a snapshot request. Ratis and older nodes ignore it.
    private static final int FIELD = 1002;

    /// Older marks are dropped. That leaves the last thousand terms.
    private static final int MARKS_MAX = 3_000;

    private static final int MARK_BYTES = 3 * Long.BYTES;
    private static final long NO_CHECKSUM = -1;

    /// A committed entry.
    private record Mark(long index, long term, long checksum) {
        /// Returns whether one log can have both entries. Terms never fall along a log.
        boolean fits(Mark other) {
            if (index != other.index) {
                return index < other.index ? term <= other.term : term >= other.term;
            }
            return term == other.term
                    && (checksum == other.checksum
                            || checksum == NO_CHECKSUM
                            || other.checksum == NO_CHECKSUM);
        }
    }

    /// By index. Replaced under this object's monitor, and never changed.
    private volatile NavigableMap<Long, Mark> marks = new TreeMap<>();

    /// The entry that was applied last.
    private volatile @Nullable Mark last;

    private volatile @Nullable Path file;

    /// The latest term whose first proposal has a mark. Used by the apply thread.
    private long checksummedTerm;

    /// Returns the history that is stored beside a log, for comparisons only.
    public static TermHistory read(Path logFolder) throws IOException {
        TermHistory history = new TermHistory();
        history.marks = marksIn(logFolder.resolve(FILE));
        return history;
    }

    private static NavigableMap<Long, Mark> marksIn(Path stored) throws IOException {
        byte[] content = FileTrees.read(stored);
        NavigableMap<Long, Mark> read = new TreeMap<>();
        for (Mark mark : decode(content == null ? new byte[0] : content)) {
            read.put(mark.index(), mark);
        }
        return read;
    }

    /// Reads the marks of earlier processes.
    ///
    /// @param lastIndex the last index in the log or the state. Later entries were lost with the power, and are forgotten
    synchronized void open(Path logFolder, long lastIndex) throws IOException {
        Path stored = logFolder.resolve(FILE);
        NavigableMap<Long, Mark> read = marksIn(stored);
        if (read.higherKey(lastIndex) != null) {
            read.tailMap(lastIndex, false).clear();
            FileTrees.replace(stored, encode(List.copyOf(read.values())));
        }
        checksummedTerm =
                read.values().stream()
                        .filter(mark -> mark.checksum() != NO_CHECKSUM)
                        .mapToLong(Mark::term)
                        .max()
                        .orElse(0);
        marks = read;
        file = stored;
    }

    /// Notes the entry that is applied next, or the last one of a snapshot.
    ///
    /// @param proposal the entry's data; null if it has none, or if that is unknown
    void applied(long term, long index, @Nullable ByteString proposal) {
        if (term == 0) {
            // The start of a log, or of a restored state, is no entry.
            return;
        }
        Mark before = last;
        boolean isFirstProposal = proposal != null && term > checksummedTerm;
        Mark mark =
                new Mark(
                        index,
                        term,
                        proposal != null && isFirstProposal
                                ? checksum(proposal.asReadOnlyByteBuffer())
                                : NO_CHECKSUM);
        if (before != null && before.term() < term) {
            add(List.of(before, mark));
        } else if (isFirstProposal) {
            add(List.of(mark));
        }
        if (isFirstProposal) {
            checksummedTerm = term;
        }
        last = mark;
    }

    /// Describes how an entry of a leader's log contradicts the committed entries; null if it does not.
    public @Nullable String contradiction(long term, long index) {
        return contradiction(new Mark(index, term, NO_CHECKSUM));
    }

    /// Describes how the history in a snapshot request contradicts the committed entries; null if it does not.
    ///
    /// @param term the term of a further committed entry, which may not be applied yet; 0 if there is none
    /// @param index the index of that entry
    public @Nullable String contradiction(Message request, long term, long index) {
        return contradiction(marksOf(request), term, index);
    }

    /// Like [#contradiction(Message, long, long)], for the result of a leader's [#toBytes].
    public @Nullable String contradiction(ByteString history, long term, long index) {
        return contradiction(decode(history.toByteArray()), term, index);
    }

    private @Nullable String contradiction(List<Mark> history, long term, long index) {
        Mark committed = term == 0 ? null : new Mark(index, term, NO_CHECKSUM);
        for (Mark theirs : history) {
            String found = contradiction(theirs);
            found = found == null ? contradiction(committed, theirs) : found;
            if (found != null) {
                return found;
            }
        }
        return null;
    }

    private @Nullable String contradiction(Mark theirs) {
        NavigableMap<Long, Mark> own = marks;
        String found = contradiction(last, theirs);
        found =
                found == null
                        ? contradiction(valueOf(own.floorEntry(theirs.index())), theirs)
                        : found;
        return found == null
                ? contradiction(valueOf(own.higherEntry(theirs.index())), theirs)
                : found;
    }

    private static @Nullable Mark valueOf(Map.@Nullable Entry<Long, Mark> entry) {
        return entry == null ? null : entry.getValue();
    }

    private static @Nullable String contradiction(@Nullable Mark own, Mark theirs) {
        return own == null || theirs.term() == 0 || own.fits(theirs)
                ? null
                : "the leader's entry %d of term %d contradicts this node's committed entry %d of term %d"
                        .formatted(theirs.index(), theirs.term(), own.index(), own.term());
    }

    /// Returns the marks and the entry that was applied last.
    public ByteString toBytes() {
        List<Mark> all = new ArrayList<>(marks.values());
        Mark latest = last;
        if (latest != null) {
            all.add(latest);
        }
        return ByteString.copyFrom(encode(all));
    }

    /// Returns the field that carries this history in a snapshot request.
    public UnknownFieldSet toField() {
        ByteString encoded = ByteString.copyFrom(encode(List.copyOf(marks.values())));
        return UnknownFieldSet.newBuilder()
                .addField(
                        FIELD,
                        UnknownFieldSet.Field.newBuilder().addLengthDelimited(encoded).build())
                .build();
    }

    /// Takes the marks of the entries that an installed snapshot has replaced.
    ///
    /// @param lastIndex the snapshot's last entry
    public void adopt(Message request, long lastIndex) {
        add(marksOf(request).stream().filter(mark -> mark.index() <= lastIndex).toList());
    }

    private static List<Mark> marksOf(Message request) {
        List<ByteString> found =
                request.getUnknownFields().getField(FIELD).getLengthDelimitedList();
        return found.isEmpty() ? List.of() : decode(found.getFirst().toByteArray());
    }

    private synchronized void add(List<Mark> added) {
        NavigableMap<Long, Mark> next = new TreeMap<>(marks);
        for (Mark mark : added) {
            next.merge(
                    mark.index(),
                    mark,
                    (known, _) -> known.checksum() == NO_CHECKSUM ? mark : known);
        }
        while (next.size() > MARKS_MAX) {
            next.pollFirstEntry();
        }
        if (!next.equals(marks)) {
            marks = next;
            save();
        }
    }

    private void save() {
        Path target = file;
        if (target == null) {
            return;
        }
        Path scratch = target.resolveSibling(FILE + ".tmp");
        HeldDirectory.beforeWrite(target);
        try {
            Files.write(scratch, encode(List.copyOf(marks.values())));
            Files.move(scratch, target, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            LOG.warn(
                    "cannot write {}. The file holds no client data, and is written again after the next election. Check this node's disk and its free space.",
                    target,
                    e);
        }
    }

    /// Returns the marks, followed by their checksum.
    private static byte[] encode(List<Mark> all) {
        ByteBuffer bytes = ByteBuffer.allocate(all.size() * MARK_BYTES + Long.BYTES);
        all.forEach(
                mark -> bytes.putLong(mark.index()).putLong(mark.term()).putLong(mark.checksum()));
        return bytes.putLong(checksum(bytes.slice(0, bytes.position()))).array();
    }

    /// Returns no marks if the content is damaged.
    private static List<Mark> decode(byte[] content) {
        ByteBuffer bytes = ByteBuffer.wrap(content);
        int length = content.length - Long.BYTES;
        List<Mark> all = new ArrayList<>();
        if (length >= 0
                && length % MARK_BYTES == 0
                && bytes.getLong(length) == checksum(bytes.slice(0, length))) {
            while (bytes.position() < length) {
                all.add(new Mark(bytes.getLong(), bytes.getLong(), bytes.getLong()));
            }
        }
        return all;
    }

    private static long checksum(ByteBuffer bytes) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes);
        return checksum.getValue();
    }
}
