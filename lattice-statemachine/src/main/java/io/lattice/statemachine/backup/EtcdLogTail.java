package io.lattice.statemachine.backup;

import io.lattice.statemachine.apply.LogPosition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/// The part of an etcd member's log that its database has not applied. The log files also hold
/// entries that a later leader has replaced. A first pass therefore finds the term of each entry
/// that counts, and [#read] streams those entries without holding them in memory.
final class EtcdLogTail {
    private final EtcdWal log;
    private final long applied;

    /// The term of each run of entries, by the index of its first entry. The first run starts with
    /// the last applied entry.
    private final NavigableMap<Long, Long> terms = new TreeMap<>();

    private long last;
    private long snapshot;
    private long memberId;
    private long clusterId;
    private long term;
    private long committed;

    private EtcdLogTail(EtcdWal log, LogPosition applied) {
        this.log = log;
        this.applied = applied.index();
        this.last = applied.index();
        terms.put(applied.index(), applied.term());
    }

    /// Scans a log.
    ///
    /// @param applied the last entry that the database has applied; its term is 0 if unknown
    /// @throws IOException if the log is damaged, or does not continue where the database ends
    static EtcdLogTail of(EtcdWal log, LogPosition applied) throws IOException {
        EtcdLogTail tail = new EtcdLogTail(log, applied);
        log.read(applied.index(), tail.new Scan());
        if (tail.snapshot > applied.index()) {
            throw new IOException(
                    "the database ends at entry %d, but the log continues only after entry %d, as it does while a member installs a snapshot"
                                    .formatted(applied.index(), tail.snapshot)
                            + ". Run etcd again until this member has caught up, or replace the"
                            + " member after the migration");
        }
        return tail;
    }

    private final class Scan implements EtcdWal.Visitor {
        @Override
        public void entry(EtcdWal.Entry entry) throws IOException {
            long index = entry.index();
            if (index > last + 1) {
                throw new IOException(
                        "the log lacks the entries %d to %d".formatted(last + 1, index - 1));
            }
            last = Math.max(applied, index);
            terms.tailMap(Math.max(applied + 1, index), true).clear();
            if (index == applied && termAt(applied) == 0) {
                terms.put(applied, entry.term());
            } else if (index > applied && termAt(index) != entry.term()) {
                terms.put(index, entry.term());
            }
        }

        @Override
        public void snapshot(long index) {
            snapshot = Math.max(snapshot, index);
        }

        @Override
        public void owner(long member, long cluster) {
            memberId = member;
            clusterId = cluster;
        }

        @Override
        public void state(long storedTerm, long storedCommit) {
            term = storedTerm;
            committed = storedCommit;
        }
    }

    /// Returns whether etcd is running again, or has written to the log since the scan.
    boolean hasChanged() throws IOException {
        EtcdWal now = log.reopen();
        return now.isInUse() || !of(now, applied()).termEnds().equals(termEnds());
    }

    /// Returns the last entry that the database has applied.
    LogPosition applied() {
        return new LogPosition(termAt(applied), applied);
    }

    long memberId() {
        return memberId;
    }

    long clusterId() {
        return clusterId;
    }

    /// Returns the highest term that the member has known.
    long term() {
        return Math.max(term, termAt(last));
    }

    /// Returns the index of the last entry that the member knows to be committed.
    long committed() {
        return Math.clamp(committed, applied, end());
    }

    /// Returns the index of the last entry. Entries with a lower term than the database's are left
    /// over from before a snapshot that the member has installed, and do not count.
    private long end() {
        return last > applied && termAt(applied + 1) < termAt(applied) ? applied : last;
    }

    /// Returns the last entry of each term, starting with the term of the last committed entry.
    List<LogPosition> termEnds() {
        List<LogPosition> ends = new ArrayList<>();
        for (Map.Entry<Long, Long> run : terms.headMap(end(), true).entrySet()) {
            Long next = terms.higherKey(run.getKey());
            long index = next == null ? end() : next - 1;
            if (index >= committed()) {
                ends.add(new LogPosition(run.getValue(), index));
            }
        }
        return ends;
    }

    private long termAt(long index) {
        Map.Entry<Long, Long> run = terms.floorEntry(index);
        return run == null ? 0 : run.getValue();
    }

    /// Passes the entries that the database lacks to a visitor, in order, up to an index.
    void read(long toIndex, EtcdWal.Visitor visitor) throws IOException {
        if (toIndex == applied) {
            return;
        }
        long[] next = {applied + 1};
        log.read(
                applied,
                entry -> {
                    long index = entry.index();
                    if (index == next[0] && index <= toIndex && entry.term() == termAt(index)) {
                        next[0]++;
                        visitor.entry(entry);
                    }
                });
        if (next[0] <= toIndex) {
            throw new IOException(
                    "the log has changed while it was read. Make sure that etcd is stopped, and"
                            + " try again");
        }
    }
}
