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

/// Performs this node's side of leaving a Raft group. It asks the leader to confirm that the node
/// was removed, and moves the node's log and store for that group aside, into a folder named
/// `left`. Data that was only fetched during an unfinished join is deleted instead. Thread-safe.
///
/// @param folders the group's folders in the log directory
/// @param members reaches the group's members by their Raft identities
public record GroupLeaver(
        NodeSettings settings, RaftIdentity identity, RaftFolders folders, PeerSender members) {
    private static final Logger LOG = LoggerFactory.getLogger(GroupLeaver.class);

    /// Asks the voters whether this node is permanently out of the group. Only a leader that proves
    /// its leadership confirms that.
    ///
    /// @param wanted whether this node wants to leave
    /// @param logId the [id][Founders#logId] of this node's log
    /// @param gone receives the leader's response if the node is out; runs on any thread, possibly
    ///     more than once
    public void ask(
            Collection<String> voters, boolean wanted, long logId, Consumer<LeaveReply> gone) {
        String self = identity.raftId();
        for (String voter : voters) {
            if (!voter.equals(self)) {
                LeaveRequest.Builder request =
                        LeaveRequest.newBuilder().setRaftId(self).setLeaving(wanted);
                members.send(
                        voter,
                        PeerRequest.newBuilder().setLeave(request),
                        reply -> {
                            if (reply != null && reply.getLeave().getGone()) {
                                ifOfLog(
                                        voter,
                                        wanted ? 0 : logId,
                                        () -> gone.accept(reply.getLeave()));
                            }
                        });
            }
        }
    }

    /// An emptied node may lead a cluster of its own at a voter's address. That cluster has never had this node, and says
    /// nothing about its membership.
    ///
    /// @param logId 0 for any log
    private void ifOfLog(String voter, long logId, Runnable action) {
        if (logId == 0) {
            action.run();
            return;
        }
        members.probe(
                voter,
                reply -> {
                    if (reply != null
                            && reply.hasProbe()
                            && !PublicIds.differ(logId, reply.getProbe().getLogId())) {
                        action.run();
                    }
                });
    }

    /// Abandons this node's data of a group that is not open and of which the node is not a member.
    /// The data is moved aside. Data that was only fetched during an unfinished join is deleted:
    /// other nodes have it, and each join that ends in a crash would otherwise leave another copy.
    ///
    /// @param publicId the client-visible cluster id of the group that the node is going to join
    public void giveUp(GroupSettings group, long publicId) throws IOException {
        // An identity marked as emptied still has its full copy if it crashed while moving that
        // copy aside.
        boolean fetched =
                identity.founders().isFetching(group.id())
                        && !identity.founders().isEmptied(group.id());
        List<Path> had = putAside(group, publicId);
        if (fetched) {
            for (Path path : had) {
                FileTrees.delete(path);
            }
            LOG.info(
                    "this node stopped before it had finished joining group {}: fetching the data again",
                    group.name());
        } else {
            LOG.info(
                    "this node was removed from group {}: its former data is in {}",
                    group.name(),
                    had);
        }
    }

    /// Moves this node's log and store of a group aside. The group must be closed.
    ///
    /// @return the directories to which they were moved
    public List<Path> putAside(GroupSettings group) throws IOException {
        return putAside(group, identity.founders().publicId(group.id()));
    }

    /// Returns a fresh relative path to which a group's files can be moved aside.
    static Path stamp(GroupSettings group) {
        return Path.of(
                "left", "%s-%s-%d".formatted(group.name(), group.id(), System.currentTimeMillis()));
    }

    private List<Path> putAside(GroupSettings group, long publicId) throws IOException {
        // Record this before moving the log. Otherwise the log would count as lost if this node
        // returned to the group.
        identity.founders().forget(group.id(), publicId);
        Path stamp = stamp(group);
        Path log = settings.walDirectory().resolve(stamp);
        Path state = settings.dataDirectory().resolve(stamp);
        folders.moveLog(log);
        Path store = group.storeDirectory(settings.dataDirectory());
        if (FileTrees.exists(store)) {
            FileTrees.createDirectories(state);
            Files.move(store, state.resolve("state"));
        }
        return List.of(log, state);
    }
}
