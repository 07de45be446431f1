package io.lattice.raft.ratis;

import com.google.protobuf.ByteString;
import io.lattice.proto.peer.Committed;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.TermRequest;
import io.lattice.raft.peer.PeerClients;
import io.lattice.statemachine.apply.LogPosition;

/// Sends commit notifications to followers over Lattice's own peer channel. A notification is a
/// single message without a response, where Ratis would send a heartbeat. It may be
/// lost. Thread-safe; never blocks.
///
/// @param group the 16 bytes of the group's id
/// @param leader this node's Raft identity
/// @param peers sends messages to followers, addressed by Raft identity
public record CommitTeller(ByteString group, String leader, PeerClients peers) {
    /// Notifies a follower that an entry is committed.
    ///
    /// @param committed an entry of the current term; the follower may not have stored it yet
    void tell(String follower, LogPosition committed) {
        peers.tell(
                follower,
                PeerRequest.newBuilder()
                        .setGroupId(group)
                        .setTerm(
                                TermRequest.newBuilder()
                                        .setCommitted(
                                                Committed.newBuilder()
                                                        .setLeader(leader)
                                                        .setTerm(committed.term())
                                                        .setIndex(committed.index()))));
    }
}
