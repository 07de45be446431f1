package io.lattice.raft.member;

import io.lattice.proto.peer.LeaveReply;
import io.lattice.proto.peer.LeaveRequest;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.ProbeReply;
import io.lattice.raft.log.RaftFolders;
import io.lattice.raft.peer.PeerSender;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Performs this node's side of leaving a Raft group. It asks the leader to confirm that the node
/// was removed, and moves the node's log and store for that group aside, into a folder named
/// `left`. Data that was only fetched during an unfinished join is deleted instead. Thread-safe.
public final class GroupLeaver {
    private static final Logger LOG = LoggerFactory.getLogger(GroupLeaver.class);

    private final NodeSettings settings;
    private final RaftIdentity identity;
    private final RaftFolders folders;
    private final PeerSender members;
    private final RemovalCheck removals;

    /// Whether the operator was told of a removal that this node does not believe.
    private final AtomicBoolean warned = new AtomicBoolean();

    /// Creates the leaver of one group.
    ///
    /// @param folders the group's folders in the log directory
    /// @param members reaches the group's members by their Raft identities
    public GroupLeaver(
            NodeSettings settings,
            RaftIdentity identity,
            RaftFolders folders,
            PeerSender members,
            GroupOpener opener) {
        this.settings = settings;
        this.identity = identity;
        this.folders = folders;
        this.members = members;
        this.removals = opener.removals();
    }

    /// Asks the voters whether this node is permanently out of the group. Only a leader that proves
    /// its leadership, and whose log [continues this node's][RemovalCheck], confirms that.
    ///
    /// @param group the group's name
    /// @param wanted whether this node wants to leave
    /// @param gone receives the leader's response if the node is out; runs on any thread, possibly
    ///     more than once
    public void ask(
            String group, Collection<String> voters, boolean wanted, Consumer<LeaveReply> gone) {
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
                                verify(group, voter, reply.getLeave(), gone);
                            }
                        });
            }
        }
    }

    /// Passes a leader's response on if it is to be believed. The check reads files, so it leaves the event loop.
    private void verify(String group, String voter, LeaveReply reply, Consumer<LeaveReply> gone) {
        members.probe(
                voter,
                probed -> {
                    if (probed != null && probed.hasProbe()) {
                        Thread.ofVirtual()
                                .name("verify-removal")
                                .start(() -> {
                                    if (isBelieved(group, reply, probed.getProbe())) {
                                        gone.accept(reply);
                                    }
                                });
                    }
                });
    }

    private boolean isBelieved(String group, LeaveReply reply, ProbeReply leader) {
        Optional<String> difference;
        try {
            difference = removals.difference(reply, leader);
        } catch (IOException e) {
            LOG.warn(
                    "cannot check whether this node was removed from group {}, so it keeps its data and tries again. If this repeats, check this node's disk.",
                    group,
                    e);
            return false;
        }
        if (difference.isPresent() && warned.compareAndSet(false, true)) {
            LOG.warn(
                    "{} leads group {} without this node, but that group was bootstrapped again or runs on other data: {}. This node keeps its data, which may be the only copy of some writes. Check the other members' directories, and run `lattice recover` here.",
                    leader.getRaftId(),
                    group,
                    difference.get());
        }
        return difference.isEmpty();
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
