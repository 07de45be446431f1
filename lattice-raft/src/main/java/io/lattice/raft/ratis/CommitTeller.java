package io.lattice.raft.ratis;

import com.google.protobuf.ByteString;
import io.lattice.proto.peer.Committed;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.TermRequest;
import io.lattice.raft.peer.PeerClients;
import io.lattice.statemachine.apply.LogPosition;

/// Tells followers over the channel between the nodes what is committed: one message without an answer, where Ratis would send a
/// heartbeat. One that gets lost is made up for by [CommitPusher]. Thread-safe; never blocks.
///
/// @param group the 16 bytes of the group's id
/// @param leader this node's Raft identity
/// @param peers reaches the followers by theirs
public record CommitTeller(ByteString group, String leader, PeerClients peers) {
    /// @param committed an entry of the current term; the follower may still have to store it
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
