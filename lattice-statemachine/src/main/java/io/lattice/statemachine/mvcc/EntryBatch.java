package io.lattice.statemachine.mvcc;

import static io.lattice.statemachine.storage.KeyCodec.putLong;

import io.lattice.proto.command.PublishMember;
import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.proto.etcdserverpb.AlarmResponse;
import io.lattice.statemachine.auth.AuthRecords;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.count.KeyCounts;
import io.lattice.statemachine.keyspace.AgreedMembers;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Keyspaces;
import io.lattice.statemachine.keyspace.LeaseClock;
import io.lattice.statemachine.keyspace.Operations;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.RecordCache;
import io.lattice.statemachine.storage.StoreReader;
import io.lattice.statemachine.storage.WriteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Everything that one log entry changes, collected for one atomic write. Its commands are applied one after the other, each
/// seeing those before it; the store stays untouched until the whole is written. Apply thread only.
public final class EntryBatch {
    /// Writes in one batch, of which each takes some hundred bytes of memory.
    private static final int WRITES_MAX = 50_000;

    /// Changes that are kept for those who watch: as many as the keys of a lease may be of which they are told.
    static final int CHANGES_MAX = 100_000;

    private final WriteBuffer buffer;
    private final Overlay overlay;
    private final StoreMetadata before;
    private final LeaseLinks links;
    private final SweepLimits limits;
    private final Map<Integer, Keyspace> changed = new HashMap<>();
    private final Map<Integer, Long> compactions = new HashMap<>();
    private Map<String, PublishMember> members;
    private AgreedMembers agreedMembers;
    private int featureLevel;
    private @Nullable Keyspace lastUsed;
    private LeaseClock leaseClock;
    private @Nullable List<Change> changes;
    private Operations operations = Operations.NONE;
    private final List<KeyRange> untold = new ArrayList<>();

    /// Begins an entry over the state before it. The buffer must be empty and is the batch's until the write.
    public EntryBatch(
            StoreReader store,
            HeaderCache headers,
            RecordCache records,
            KeyCounts counts,
            WriteBuffer buffer,
            StoreMetadata before,
            LeaseLinks links,
            SweepLimits limits) {
        this.buffer = buffer;
        this.overlay = new Overlay(store, headers, records, counts, before);
        this.before = before;
        this.links = links;
        this.limits = limits;
        this.leaseClock = before.leaseClock();
        this.members = before.members();
        this.agreedMembers = before.agreedMembers();
        this.featureLevel = before.featureLevel();
    }

    /// The keyspace as the entry's commands so far left it.
    public Keyspace keyspace(int id) {
        if (lastUsed != null && lastUsed.id() == id) {
            return lastUsed;
        }
        Keyspace known = changed.get(id);
        lastUsed = known != null ? known : before.keyspaces().get(id);
        return lastUsed;
    }

    /// Begins the next command on a keyspace. One at a time.
    public WriteTxn begin(int keyspace) {
        return new WriteTxn(this, overlay, buffer, links, keyspace(keyspace));
    }

    /// Has [#changes()] kept from here on; called before the first command.
    public void keepChanges() {
        changes = new ArrayList<>();
    }

    /// What the entry changed so far, in the order of revisions within a keyspace; null if nobody
    /// wanted to know, or if it is too much to be kept.
    public @Nullable List<Change> changes() {
        return changes;
    }

    /// Ranges in which [#changes()] lacks deletions, since they are too many for the memory. Those who want to know have to look
    /// them up.
    public List<KeyRange> untold() {
        return untold;
    }

    void leaveUntold(KeyRange range) {
        if (changes != null) {
            untold.add(range);
        }
    }

    int changeCount() {
        return changes == null ? 0 : changes.size();
    }

    void note(long main, byte[] key, byte[] record, byte @Nullable [] previous) {
        List<Change> kept = changesWithRoom();
        if (kept != null) {
            kept.add(Change.of(main, key, record, previous));
        }
    }

