package io.lattice.raft.ratis;

import com.google.protobuf.ByteString;
import io.lattice.proto.peer.Announcement;
import io.lattice.proto.peer.Committed;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.TermRequest;
import io.lattice.raft.peer.PeerClients;
import io.lattice.statemachine.apply.LogPosition;

/// Sends commit notifications and announcements to followers over Lattice's own peer channel. Each is a
/// single message without a response, where Ratis would send a heartbeat. It may be
/// lost. Thread-safe; never blocks.
///
/// @param group the 16 bytes of the group's id
/// @param leader this node's Raft identity
/// @param peers sends messages to followers, addressed by Raft identity
public record CommitTeller(
        ByteString group, String leader, PeerClients peers, Announcements announcements) {
    /// Notifies a follower that an entry is committed.
    ///
    /// @param committed an entry of the current term; the follower may not have stored it yet
    void tell(String follower, LogPosition committed) {
        Committed.Builder told =
                Committed.newBuilder()
                        .setLeader(leader)
                        .setTerm(committed.term())
                        .setIndex(committed.index());
        send(follower, TermRequest.newBuilder().setCommitted(told));
    }

    /// Announces to a follower that the leader has stored an entry, if that is allowed. Returns whether it did.
    boolean announce(String follower, LogPosition stored) {
        if (!announcements.add(follower, stored)) {
            return false;
        }
        Announcement.Builder told =
                Announcement.newBuilder().setTerm(stored.term()).setIndex(stored.index());
        send(follower, TermRequest.newBuilder().setAnnounced(told));
        return true;
    }

    private void send(String follower, TermRequest.Builder message) {
        peers.tell(follower, PeerRequest.newBuilder().setGroupId(group).setTerm(message));
    }
}
