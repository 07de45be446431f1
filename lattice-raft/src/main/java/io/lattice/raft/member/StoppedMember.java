package io.lattice.raft.member;

import io.lattice.raft.log.DirectoryException;
import io.lattice.raft.log.LogEntries;
import io.lattice.raft.log.RaftFolders;
import io.lattice.raft.log.TermFile;
import io.lattice.raft.peer.RaftId;
import io.lattice.statemachine.raft.CommittedConfiguration;
import io.lattice.statemachine.raft.LatticeStateMachine;
import io.lattice.statemachine.raft.LogExtent;
import io.lattice.statemachine.raft.OfflineState;
import io.lattice.statemachine.raft.StoreRepair;
import io.lattice.statemachine.storage.DamagedFile;
import io.lattice.statemachine.storage.DamagedFileException;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.StorageException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/// What the directories of a stopped node hold of one Raft group.
///
/// @param addresses the Raft addresses of the members, by node id
/// @param pending whether no state was read: it is restored or forced and has no log yet, or it is too damaged
/// @param lastIndex the index of the log's last entry, or -1
/// @param damage null if the member's files are intact
public record StoppedMember(
        long logId,
        Map<String, String> addresses,
        boolean pending,
        long lastIndex,
        @Nullable Damage damage) {
    private static final StoppedMember PENDING = new StoppedMember(0, Map.of(), true, -1, null);

    /// What is wrong with a member's files.
    ///
    /// @param mayRepair whether the member can still vote, and was not repaired within the last day
    /// @param inLog whether entries of the log could not be read
    public record Damage(String finding, boolean mayRepair, boolean inLog) {}

    /// Reads a member as a start would, but in a temporary copy. Returns null if the node has no data of the group,
    /// or was still fetching it.
    ///
    /// @param scratch a directory that does not exist yet
    /// @param reader receives the state and the member's Raft identity, unless the state is pending
    /// @throws DirectoryException if the node would refuse to start on its directories
    public static @Nullable StoppedMember read(
            NodeSettings node,
            GroupSettings group,
            Path scratch,
            BiConsumer<OfflineState.Replayed, String> reader)
            throws IOException {
        Path data = scratch.resolve("data");
        Path wal = scratch.resolve("wal");

        NodeSettings copy =
                new NodeSettings(
                        node.nodeId(),
                        node.cluster(),
                        node.clusterId(),
                        data,
                        wal,
                        NodeSettings.currentBoot());
        try (RaftIdentity identity = copyIdentity(node, copy)) {
            Founders founders = identity.founders();
            if (group.restoredState(node).isWaiting()) {
                return PENDING;
            }
            return (FileTrees.exists(group.storeDirectory(node.dataDirectory()))
                                    || founders.isLogMade(group.id()))
                            && !founders.isFetching(group.id())
                    ? replay(
                            node,
                            copy,
                            group,
                            founders,
                            state -> reader.accept(state, identity.raftId()))
                    : null;
        } catch (AccessDeniedException | NoSuchFileException e) {
            throw new IOException(
                    "cannot read %s. Run this command as root or as the node's user, and not while the node starts."
                            .formatted(e.getFile()),
                    e);
        } catch (IOException | DirectoryException | StorageException e) {
            if (String.valueOf(e.getMessage()).contains("No space left")) {
                throw new IOException(
                        "the disk of --work-dir is full. Free some space, or pass a --work-dir with room for a copy of the node's Raft log.",
                        e);
            }
            DirectoryException renamed =
                    new DirectoryException(describe(e.getMessage(), copy, node));
            renamed.addSuppressed(e);
            throw renamed;
        } finally {
            FileTrees.delete(scratch);
        }
    }

    /// Puts the node's paths in the place of those of its temporary copy.
    private static String describe(@Nullable String message, NodeSettings copy, NodeSettings node) {
        return String.valueOf(message)
                .replace(copy.dataDirectory().toString(), node.dataDirectory().toString())
                .replace(copy.walDirectory().toString(), node.walDirectory().toString());
    }

    private static RaftIdentity copyIdentity(NodeSettings node, NodeSettings copy)
            throws IOException {
        IdentityFile.copy(node.dataDirectory(), copy.dataDirectory());
        IdentityFile.copy(node.walDirectory(), copy.walDirectory());
        return RaftIdentity.open(copy);
    }

    private static StoppedMember replay(
            NodeSettings node,
            NodeSettings copy,
            GroupSettings group,
            Founders founders,
            Consumer<OfflineState.Replayed> reader)
            throws IOException {
        Path store = group.storeDirectory(copy.dataDirectory());
        RaftFolders folders = new RaftFolders(copy.walDirectory(), group.id());
        OfflineState.shadow(group.storeDirectory(node.dataDirectory()), store);
        OfflineState.shadow(new RaftFolders(node.walDirectory(), group.id()).log(), folders.log());
        long covered = LatticeStateMachine.checkpointIndex(store);
        LogEntries log = LogEntries.of(folders.log(), covered, founders.isLogMade(group.id()));
        LogExtent extent = log.extent();
        List<DamagedFileException> found = new ArrayList<>();
        boolean unread = false;
        try {
            OfflineState.replay(
                    store,
                    log,
                    extent.committed(),
                    state -> {
                        Optional.ofNullable(state.damage()).ifPresent(found::add);
                        reader.accept(state);
                    });
        } catch (DamagedFileException e) {
            found.add(e);
            unread = true;
        }
        Damage damage = null;
        if (!found.isEmpty()) {
            String finding =
                    "%s is damaged (%s)"
                            .formatted(found.getFirst().file(), found.getFirst().finding());
            boolean repeated =
                    StoreRepair.wasRepairedRecently(group.storeDirectory(node.dataDirectory()));
            damage = new Damage(describe(finding, copy, node), !repeated, false);
        }
        Map<String, String> addresses = Map.of();
        try {
            addresses = addresses(folders);
            if (!log.isDamaged()) {
                folders.requireMembers(extent, covered);
            }
            new TermFile(folders.log()).verify();
        } catch (DamagedFile.RefusedException e) {
            damage = new Damage(describe(e.getMessage(), copy, node), false, false);
        }
        if (log.isDamaged()) {
            damage = new Damage(describe(log.damage(), copy, node), false, true);
        }
        return new StoppedMember(
                founders.logId(group.id()), addresses, unread, extent.last(), damage);
    }

    /// Returns the id of the log that a node has or fetches, or nothing if it has never entered the group.
    public static OptionalLong logId(NodeSettings node, UUID group) throws IOException {
        if (RaftIdentity.nodeOf(node.dataDirectory()).isEmpty()) {
            return OptionalLong.empty();
        }
        try (Founders founders = Founders.read(node.dataDirectory())) {
            return founders.isLogMade(group) || founders.logId(group) != 0
                    ? OptionalLong.of(founders.logId(group))
                    : OptionalLong.empty();
        }
    }

    /// Returns the addresses in a log's last committed configuration, by node id.
    static Map<String, String> addresses(RaftFolders folders) throws IOException {
        Map<String, String> addresses = new HashMap<>();
        LogEntryProto entry = new CommittedConfiguration(folders.log()).read();
        if (entry != null) {
            entry.getConfigurationEntry()
                    .getPeersList()
                    .forEach(peer ->
                            addresses.put(
                                    RaftId.parse(peer.getId().toStringUtf8()).node(),
                                    peer.getAddress()));
        }
        return addresses;
    }
}
