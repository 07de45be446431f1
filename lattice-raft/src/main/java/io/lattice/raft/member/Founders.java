package io.lattice.raft.member;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.TreeMap;
import java.util.UUID;

/// Persists what this node must remember about its Raft log in each group: the founders (the
/// initial voters), the cluster id that clients see, and the node's progress in joining. The
/// records are stored in the same file as the node's Raft identity. Thread-safe.
public final class Founders implements AutoCloseable {
    private static final String FOUNDERS = "founders.";
    private static final String LOG_MADE = "log_made.";
    private static final String FETCHING = "fetching.";
    private static final String EMPTIED = "emptied.";
    private static final String PUBLIC_ID = "public_id.";
    private static final String LOG_ID = "log_id.";

    private final IdentityFile file;
    private final Map<String, String> identity;

    /// The records as they are on disk. Replaced under this object's lock.
    private volatile Map<UUID, Group> groups;

    private boolean closed; // guarded by this

    /// The persisted facts about this node's Raft log in one group.
    private record Group(
            List<String> founders, long publicId, long logId, boolean logMade, Progress progress) {
        static final Group UNKNOWN = new Group(List.of(), 0, 0, false, Progress.SETTLED);

        Group with(Progress changed) {
            return new Group(founders, publicId, logId, logMade, changed);
        }

        /// Returns the log's id if the log has this cluster id, and otherwise 0.
        long logIdOf(long otherPublicId) {
            return otherPublicId == publicId ? logId : 0;
        }
    }

    /// The progress of this node in joining a Raft group.
    private enum Progress {
        /// The node has left the group, and its new log does not yet reach the entry that adds it
        /// again.
        EMPTIED,
        /// All of the node's data was fetched from other nodes, and the node has not yet reached
        /// its final role.
        FETCHING,
        /// The node has founded the group, has reached its final role, or has not begun to join.
        SETTLED
    }

    /// Loads the records from the content of the identity file.
    ///
    /// @param identity the file's other properties, which every write preserves
    /// @param stored the file's whole current content
    Founders(IdentityFile file, Map<String, String> identity, Properties stored) {
        this.file = file;
        this.identity = Map.copyOf(identity);
        this.groups = groups(stored);
    }

    /// Reads the records in a data directory without locking it. The result must not be changed.
    static Founders read(Path dataDirectory) throws IOException {
        return new Founders(
                new IdentityFile(List.of(dataDirectory)),
                Map.of(),
                Objects.requireNonNullElseGet(IdentityFile.read(dataDirectory), Properties::new));
    }

    private static Map<UUID, Group> groups(Properties stored) {
        Map<UUID, Group> read = new TreeMap<>();
        for (String name : stored.stringPropertyNames()) {
            if (name.startsWith(FOUNDERS)) {
                UUID group = UUID.fromString(name.substring(FOUNDERS.length()));
                String founding = stored.getProperty(name);
                read.put(
                        group,
                        new Group(
                                founding.isEmpty() ? List.of() : List.of(founding.split(",")),
                                Long.parseUnsignedLong(
                                        stored.getProperty(PUBLIC_ID + group, "0"), 16),
                                Long.parseUnsignedLong(stored.getProperty(LOG_ID + group, "0"), 16),
                                Boolean.parseBoolean(stored.getProperty(LOG_MADE + group)),
                                progress(stored, group)));
            }
        }
        return Map.copyOf(read);
    }

    private static Progress progress(Properties stored, UUID group) {
        if (!Boolean.parseBoolean(stored.getProperty(FETCHING + group))) {
            return Progress.SETTLED;
        }
        return Boolean.parseBoolean(stored.getProperty(EMPTIED + group))
                ? Progress.EMPTIED
                : Progress.FETCHING;
    }

    private Group group(UUID id) {
        return groups.getOrDefault(id, Group.UNKNOWN);
    }

    /// Returns the Raft identities that founded a group's log; empty if this node joined later.
    public List<String> of(UUID group) {
        return group(group).founders();
    }

    /// Records the founders of a group, of which this node is one. Call it before the log is created.
    ///
    /// @param raftIds the founders' identities
    /// @param publicId the cluster id that clients see; see [#publicId]
    public void note(UUID group, List<String> raftIds, long publicId) throws IOException {
        long logId =
                publicId == PublicIds.BY_NAME ? 0 : PublicIds.ofNewLog(group, raftIds, List.of());
        store(
                group,
                new Group(
                        List.copyOf(raftIds), publicId, logId, isLogMade(group), Progress.SETTLED));
    }

    /// Records the ids of a log that this node joins. Call it before the log is created.
    void noteJoining(UUID group, long publicId, long logId) throws IOException {
        store(group, new Group(List.of(), publicId, logId, isLogMade(group), Progress.FETCHING));
    }

