package io.lattice.raft.ratis;

import io.lattice.raft.peer.RaftId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftConfiguration;

/// The voters and listeners of a Raft group, as an immutable value. "Listener" is Ratis' term for a
/// learner.
///
/// @param listeners the members that replicate the data but do not vote
public record MemberSet(List<RaftPeer> voters, List<RaftPeer> listeners) {
    public MemberSet {
        voters = List.copyOf(voters);
        listeners = List.copyOf(listeners);
    }

    /// Returns the members of a configuration. During a membership change, returns the target
    /// members.
    public static MemberSet of(RaftConfiguration configuration) {
        return new MemberSet(
                List.copyOf(configuration.getCurrentPeers(RaftPeerRole.FOLLOWER)),
                List.copyOf(configuration.getCurrentPeers(RaftPeerRole.LISTENER)));
    }

    /// Returns whether no membership change is in progress.
    public static boolean areSettled(RaftConfiguration configuration) {
        // There always is a voter.
        return configuration.getPreviousPeers().isEmpty();
    }

    public static String nodeOf(RaftPeer peer) {
        return RaftId.parse(peer.getId().toString()).node();
    }

    /// Returns the listeners if `listener` is true, and the voters otherwise.
    public List<RaftPeer> in(boolean listener) {
        return listener ? listeners : voters;
    }

    /// Returns the Raft identities of all members.
    public Set<String> raftIds() {
        return Stream.concat(voters.stream(), listeners.stream())
                .map(peer -> peer.getId().toString())
                .collect(Collectors.toSet());
    }

    /// Returns whether a node is a member, but not at an address.
    public boolean hasNodeElsewhere(String nodeId, String address) {
        List<String> addresses =
                Stream.concat(voters.stream(), listeners.stream())
                        .filter(peer -> nodeOf(peer).equals(nodeId))
                        .map(RaftPeer::getAddress)
                        .toList();
        return !addresses.isEmpty() && addresses.stream().noneMatch(address::equalsIgnoreCase);
    }

    public MemberSet without(RaftPeer peer) {
        return new MemberSet(
                voters.stream().filter(p -> !p.getId().equals(peer.getId())).toList(),
                listeners.stream().filter(p -> !p.getId().equals(peer.getId())).toList());
    }

    /// Returns the same members with updated addresses, or empty if no address changes.
    ///
    /// Ratis ignores a configuration change that changes only addresses, so the members' priority
    /// is changed too. All members must have the same priority, or leadership would be transferred
    /// to the member with the highest.
    ///
    /// @param addresses "host:port" by node id; a member that is not listed keeps its address, and so does a voter that has a
    ///     [#successor]
    public Optional<MemberSet> at(Map<String, String> addresses) {
        boolean moved =
                Stream.concat(voters.stream(), listeners.stream())
                        .anyMatch(p -> !p.getAddress().equals(addressOf(p, addresses)));
        int priority = 1 - priority();
        return moved
                ? Optional.of(
                        new MemberSet(
                                at(voters, addresses, priority),
                                at(listeners, addresses, priority)))
                : Optional.empty();
    }

    private List<RaftPeer> at(List<RaftPeer> members, Map<String, String> addresses, int priority) {
        return members.stream()
                .map(p ->
                        RaftPeer.newBuilder(p)
                                .setAddress(addressOf(p, addresses))
                                .setPriority(priority)
                                .build())
                .toList();
    }

    private String addressOf(RaftPeer peer, Map<String, String> addresses) {
        return voters.contains(peer) && successor(peer).isPresent()
                ? peer.getAddress()
                : addresses.getOrDefault(nodeOf(peer), peer.getAddress());
    }

    /// Returns the priority that all members share.
    private int priority() {
        return voters.getFirst().getPriority();
    }

    /// Returns the member with an identity, if it has the given role.
    public Optional<RaftPeer> find(String raftId, boolean listener) {
        return in(listener).stream().filter(p -> p.getId().toString().equals(raftId)).findFirst();
    }

    /// Returns the voter whose place a newcomer takes: an earlier identity of the same node.
    public Optional<RaftPeer> formerVoter(RaftPeer newcomer) {
        return voters.stream().filter(p -> isSameNode(p, newcomer)).findFirst();
    }

    /// Returns the listener that is to take a voter's place: a later identity of the same node.
    public Optional<RaftPeer> successor(RaftPeer voter) {
        return listeners.stream().filter(p -> isSameNode(p, voter)).findFirst();
    }

    /// A node that lost its disk may have been given another id, but it has the same address.
    private static boolean isSameNode(RaftPeer one, RaftPeer other) {
        return nodeOf(one).equals(nodeOf(other)) || one.getAddress().equals(other.getAddress());
    }

    /// Returns these members plus `peer` in the given role. The peer replaces any other Raft
    /// identity of the same node in that role.
    public MemberSet with(RaftPeer peer, boolean listener) {
        List<RaftPeer> changed = new ArrayList<>(in(listener));
        changed.removeIf(p -> isSameNode(p, peer));
        changed.add(RaftPeer.newBuilder(peer).setPriority(priority()).build());
        return listener ? new MemberSet(voters, changed) : new MemberSet(changed, listeners);
    }

    /// Returns the next members on the way to [#with]. A former voter is removed in a step of its
    /// own, because the voters may differ by only one: a leader that is elected during a change
    /// leaves the joint configuration at once, even if it is not committed.
    public MemberSet stepTowards(RaftPeer peer, boolean listener) {
        return formerVoter(peer)
                .filter(_ -> !listener)
                .map(this::without)
                .orElseGet(() -> with(peer, listener));
    }

    /// Returns a description for log messages.
    @Override
    public String toString() {
        return listeners.isEmpty() ? voters.toString() : voters + " and the learners " + listeners;
    }
}
