package io.lattice.raft.member;

import io.lattice.proto.peer.LeaveReply;
import io.lattice.proto.peer.LeaveRequest;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.raft.log.RaftFolders;
import io.lattice.raft.peer.PeerSender;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// How this process gives a group up. Thread-safe.
///
/// @param folders the group's in the log's directory
/// @param members reaches the group's members by their identities
public record GroupLeaver(
        NodeSettings settings, RaftIdentity identity, RaftFolders folders, PeerSender members) {
    private static final Logger LOG = LoggerFactory.getLogger(GroupLeaver.class);

    /// Asks voters whether this node is out of the group for good. Only a leader that proves to be one says so.
    ///
    /// @param wanted whether this node wants to be
    /// @param gone gets the leader's reply if so, on any thread, perhaps more than once
    public void ask(Collection<String> voters, boolean wanted, Consumer<LeaveReply> gone) {
        String self = identity.raftId();
        for (String voter : voters) {
            if (!voter.equals(self)) {
                members.send(
                        voter,
                        PeerRequest.newBuilder()
                                .setLeave(
                                        LeaveRequest.newBuilder()
                                                .setRaftId(self)
                                                .setLeaving(wanted)),
                        reply -> {
                            if (reply != null && reply.getLeave().getGone()) {
                                gone.accept(reply.getLeave());
                            }
                        });
            }
        }
    }

    /// Gives up what this node has of a group that it isn't in and that isn't open. What it has only fetched is deleted: others have it,
    /// and each attempt to join that a crash ends would leave another copy.
    ///
    /// @param publicId of the group that the node is to join
    public void giveUp(GroupSettings group, long publicId) throws IOException {
        // An emptied identity still has its whole copy if it crashed while it put that aside.
        boolean fetched =
                identity.founders().isFetching(group.id())
                        && !identity.founders().isEmptied(group.id());
        List<Path> had = putAside(group, publicId);
        if (fetched) {
            for (Path path : had) {
                FileTrees.delete(path);
            }
            LOG.info(
                    "this node stopped before it was in group {}: fetching everything again",
                    group.name());
        } else {
            LOG.info(
                    "this node was taken out of group {}: what it had is in {}", group.name(), had);
        }
    }

    /// Puts what this node has of a group aside. It must be closed.
    ///
    /// @return where it is
    public List<Path> putAside(GroupSettings group) throws IOException {
        return putAside(group, identity.founders().publicId(group.id()));
    }

    /// Returns a new relative path for what this node puts aside of a group.
    static Path stamp(GroupSettings group) {
        return Path.of(
                "left", "%s-%s-%d".formatted(group.name(), group.id(), System.currentTimeMillis()));
    }

    private List<Path> putAside(GroupSettings group, long publicId) throws IOException {
        // Before the log is gone, which otherwise would count as lost if the group came back.
        identity.founders().forget(group.id(), publicId);
        Path stamp = stamp(group);
        Path log = settings.walDirectory().resolve(stamp);
        Path state = settings.dataDirectory().resolve(stamp);
        folders.moveLog(log);
        Path store = group.storeDirectory(settings.dataDirectory());
        if (Files.exists(store)) {
            Files.createDirectories(state);
            Files.move(store, state.resolve("state"));
        }
        return List.of(log, state);
    }
}
