package io.lattice.raft.health;

import io.lattice.proto.peer.HealthReport;
import io.lattice.proto.peer.Sickness;
import io.lattice.proto.peer.Standing;
import io.lattice.raft.write.Voters;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// What one member knows about its Raft group at one instant, and the choices that follow from it.
///
/// @param fsyncMs how long an fsync takes on this node now, or -1 if that is unknown
/// @param others the other voters that have reported recently
record GroupPicture(Voters voters, Member self, long fsyncMs, List<Member> others) {
    /// One member, as it describes itself.
    ///
    /// @param ageMs the time since its report arrived
    record Member(HealthReport node, Standing standing, long ageMs) {
        String id() {
            return node.getRaftId();
        }

        boolean leads() {
            return standing.getLeader().equals(id());
        }

        boolean reaches(String raftId) {
            return !node.getUnreachedList().contains(raftId);
        }

        boolean hasLeader() {
            return !standing.getLeader().isEmpty() && reaches(standing.getLeader());
        }

        boolean isDamaged() {
            return standing.getSickness().getCause() == Sickness.Cause.DAMAGED;
        }

        /// Returns how much speaks against this member as the leader. 0 is nothing.
        int handicap() {
            return (isDamaged() ? 4 : 0)
                    + (standing.hasSickness() ? 2 : 0)
                    + (node.getAvoidsLeadership() ? 1 : 0);
        }
    }

    /// Returns whether the other voters that pass a test are a majority without this member.
    boolean isMajorityOfOthers(Predicate<Member> test) {
        return voters.isMajority(others.stream().filter(test).map(Member::id).toList());
    }

    Optional<Member> other(String raftId) {
        return others.stream().filter(other -> other.id().equals(raftId)).findFirst();
    }

    /// Returns the leader that the other voters follow in their latest term, unless this member
    /// knows a later one. A leader that this member cannot reach is no witness for itself, because the
    /// fault may be its own.
    Optional<String> leaderOfOthers() {
        return others.stream()
                .filter(other -> other.hasLeader() && (!other.leads() || self.reaches(other.id())))
                .map(Member::standing)
                .max(Comparator.comparingLong(Standing::getTerm))
                .filter(theirs ->
                        self.standing.getLeader().isEmpty()
                                || theirs.getTerm() >= self.standing.getTerm())
                .map(Standing::getLeader);
    }

    /// Returns the member that should serve this one's clients. The leader saves them a hop.
    Optional<String> relayTarget() {
        return others.stream()
                .filter(other -> self.reaches(other.id()))
                .filter(other -> other.leads() ? !other.isDamaged() : !other.standing.hasSickness())
                .max(
                        Comparator.comparing(Member::hasLeader)
                                .thenComparingLong(other -> other.standing.getTerm())
                                .thenComparing(Member::leads))
                .map(Member::id);
    }

    /// Returns the healthy voters that should lead rather than this member.
    ///
    /// If leading is what starves a member, as under a tight CPU quota, each successor would
    /// starve in turn. Those that have had their turn are left out, so the handovers end.
    Set<String> betterLeaders() {
        boolean starved =
                self.standing.hasSickness()
                        && self.standing.getSickness().getCause() == Sickness.Cause.STARVED;
        return others.stream()
                .filter(other ->
                        !other.standing.hasSickness() && other.handicap() < self.handicap())
                .filter(other -> !other.standing.getHasSymptom())
                .filter(other -> !(starved && other.standing.getStarvedByLeading()))
                .filter(other -> self.reaches(other.id()))
                .filter(other ->
                        voters.isMajority(voters.all().stream().filter(other::reaches).toList()))
                .map(Member::id)
                .collect(Collectors.toSet());
    }

    /// Returns this member and the others that it reaches.
    private List<Member> survivors() {
        return Stream.concat(Stream.of(self), others.stream())
                .filter(member -> !self.node.getExitedList().contains(member.id()))
                .filter(member -> self.reaches(member.id()))
                .toList();
    }

    /// Returns whether too few voters respond to elect a leader. They need not send reports.
    boolean lacksMajority() {
        return !voters.isMajority(voters.all().stream().filter(self::reaches).toList());
    }

    /// Returns whether a majority has reported, and none of them with an intact store can be elected.
    boolean needsDamagedLeader() {
        return voters.isMajority(survivors().stream().map(Member::id).toList())
                && intactCandidates().isEmpty();
    }

    /// Returns the members with intact stores whose logs are long enough to win an election.
    private List<Member> intactCandidates() {
        List<Member> survivors = survivors();
        return survivors.stream()
                .filter(candidate -> !candidate.isDamaged() && canWin(candidate, survivors))
                .toList();
    }

    private boolean canWin(Member candidate, List<Member> survivors) {
        return voters.isMajority(
                survivors.stream()
                        .filter(voter ->
                                voter.standing.getLastIndex() <= candidate.standing.getLastIndex())
                        .map(Member::id)
                        .toList());
    }

    /// Returns whether a majority has seen the leader's process exit, and this member is the one
    /// among them that should stand for election. The longest log gets all their votes, but a damaged
    /// member stands only if no other can win.
    boolean isHeir() {
        String leader = self.standing.getLeader();
        if (!self.node.getExitedList().contains(leader) || !voters.contains(self.id())) {
            return false;
        }
        List<Member> survivors = survivors();
        List<String> witnesses =
                survivors.stream()
                        .filter(member -> member.standing.getTerm() == self.standing.getTerm())
                        .filter(member -> member.node.getExitedList().contains(leader))
                        .map(Member::id)
                        .toList();
        List<Member> intact = intactCandidates();
        Comparator<Member> precedence =
                Comparator.comparingLong((Member member) -> -member.standing.getLastIndex())
                        .thenComparingInt(Member::handicap)
                        .thenComparing(Member::id);
        return voters.isMajority(witnesses)
                && Collections.min(intact.isEmpty() ? survivors : intact, precedence)
                        .id()
                        .equals(self.id());
    }
}
