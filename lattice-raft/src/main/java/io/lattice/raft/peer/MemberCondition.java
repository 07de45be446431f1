package io.lattice.raft.peer;

import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.TermReply;
import org.jspecify.annotations.Nullable;

/// What a member can do for its Raft group at present.
///
/// @param responds whether it runs, and has the group open
/// @param votes whether it responds, is a voter, and may use its vote
/// @param intact whether it responds, and no damage of its store is known
public record MemberCondition(boolean responds, boolean votes, boolean intact) {
    public static final MemberCondition SILENT = new MemberCondition(false, false, false);

    /// Returns the condition that a member's own words show. They do not say whether it is a voter.
    ///
    /// @param reply null if the connection has broken
    public static MemberCondition of(@Nullable PeerReply reply) {
        return reply == null ? SILENT : of(reply.getTerm());
    }

    private static MemberCondition of(TermReply reply) {
        boolean responds = reply.getTerm() > 0 || reply.getWithheld();
        return new MemberCondition(responds, reply.getTerm() > 0, responds && !reply.getDamaged());
    }

    /// Returns whether the member could lead the group, and serve its data.
    public boolean canLead() {
        return votes && intact;
    }

    public boolean isDamaged() {
        return responds && !intact;
    }
}
