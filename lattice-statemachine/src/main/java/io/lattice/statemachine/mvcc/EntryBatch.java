package io.lattice.statemachine.mvcc;

import static io.lattice.statemachine.storage.KeyCodec.putLong;

import io.lattice.proto.command.PublishMember;
import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.proto.history.KeyChange;
import io.lattice.proto.history.TimeMark;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.count.KeyCounts;
import io.lattice.statemachine.keyspace.AgreedMembers;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Keyspaces;
import io.lattice.statemachine.keyspace.LeaseClock;
import io.lattice.statemachine.keyspace.Operations;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.RecordCache;
import io.lattice.statemachine.storage.StoreReader;
import io.lattice.statemachine.storage.WriteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Collects all changes of one Raft log entry for a single atomic write to the store. An entry can
/// hold many commands, from different clients. They are applied in order, and each sees the effects
/// of the earlier ones. The store itself is unchanged until the batch is written. An entry may
/// change several keyspaces (the isolated key sets of tenants).
///
/// An entry that writes more than the limit in [SweepLimits] can be split between two commands, and
/// then uses one instance for each part. Only the apply thread uses this class.
public final class EntryBatch {
    /// The limit on writes per batch. Each write takes a few hundred bytes of memory.
    private static final int WRITES_MAX = 50_000;

    /// The limit on changes kept for watchers. It equals the largest number of a lease's keys whose
    /// deletion is reported to watchers directly.
    static final int CHANGES_MAX = 100_000;

    /// The limit on the bytes of the keys that one step of an erasure deletes.
    private static final int ERASED_BYTES_MAX = 1 << 20;

    private final StoreReader store;
    private final WriteBuffer buffer;
    private final Overlay overlay;
    private final StoreMetadata before;
    private final LeaseLinks links;
    private final SweepLimits limits;
    private final long second;
    private final Map<Integer, Keyspace> changed = new HashMap<>();
    private final Map<Integer, Long> compactions = new HashMap<>();
    private final Set<Integer> erased = new HashSet<>();
    private Map<String, PublishMember> members;
    private AgreedMembers agreedMembers;
    private int featureLevel;
    private @Nullable Keyspace lastUsed;
    private LeaseClock leaseClock;
    private @Nullable List<Change> changes;
    private Operations operations = Operations.NONE;
    private final List<KeyRange> untold = new ArrayList<>();