    void noteDeletion(long main, byte[] key) {
        List<Change> kept = changesWithRoom();
        if (kept != null) {
            kept.add(Change.ofDeletion(main, key));
        }
    }

    /// Null if none are kept. Who wants to know looks them up then, as for an entry that is written in parts.
    private @Nullable List<Change> changesWithRoom() {
        if (changes != null && changes.size() == CHANGES_MAX) {
            changes = null;
        }
        return changes;
    }

    void truncateChanges(int count) {
        if (changes != null) {
            changes.subList(count, changes.size()).clear();
        }
    }

    void committed(Keyspace keyspace) {
        changed.put(keyspace.id(), keyspace);
        lastUsed = keyspace;
    }

    void count(long puts, long deletions) {
        operations = operations.plus(puts, deletions);
    }

    /// What its commands did so far.
    public Operations operations() {
        return operations;
    }

    /// Sets the compact revision, at once for every later command. The deletion of what it frees is left to the [Compactor].
    public void compact(int keyspace, long revision) {
        committed(keyspace(keyspace).compactedAt(revision));
        compactions.put(keyspace, revision);
    }

    /// Sets the alarms that stand, at once for every later command.
    public void setAlarms(int keyspace, List<AlarmMember> alarms) {
        committed(keyspace(keyspace).withAlarms(alarms));
    }

    /// What members say about themselves, by node id.
    public Map<String, PublishMember> members() {
        return members;
    }

    /// Sets users and roles, at once for every later command.
    public void setAuth(int keyspace, AuthState auth) {
        committed(keyspace(keyspace).withAuth(auth));
    }

    /// Keeps what a member says about itself, replacing what it said before.
    public void publish(PublishMember member) {
        Map<String, PublishMember> changing = new HashMap<>(members);
        changing.put(member.getNodeId(), member);
        members = Map.copyOf(changing);
        buffer.put(Family.META, KeyCodec.member(member.getNodeId()), member.toByteArray());
    }

    /// Forgets what a member said about itself.
    public void unpublish(String nodeId) {
        Map<String, PublishMember> changing = new HashMap<>(members);
        if (changing.remove(nodeId) != null) {
            members = Map.copyOf(changing);
            buffer.delete(Family.META, KeyCodec.member(nodeId));
        }
    }

    /// Who the members are, as the entry's commands so far left them.
    public AgreedMembers agreedMembers() {
        return agreedMembers;
    }

    /// Changes who the members are.
    public void agree(AgreedMembers after) {
        agreedMembers = after;
        buffer.put(Family.META, KeyCodec.agreedMembers(), after.encode().toByteArray());
    }

    /// What all members understand, as the entry's commands so far left it.
    public int featureLevel() {
        return featureLevel;
    }

    /// Raises that.
    public void raiseLevel(int level) {
        featureLevel = level;
        byte[] bytes = new byte[Integer.BYTES];
        KeyCodec.putInt(bytes, 0, level);
        buffer.put(Family.META, KeyCodec.featureLevel(), bytes);
    }

    /// The time by which leases expire, as the entry's commands so far left it.
    public LeaseClock leaseClock() {
        return leaseClock;
    }

    /// Moves that time.
    public void tick(LeaseClock after) {
        leaseClock = after;
    }

    /// Keeps a lease.
    public void putLease(int keyspace, long lease, byte[] value) {
        buffer.put(Family.LEASES, KeyCodec.lease(keyspace, lease), value);
    }

    /// Drops a lease. Its keys are the caller's to delete.
    public void dropLease(int keyspace, long lease) {
        buffer.delete(Family.LEASES, KeyCodec.lease(keyspace, lease));
    }

    /// The deletions that are still being written, as the entry's commands so far left them.
    public Sweeps sweeps() {
        return overlay.sweeps();
    }

    void setSweeps(Sweeps after) {
        overlay.setSweeps(after);
    }

