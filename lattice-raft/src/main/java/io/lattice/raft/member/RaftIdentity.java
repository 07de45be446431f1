package io.lattice.raft.member;

import io.lattice.raft.log.DirectoryException;
import io.lattice.raft.log.RaftFolders;
import io.lattice.raft.peer.RaftId;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;
import java.util.function.BiConsumer;

/// Holds this node's persistent Raft identity and the [Founders] records of its groups. Both are
/// stored in the [IdentityFile] of the data directory and of the log directory.
///
/// A node votes under one [RaftId] in all its groups. The id is generated when its directories are
/// first used. A node that has lost its disk therefore cannot return with an empty log under an
/// identity that has already voted: it gets a different identity, and joins.
///
/// If only one directory has the file, or if the two files differ, a volume is missing or was
/// swapped. The node then refuses to start and changes nothing.
///
/// Both directories are locked against a second process for as long as this object is open.
/// Thread-safe.
public final class RaftIdentity implements AutoCloseable {
    static final String RAFT_ID = "raft_id";
    private static final String CLUSTER = "cluster_id";

    private final DirectoryLocks locks;
    private final String raftId;
    private final Founders founders;

    private RaftIdentity(DirectoryLocks locks, String raftId, Founders founders) {
        this.locks = locks;
        this.raftId = raftId;
        this.founders = founders;
    }

    /// Reads the identity, or creates one if both directories are empty or absent.
    ///
    /// @throws DirectoryException if the directories do not belong together, belong to another node
    ///     or cluster, contain foreign files, or are in use
    public static RaftIdentity open(NodeSettings settings) throws IOException {
        List<Path> directories = List.of(settings.dataDirectory(), settings.walDirectory());
        DirectoryLocks locks = DirectoryLocks.take(directories);
        boolean opened = false;
        try {
            IdentityFile file = new IdentityFile(directories);
            Properties stored = stored(file, settings);
            String raftId = stored.getProperty(RAFT_ID, "");
            Map<String, String> identity =
                    Map.of(RAFT_ID, raftId, CLUSTER, settings.clusterId().toString());
            RaftIdentity identified =
                    new RaftIdentity(locks, raftId, new Founders(file, identity, stored));
            opened = true;
            return identified;
        } finally {
            if (!opened) {
                locks.close();
            }
        }
    }

    /// Returns the id of the node that owns a directory; empty if it has no owner yet.
    public static Optional<String> nodeOf(Path directory) throws IOException {
        return Optional.ofNullable(IdentityFile.read(directory))
                .map(stored -> stored.getProperty(RAFT_ID))
                .map(raftId -> RaftId.parse(raftId).node());
    }

    /// Gives the node a fresh identity, and records it as the sole founder of the given groups. The
    /// caller must hold the directory locks.
    static void renew(NodeSettings settings, List<UUID> groups) throws IOException {
        String raftId = RaftId.random(settings.nodeId()).toString();
        IdentityFile file =
                new IdentityFile(List.of(settings.dataDirectory(), settings.walDirectory()));
        Map<String, String> identity =
                Map.of(RAFT_ID, raftId, CLUSTER, settings.clusterId().toString());
        try (Founders founders = new Founders(file, identity, new Properties())) {
            founders.noteAlone(groups, raftId);
        }
    }

    /// Gives the node a fresh identity, which has to join the given groups. This object is of no further use.
    void passOn(NodeSettings settings, List<UUID> groups) throws IOException {
        String successor = RaftId.random(settings.nodeId()).toString();
        founders.passOn(
                Map.of(RAFT_ID, successor, CLUSTER, settings.clusterId().toString()), groups);
    }

    /// Returns whether a data directory belongs to another cluster than the one with an id.
    public static boolean isOfOtherCluster(Path directory, UUID clusterId) throws IOException {
        Properties stored = IdentityFile.read(directory);
        return stored != null && !clusterId.toString().equals(stored.getProperty(CLUSTER));
    }