    /// Starts a batch on top of the state before the log entry. The buffer must be empty, and the
    /// batch owns it until it is written.
    ///
    /// @param second the leader's wall clock in the entry, or 0 if the entry has none
    public EntryBatch(
            StoreReader store,
            HeaderCache headers,
            RecordCache records,
            KeyCounts counts,
            WriteBuffer buffer,
            StoreMetadata before,
            LeaseLinks links,
            SweepLimits limits,
            long second) {
        this.store = store;
        this.second = second;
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

    /// Returns the state of a keyspace after the commands applied so far.
    public Keyspace keyspace(int id) {
        if (lastUsed != null && lastUsed.id() == id) {
            return lastUsed;
        }
        Keyspace known = changed.get(id);
        lastUsed = known != null ? known : before.keyspaces().get(id);
        return lastUsed;
    }

    /// Starts the write transaction of the next command. Only one transaction may be open at a
    /// time.
    public WriteTxn begin(int keyspace) {
        return new WriteTxn(this, overlay, buffer, links, keyspace(keyspace));
    }

    /// Enables the collection of [#changes()]. Call this before the first command.
    public void keepChanges() {
        changes = new ArrayList<>();
    }

    /// Returns the key changes so far, in revision order within each keyspace. Returns null if
    /// collection was not enabled or there are too many changes to keep.
    public @Nullable List<Change> changes() {
        return changes;
    }

    /// Returns the ranges whose deletions are missing from [#changes()] because they are too many
    /// to hold in memory. Watchers must read those deletions from the history.
    public List<KeyRange> untold() {
        return untold;
    }

    /// Makes the watchers of a range read this batch's changes from the history.
    public void leaveUntold(KeyRange range) {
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

    /// Returns the list to add a change to, or null if changes are not kept. Watchers then read the
    /// history, as they do for an entry that is written in several batches.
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

    /// Returns a keyspace that has just got another revision, after writing a time mark if that
    /// revision is the first in its second.
    Keyspace timed(Keyspace keyspace) {
        return marked(keyspace, keyspace.revision(), second);
    }

    private Keyspace marked(Keyspace keyspace, long revision, long at) {
        if (at <= keyspace.markedSecond()) {
            return keyspace;
        }
        TimeMarks.put(buffer, keyspace.id(), revision, at);
        return keyspace.markedAt(at);
    }

    /// Gives the revisions from one on the time of this entry.
    public void markTime(int keyspace, long revision) {
        committed(marked(keyspace(keyspace), revision, second));
    }

    /// Stores an imported time mark, unless the keyspace has one that is as recent.
    public void importTime(int keyspace, TimeMark mark) {
        committed(marked(keyspace(keyspace), mark.getRevision(), mark.getSecond()));
    }

    /// Stores an imported change, which must come after all changes of the keyspace.
    ///
    /// @param told whether watchers get the change directly; the batch must then have all of its revision
    public void importChange(int keyspace, KeyChange change, boolean told) {
        PendingKey pending = overlay.touch(KeyCodec.current(keyspace, change.getKey()));
        byte[] record = PortableChanges.record(change);
        Events.write(
                buffer, PortableChanges.revision(change), pending.key(), pending.live(), record);
        if (told) {
            note(change.getRevision(), pending.key(), record, pending.live());
            committed(keyspace(keyspace).atRevision(change.getRevision()));
        }
        pending.change(change.getDeleted() ? null : record, change.getRevision());
        if (change.getLease() != 0) {
            links.attached(change.getLease(), pending.key());
        }
        raiseRevision(keyspace, change.getRevision());
    }

    /// Returns whether this batch has changed a keyspace's residence. The store then lacks the
    /// latest steps of its import.
    public boolean hasChangedResidence(int keyspace) {
        return !keyspace(keyspace).residence().equals(before.keyspace(keyspace).residence());
    }

    /// Removes some imported changes from the end of the keyspace's last revision. The revision's
    /// number stays in use. The caller must check [#hasChangedResidence] first.
    ///
    /// @param last the last change that is stored
    /// @param leases receives the leases of the keys that return
    /// @return the sub-revision at which to continue, or -1 if no change is left
    public int dropImported(int keyspace, Revision last, LongConsumer leases) {
        return new UnfinishedRevision(store, overlay, buffer, keyspace)
                .dropFrom(last, limits.step(), leases);
    }

    /// Raises the revision of a keyspace without a change, unless it is that high already.
    public void raiseRevision(int keyspace, long revision) {
        Keyspace known = keyspace(keyspace);
        if (revision > known.revision()) {
            if (known.revision() == before.keyspace(keyspace).revision()) {
                leaveUntold(KeyRange.all(keyspace));
            }
            committed(known.atRevision(revision));
        }
    }

    /// Sets the residence, which takes effect for the next command. The [Compactor] later deletes
    /// the history that the end of a move releases.
    public void setResidence(int keyspace, Residence residence) {
        committed(keyspace(keyspace).withResidence(residence));
        compactions.put(keyspace, keyspace(keyspace).compactRevision());
    }

    /// Deletes the next live keys of a keyspace that is being erased, without any history. Deleting
    /// them one by one keeps the key counts, the caches and the keys of leases right.
    ///
    /// @param behind the last key that was deleted before, or empty
    /// @return the last deleted key, or null if no key is left
    public byte @Nullable [] eraseKeys(int keyspace, byte[] behind) {
        setSweeps(sweeps().without(keyspace));
        byte[] lower = behind.length == 0 ? KeyCodec.keyspaceStart(keyspace) : behind;
        SequencedMap<byte[], byte[]> found = new TreeMap<>(Arrays::compareUnsigned);
        long[] bytes = {0};
        boolean[] full = {false};
        overlay.scan(
                KeyRange.between(lower, KeyCodec.keyspaceEnd(keyspace)),
                VisibleKeys.LATEST,
                RecordPart.HEADER,
                (key, header) -> {
                    found.put(key, header);
                    bytes[0] += key.length;
                    full[0] = found.size() >= limits.step() || bytes[0] >= ERASED_BYTES_MAX;
                    return !full[0];
                });
        long revision = keyspace(keyspace).revision();
        found.forEach((key, header) -> overlay.touch(key, header).change(null, revision));
        return full[0] ? found.lastEntry().getKey() : null;
    }

    /// Deletes all that is left of a keyspace after [#eraseKeys] and [#dropLeases]. It is then as if
    /// it had never been written to.
    public void erase(int keyspace) {
        for (Family family : List.of(Family.VERSIONS, Family.EVENTS, Family.META)) {
            buffer.deleteRange(
                    family, KeyCodec.keyspaceStart(keyspace), KeyCodec.keyspaceEnd(keyspace));
        }
        erased.add(keyspace);
        // Streams that are still open must not keep the erased events. They are ended soon.
        leaveUntold(KeyRange.all(keyspace));
        committed(Keyspace.empty(keyspace));
    }

    /// Returns the keyspaces that this batch erases.
    public Set<Integer> erased() {
        return erased;
    }

    /// Sets the backup mark. The [Compactor] later deletes the history that its hold releases.
    public void setBackup(int keyspace, BackupMark mark) {
        committed(keyspace(keyspace).withBackup(mark));
        compactions.put(keyspace, keyspace(keyspace).compactRevision());
    }

    void count(long puts, long deletions) {
        operations = operations.plus(puts, deletions);
    }

    /// Returns the operation counts of the commands applied so far.
    public Operations operations() {
        return operations;
    }

    /// Sets the compact revision, which takes effect for the next command. The [Compactor] deletes
    /// the freed history later.
    public void compact(int keyspace, long revision) {
        committed(keyspace(keyspace).compactedAt(revision));
        compactions.put(keyspace, revision);
    }

    /// Sets the active alarms, which take effect for the next command.
    public void setAlarms(int keyspace, List<AlarmMember> alarms) {
        committed(keyspace(keyspace).withAlarms(alarms));
    }

    /// Returns the attributes that members have published, by node id.
    public Map<String, PublishMember> members() {
        return members;
    }

    /// Sets the users and roles, which take effect for the next command.
    public void setAuth(int keyspace, AuthState auth) {
        committed(keyspace(keyspace).withAuth(auth));
    }

    /// Stores the attributes that a member publishes, replacing its earlier ones.
    public void publish(PublishMember member) {
        Map<String, PublishMember> changing = new HashMap<>(members);
        changing.put(member.getNodeId(), member);
        members = Map.copyOf(changing);
        buffer.put(Family.META, KeyCodec.member(member.getNodeId()), member.toByteArray());
    }

    /// Deletes the attributes that a member has published.
    public void unpublish(String nodeId) {
        Map<String, PublishMember> changing = new HashMap<>(members);
        if (changing.remove(nodeId) != null) {
            members = Map.copyOf(changing);
            buffer.delete(Family.META, KeyCodec.member(nodeId));
        }
    }

    /// Returns the member list after the commands applied so far.
    public AgreedMembers agreedMembers() {
        return agreedMembers;
    }

    /// Replaces the member list.
    public void agree(AgreedMembers after) {
        agreedMembers = after;
        buffer.put(Family.META, KeyCodec.agreedMembers(), after.encode().toByteArray());
    }

    /// Returns the feature level that all members support, after the commands applied so far.
    public int featureLevel() {
        return featureLevel;
    }

    /// Raises the cluster's feature level.
    public void raiseLevel(int level) {
        featureLevel = level;
        StoreMetadata.writeLevel(buffer, level);
    }

    /// Returns the index of the last log entry that was fully applied before this batch.
    public long indexBefore() {
        return before.index();
    }

    /// Returns the clock by which leases expire, after the commands applied so far.
    public LeaseClock leaseClock() {
        return leaseClock;
    }

    /// Advances the lease clock.
    public void tick(LeaseClock after) {
        leaseClock = after;
    }

    /// Stores the encoded record of a lease.
    public void putLease(int keyspace, long lease, byte[] value) {
        buffer.put(Family.LEASES, KeyCodec.lease(keyspace, lease), value);
    }

    /// Deletes the record of a lease. The caller must delete the lease's keys.
    public void dropLease(int keyspace, long lease) {
        buffer.delete(Family.LEASES, KeyCodec.lease(keyspace, lease));
    }

    /// Deletes the records of all leases of a keyspace.
    public void dropLeases(int keyspace) {
        buffer.deleteRange(
                Family.LEASES, KeyCodec.keyspaceStart(keyspace), KeyCodec.keyspaceEnd(keyspace));
    }

    /// Returns the unfinished sweeps (large deletions that are written in steps), after the
    /// commands applied so far.
    public Sweeps sweeps() {
        return overlay.sweeps();
    }

    void setSweeps(Sweeps after) {
        overlay.setSweeps(after);
    }

    SweepLimits limits() {
        return limits;
    }

    /// Returns the number of keys that were attached to a lease before this entry, capped at `max`.
    ///
    /// @param stored the number of keys stored for the lease, including those that a sweep has yet
    ///     to remove
    public int attachedBefore(int keyspace, long lease, int stored, int max) {
        return before.sweeps().concern(keyspace)
                ? overlay.countStored(before.sweeps(), keyspace, lease, stored, max)
                : Math.min(stored, max);
    }

    /// Returns whether the batch should be written before the next command. This bounds memory use,
    /// whatever the entry's commands do.
    ///
    /// The result affects how deletions are written, so it must be the same on all replicas and
    /// depends only on what was changed. What was read differs between replicas, because only the
    /// node that responds to the client reads data for the response.
    public boolean isLarge() {
        return buffer.length() >= limits.partBytes() || buffer.count() >= WRITES_MAX;
    }

    /// Evicts cached keys that were only read, if they take much memory. Call this only between
    /// commands.
    public void makeRoom() {
        overlay.makeRoom();
    }

    /// Returns the compact revision of each keyspace that may have more history to remove.
    public Map<Integer, Long> compactions() {
        return compactions;
    }

    /// Completes the batch with the entry's log position, and returns the state that is valid once
    /// the batch is written.
    public StoreMetadata finish(long term, long index) {
        return finish(index, term, index);
    }

    /// Completes a batch that holds only the first commands of the entry. The remaining commands go
    /// into another batch.
    ///
    /// @param commands the number of commands applied so far
    public StoreMetadata finishPart(long index, int commands) {
        StoreMetadata after = finish(index, before.term(), before.index());
        after.writePart(buffer, index, commands);
        return after;
    }

    /// Adds the pending keys and the metadata to the batch, and returns the resulting state.
    ///
    /// @param entry the index of the entry being applied
    /// @param term the term of the last fully applied entry
    /// @param index the index of the last fully applied entry
    private StoreMetadata finish(long entry, long term, long index) {
        boolean outOfLine = overlay.emit(buffer, entry, links);
        Keyspaces keyspaces = before.keyspaces();
        for (Keyspace keyspace : changed.values()) {
            keyspaces = keyspaces.with(keyspace);
            int id = keyspace.id();
            Keyspace stored = erased.contains(id) ? Keyspace.empty(id) : before.keyspace(id);
            KeyspaceRecords.write(buffer, stored, keyspace);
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
}