    SweepLimits limits() {
        return limits;
    }

    /// How many keys went with a lease before this entry, at most `max`.
    ///
    /// @param stored how many the store has, deleted ones that are left included
    public int attachedBefore(int keyspace, long lease, int stored, int max) {
        return before.sweeps().concern(keyspace)
                ? overlay.countStored(before.sweeps(), keyspace, lease, stored, max)
                : Math.min(stored, max);
    }

    /// Whether it should be written before the next command: memory is bounded, whatever an entry's commands do.
    ///
    /// How deletions are written depends on it, so it goes by what was changed. What was read differs: only the node that
    /// answers a client reads for the answer.
    public boolean isLarge() {
        return buffer.length() >= limits.partBytes() || buffer.count() >= WRITES_MAX;
    }

    /// Forgets what was only read, if that is much. Between two commands.
    public void makeRoom() {
        overlay.makeRoom();
    }

    /// The highest compact revision set per keyspace.
    public Map<Integer, Long> compactions() {
        return compactions;
    }

    /// Completes the batch with the position of the entry and returns the state that holds once it is written.
    public StoreMetadata finish(long term, long index) {
        return finish(index, term, index);
    }

    /// Completes the batch with only the first commands of the entry: those that follow get a batch of their own.
    ///
    /// @param commands how many are done
    public StoreMetadata finishPart(long index, int commands) {
        StoreMetadata after = finish(index, before.term(), before.index());
        after.writePart(buffer, index, commands);
        return after;
    }

    /// @param entry index of the entry
    /// @param term of the last entry that is applied whole
    /// @param index of that one
    private StoreMetadata finish(long entry, long term, long index) {
        boolean outOfLine = overlay.emit(buffer, entry, links);
        Keyspaces keyspaces = before.keyspaces();
        for (Keyspace keyspace : changed.values()) {
            keyspaces = keyspaces.with(keyspace);
            writeChanged(keyspace, before.keyspaces().get(keyspace.id()));
        }
        boolean begunOrChanged = sweeps() != before.sweeps();
        Sweeps sweeps = begunOrChanged ? sweeps().steppedBefore(entry) : sweeps();
        StoreMetadata after =
                new StoreMetadata(
                        term,
                        index,
                        keyspaces,
                        members,
                        leaseClock,
                        sweeps,
                        agreedMembers,
                        outOfLine || before.outOfLine(),
                        featureLevel);
        if (after.needsNewerFormatThan(before)) {
            after.writeFormat(buffer);
        }
        if (!leaseClock.equals(before.leaseClock())) {
            buffer.put(Family.META, KeyCodec.leaseClock(), leaseClock.encode());
        }
        if (begunOrChanged) {
            after.writeSweeps(buffer);
        }
        byte[] position = new byte[2 * Long.BYTES];
        putLong(position, 0, term);
        putLong(position, Long.BYTES, index);
        buffer.put(Family.META, KeyCodec.appliedPosition(), position);
        return after;
    }

    private void writeChanged(Keyspace after, Keyspace earlier) {
        if (after.revision() != earlier.revision()) {
            putCounter(KeyCodec.revision(after.id()), after.revision());
        }
        if (after.compactRevision() != earlier.compactRevision()) {
            putCounter(KeyCodec.compactRevision(after.id()), after.compactRevision());
        }
        if (!after.alarms().equals(earlier.alarms())) {
            buffer.put(
                    Family.META,
                    KeyCodec.alarms(after.id()),
                    AlarmResponse.newBuilder().addAllAlarms(after.alarms()).build().toByteArray());
        }
        if (after.auth() != earlier.auth()) {
            AuthRecords.write(buffer, after.id(), earlier.auth(), after.auth());
        }
    }

    private void putCounter(byte[] key, long value) {
        byte[] bytes = new byte[Long.BYTES];
        putLong(bytes, 0, value);
        buffer.put(Family.META, key, bytes);
    }
}
