package io.lattice.raft.member;

import java.util.Map;

/// Thrown when a node without data has learned the members of its cluster from their leader, and its settings lack some of
/// them. The node can rejoin if it starts again with these members.
public final class KnownMembersException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient Map<String, String> members;

    KnownMembersException(String caller, Map<String, String> members) {
        super(
                "this node has no data, and %s calls it as a member of the cluster %s"
                        .formatted(caller, members));
        this.members = members;
    }

    /// Returns the members' Raft addresses by node id.
    public Map<String, String> members() {
        return members;
    }
}
