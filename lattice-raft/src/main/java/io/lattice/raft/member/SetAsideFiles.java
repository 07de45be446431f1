package io.lattice.raft.member;

import io.lattice.raft.files.PropertiesFiles;
import io.lattice.raft.log.RaftFolders;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.UUID;

/// The logs and stores that a node has set aside for a [Rejoin]:
///
///     LOG DIRECTORY/left/rejoin/ID/log/current/    the log of the group ID
///     DATA DIRECTORY/left/rejoin/ID/               its store
///     DATA DIRECTORY/left/rejoin/RECORD            the damage, the former identity, and the ids of the logs
///
/// The record is written first, and deleted last. Used by one thread at a time.
public record SetAsideFiles(Path dataDirectory, Path walDirectory) {
    private static final Path FOLDER = Path.of("left", "rejoin");
    private static final String FINDING = "finding";
    private static final String RAFT_ID = "raft_id";

    private Path stores() {
        return dataDirectory.resolve(FOLDER);
    }

    private Path logs() {
        return walDirectory.resolve(FOLDER);
    }

    private Path record() {
        return stores().resolve("RECORD");
    }

    private Properties read() throws IOException {
        return Objects.requireNonNullElseGet(PropertiesFiles.read(record()), Properties::new);
    }

    /// Returns whether there are such files.
    public boolean exist() {
        return FileTrees.existsUnchecked(record());
    }

    /// Describes the damage that has caused the rejoin.
    public String finding() throws IOException {
        return read().getProperty(FINDING, "");
    }

    /// Returns whether the node has already replaced the identity whose files these are.
    boolean isOfEarlierIdentity(String raftId) throws IOException {
        return !read().getProperty(RAFT_ID, raftId).equals(raftId);
    }

    /// Returns the folder of a group's log segments, whether or not they have been set aside.
    Path logOf(GroupSettings group) throws IOException {
        Path moved = logs().resolve(group.id().toString()).resolve("log").resolve("current");
        return FileTrees.exists(moved) ? moved : new RaftFolders(walDirectory, group.id()).log();
    }

    /// Moves the files of some groups here. Each log goes before its store, so that the node cannot start in between.
    void take(List<GroupSettings> groups, RaftIdentity former, String finding) throws IOException {
        // An interrupted attempt may have moved a group that the node is leaving, and no longer
        // opens.
        Properties content = read();
        content.putIfAbsent(FINDING, finding);
        content.setProperty(RAFT_ID, former.raftId());
        groups.forEach(group ->
                content.setProperty(group.id().toString(), ids(former.founders(), group.id())));
        FileTrees.createPrivateDirectory(stores());
        PropertiesFiles.write(record(), content, "Lattice: why this node rejoins. Do not edit.");
        FileTrees.createPrivateDirectory(logs());
        for (GroupSettings group : groups) {
            String id = group.id().toString();
            new RaftFolders(walDirectory, group.id()).moveAll(logs().resolve(id));
            Path store = group.storeDirectory(dataDirectory);
            if (FileTrees.exists(store)) {
                Files.move(store, stores().resolve(id));
                FileTrees.sync(stores());
                FileTrees.sync(store.resolveSibling(""));
            }
        }
    }

    /// Returns the ids of the groups whose files are here.
    List<UUID> groups() throws IOException {
        return read().stringPropertyNames().stream()
                .filter(name -> !name.equals(FINDING) && !name.equals(RAFT_ID))
                .map(UUID::fromString)
                .toList();
    }

    private static String ids(Founders records, UUID group) {
        return "%x/%x".formatted(records.publicId(group), records.logId(group));
    }

    /// Returns whether the node has joined the same logs that it had, under a new identity. The other members may have
    /// been recovered from older data meanwhile.
    public boolean areReplacedBy(RaftIdentity identity, List<UUID> joined) throws IOException {
        Properties content = read();
        for (UUID group : joined) {
            String former = content.getProperty(group.toString());
            if (former != null && !former.equals(ids(identity.founders(), group))) {
                return false;
            }
        }
        return isOfEarlierIdentity(identity.raftId());
    }

    public void delete() throws IOException {
        FileTrees.delete(logs());
        for (Path entry : FileTrees.list(stores())) {
            if (!entry.equals(record())) {
                FileTrees.delete(entry);
            }
        }
        FileTrees.delete(stores());
    }

    /// Leaves the files to the operator, and returns the folders that they have then.
    public List<Path> keep() throws IOException {
        String name = "rejoin-" + System.currentTimeMillis();
        for (Path folder : List.of(logs(), stores())) {
            if (FileTrees.exists(folder)) {
                FileTrees.moveOver(folder, folder.resolveSibling(name));
            }
        }
        return List.of(logs().resolveSibling(name), stores().resolveSibling(name));
    }

    @Override
    public String toString() {
        return stores() + " and " + logs();
    }
}