    /// Replaces a damaged or missing identity file by the intact one of the node's other directory. It does so only if both
    /// directories hold a group that the intact file names, so an empty volume is never taken for the node's.
    ///
    /// @return what was done, as a sentence; empty if nothing was
    /// @throws DirectoryException if a directory is in use
    public static Optional<String> repair(Path dataDirectory, Path walDirectory)
            throws IOException {
        List<Path> directories = List.of(dataDirectory, walDirectory);
        List<Path> intact = new ArrayList<>();
        for (Path directory : directories) {
            if (IdentityFile.isIntactIn(directory)) {
                intact.add(directory);
            }
        }
        if (intact.size() != 1) {
            return Optional.empty();
        }
        try (Founders records = Founders.read(intact.getFirst())) {
            if (records.groupsWithLog().stream()
                    .noneMatch(group ->
                            FileTrees.existsUnchecked(
                                            GroupSettings.storeDirectory(dataDirectory, group))
                                    && FileTrees.existsUnchecked(
                                            new RaftFolders(walDirectory, group).log()))) {
                return Optional.empty();
            }
        }
        try (DirectoryLocks _ = DirectoryLocks.take(directories)) {
            return Optional.of(new IdentityFile(directories).restoreFrom(intact.getFirst()));
        }
    }

    /// Returns the identity file's content, which must match in both directories. Creates the file
    /// if neither directory has it.
    private static Properties stored(IdentityFile file, NodeSettings settings) throws IOException {
        List<Properties> contents = file.read();
        Properties data = contents.get(0);
        Properties wal = contents.get(1);
        if (data.isEmpty() && wal.isEmpty()) {
            Properties made = new Properties();
            made.setProperty(RAFT_ID, RaftId.random(settings.nodeId()).toString());
            made.setProperty(CLUSTER, settings.clusterId().toString());
            file.write(made);
            return made;
        }
        List<Path> directories = file.directories();
        if (data.isEmpty() != wal.isEmpty()) {
            int missing = data.isEmpty() ? 0 : 1;
            Path empty = directories.get(missing);
            Path other = directories.get(1 - missing);
            String owner = contents.get(1 - missing).getProperty(RAFT_ID);
            throw new DirectoryException(
                    RestoredState.isAnyWaiting(empty)
                            ? "%s holds a restored snapshot, but %s still holds the log of %s from before the restore. Move %s aside to start with the snapshot."
                                    .formatted(empty, other, owner, other)
                            : "%s is empty, but %s belongs to %s: a volume is not mounted, or a directory was deleted. Put it back. Or, if other members have the data, move both directories aside to rejoin as a new member."
                                    .formatted(empty, other, owner));
        }
        if (!data.equals(wal)) {
            throw new DirectoryException(
                    "%s belongs to %s, but %s belongs to %s. Use a data directory and a log directory of the same node."
                            .formatted(directories.get(0), data, directories.get(1), wal));
        }
        requireOurs(directories.get(0), data, settings);
        file.addChecksums();
        return data;
    }

    private static void requireOurs(Path directory, Properties stored, NodeSettings settings) {
        String node = RaftId.parse(stored.getProperty(RAFT_ID, "")).node();
        if (!node.equals(settings.nodeId())) {
            throw new DirectoryException(
                    "%s belongs to node %s, but this is node %s. Correct cluster.node_id (--name under bin/etcd), or use this node's own directory."
                            .formatted(directory, node, settings.nodeId()));
        }
        String cluster = settings.clusterId().toString();
        if (!cluster.equals(stored.getProperty(CLUSTER))) {
            throw new DirectoryException(
                    "%s belongs to another cluster, with the ID %s, but this node is configured for the ID %s. Check cluster.name, and that this is the right directory."
                            .formatted(directory, stored.getProperty(CLUSTER), cluster));
        }
    }

    /// Returns the identity under which Raft knows this node, as the text form of a [RaftId].
    public String raftId() {
        return raftId;
    }

    /// Ends the process if a directory is exchanged while this object is open, before anything is written there.
    public void guardDirectories(BiConsumer<String, Throwable> fatal) throws IOException {
        locks.guard(fatal);
    }

    public Founders founders() {
        return founders;
    }

    @Override
    public void close() throws IOException {
        founders.close();
        locks.close();
    }
}