    /// Records in one write that this node is the sole founder of the given groups.
    void noteAlone(List<UUID> ids, String raftId) throws IOException {
        Map<UUID, Group> founded = new TreeMap<>();
        for (UUID id : ids) {
            long publicId = PublicIds.ofNewLog(id, List.of(raftId), List.of());
            founded.put(
                    id, new Group(List.of(raftId), publicId, publicId, false, Progress.SETTLED));
        }
        store(founded);
    }

    /// Records that this node abandons its log of a group. If the node returns to the group, it has
    /// to join.
    ///
    /// @param publicId the client-visible cluster id of the group that the node would join
    void forget(UUID group, long publicId) throws IOException {
        store(
                group,
                new Group(
                        List.of(),
                        publicId,
                        group(group).logIdOf(publicId),
                        true,
                        Progress.EMPTIED));
    }

    /// Returns the cluster id that clients of a group see. It is 0 for a group that a node of
    /// version 0.2.0 has founded, whose id is derived from the cluster's name.
    public long publicId(UUID group) {
        return group(group).publicId();
    }

    /// Returns the id that no other log has, or 0 if version 0.3.0 or earlier has founded the log. It
    /// equals [#publicId] unless the log continues an etcd, whose cluster id its copies may share.
    public long logId(UUID group) {
        return group(group).logId();
    }

    /// Returns whether this identity has ever had a log in the group, and so may have voted. If
    /// that log is lost, the identity must not start another one.
    public boolean isLogMade(UUID group) {
        return group(group).logMade();
    }

    List<UUID> groupsWithLog() {
        return groups.keySet().stream().filter(this::isLogMade).toList();
    }

    /// Records that a log exists, unless that is already recorded.
    public void noteLogMade(UUID group) throws IOException {
        if (!isLogMade(group)) {
            Group known = group(group);
            store(
                    group,
                    new Group(
                            known.founders(),
                            known.publicId(),
                            known.logId(),
                            true,
                            known.progress()));
        }
    }

    /// Returns whether this node has begun to join a group and has not yet reached its final role.
    public boolean isFetching(UUID group) {
        return group(group).progress() != Progress.SETTLED;
    }

    /// Returns whether this identity may have acknowledged entries that its log no longer has. It
    /// must not vote then.
    public boolean isEmptied(UUID group) {
        return group(group).progress() == Progress.EMPTIED;
    }

    /// Records the ids of the log whose leader has accepted this node. They may have changed through a forced recovery
    /// since the node left, or since it began to join.
    void noteAccepted(UUID group, long publicId, long logId) throws IOException {
        Group known = group(group);
        if (publicId != PublicIds.BY_NAME
                && (publicId != known.publicId() || (logId != 0 && logId != known.logId()))) {
            store(
                    group,
                    new Group(
                            known.founders(), publicId, logId, known.logMade(), known.progress()));
        }
    }

    /// Records that the log has caught up to the entry that added this node.
    void noteRefilled(UUID group) throws IOException {
        store(group, group(group).with(Progress.FETCHING));
    }

    /// Records that this node has its final role.
    void noteSettled(UUID group) throws IOException {
        if (isFetching(group)) {
            store(group, group(group).with(Progress.SETTLED));
        }
    }

    /// Replaces the node's identity in one write. The new one has to join the given groups. This object is closed.
    synchronized void passOn(Map<String, String> successor, List<UUID> ids) throws IOException {
        Map<UUID, Group> passed = new TreeMap<>(groups);
        for (UUID id : ids) {
            passed.put(id, new Group(List.of(), publicId(id), logId(id), false, Progress.FETCHING));
        }
        closed = true;
        new Founders(file, successor, new Properties()).store(passed);
    }

    private void store(UUID id, Group group) throws IOException {
        store(Map.of(id, group));
    }

    private synchronized void store(Map<UUID, Group> updates) throws IOException {
        if (closed) {
            throw new IOException("the data directories are closed, because the node is stopping");
        }
        Map<UUID, Group> changed = new TreeMap<>(groups);
        changed.putAll(updates);
        Properties content = new Properties();
        content.putAll(identity);
        changed.forEach((of, stored) -> {
            content.setProperty(FOUNDERS + of, String.join(",", stored.founders()));
            content.setProperty(LOG_MADE + of, Boolean.toString(stored.logMade()));
            if (stored.publicId() != 0) {
                content.setProperty(PUBLIC_ID + of, Long.toHexString(stored.publicId()));
            }
            if (stored.logId() != 0) {
                content.setProperty(LOG_ID + of, Long.toHexString(stored.logId()));
            }
            if (stored.progress() != Progress.SETTLED) {
                content.setProperty(FETCHING + of, Boolean.toString(true));
            }
            if (stored.progress() == Progress.EMPTIED) {
                content.setProperty(EMPTIED + of, Boolean.toString(true));
            }
        });
        file.write(content);
        groups = Map.copyOf(changed);
    }

    /// Rejects all further writes to the file.
    @Override
    public synchronized void close() {
        closed = true;
    }
}
