package io.lattice.raft.health;

import io.lattice.proto.peer.HealthReport;
import io.lattice.proto.peer.Sickness;
import io.lattice.proto.peer.Standing;
import io.lattice.raft.leader.Leadership;
import io.lattice.raft.leader.LedGroup;
import io.lattice.raft.metrics.FsyncTimer;
import io.lattice.raft.peer.RaftId;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.ratis.RatisRegistries;
import io.lattice.raft.write.Voters;
import io.lattice.statemachine.raft.StoreRepair;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// The health of this node's member of one Raft group. The [HealthMonitor] assesses it, and any
/// thread may read the results. A member that is not monitored counts as healthy, unless its store
/// is damaged.
public final class GroupHealth {
    /// The duration of an fsync from which a disk counts as stalled.
    private static final long STALLED_FSYNC_MS = 2_000;

    private final String groupId;
    private final RaftView view;
    private final StoreRepair repair;
    private final Diagnosis diagnosis;
    private final Treatment treatment;

    /// The other voters whose last report named damage, by Raft identity. They stay here while they
    /// are silent, because the damage may have ended their processes.
    private final Map<String, Sickness> damagedPeers = new ConcurrentHashMap<>();

    private volatile @Nullable GroupPicture picture;
    private volatile Standing standing = Standing.getDefaultInstance();
    private volatile Runnable listener = () -> {};

    // Used only by the monitor's thread.
    private @Nullable FsyncTimer flushes;
    private long earlierLastIndex = -1;
    private boolean logWaits;

    /// Creates the health of a member that need not be open yet.
    ///
    /// @param repair knows whether the member's store is or was damaged
    public GroupHealth(
            UUID groupId,
            RaftView view,
            Leadership leadership,
            LedGroup led,
            StoreRepair repair,
            Duration electionTimeoutMin) {
        this.groupId = groupId.toString();
        this.view = view;
        this.diagnosis =
                new Diagnosis(HealthMonitor.patienceMs(electionTimeoutMin), repair::status);
        this.repair = repair;
        this.treatment = new Treatment(diagnosis, new RaftActions(leadership, led));
    }

    private record RaftActions(Leadership leadership, LedGroup led) implements Treatment.Actions {
        @Override
        public boolean handOver(Set<String> successors, String reason) {
            Collection<String> ready = led.candidates();
            return leadership.handOverTo(
                    id -> successors.contains(id) && ready.contains(id), reason);
        }

        @Override
        public void succeed(String leader, long term) {
            leadership.succeed(leader, term);
        }
    }

    String groupId() {
        return groupId;
    }

    FsyncTimer flushes() {
        if (flushes == null) {
            flushes = RatisRegistries.flushes(view.memberId());
        }
        return flushes;
    }

    /// Returns the Raft identities of all members.
    Set<String> members() {
        Set<String> members = view.voters().all();
        members.addAll(view.listeners());
        return members;
    }

    /// Compares this member with its peers, acts on the result, and returns it.
    Standing assess(HealthReport own, long fsyncMs, PeerReports peers, long elapsedMs) {
        Standing measured =
                Standing.newBuilder()
                        .setTerm(view.term())
                        .setLeader(Objects.requireNonNullElse(view.leader(), ""))
                        .setLastIndex(view.lastIndex())
                        .setAppliedIndex(view.appliedIndex())
                        .build();
        // The fsyncs with which a log starts a segment are not timed.
        logWaits = view.flushedIndex() < earlierLastIndex;
        earlierLastIndex = measured.getLastIndex();
        Voters voters = view.voters();
        GroupPicture now =
                new GroupPicture(
                        voters,
                        new GroupPicture.Member(own, measured, 0),
                        fsyncMs,
                        peers.members(groupId, voters.all()));
        picture = now;
        rememberDamage(now);
        standing = treatment.observe(now, elapsedMs);
        listener.run();
        return standing;
    }

    private void rememberDamage(GroupPicture group) {
        damagedPeers.keySet().removeIf(raftId -> !group.voters().contains(raftId));
        for (GroupPicture.Member other : group.others()) {
            if (other.isDamaged()) {
                damagedPeers.put(
                        other.id(),
                        other.standing().getSickness().toBuilder().clearRelaysTo().build());
            } else {
                damagedPeers.remove(other.id());
            }
        }
    }

    /// Returns whether this member needs current measurements from its peers.
    boolean isInDoubt() {
        return logWaits || (standing.hasSickness() && !isDamaged()) || diagnosis.hasSymptom();
    }

    /// Returns whether a file of this member's store is known to be damaged.
    public boolean isDamaged() {
        return diagnosis.damage() != null;
    }

    boolean wasRepairedRecently() {
        return repair.wasRepairedRecently();
    }

    /// Returns whether the store of this member, or by its last report that of another voter, is damaged.
    public boolean isDamaged(String raftId) {
        return raftId.equals(view.raftId()) ? isDamaged() : damagedPeers.containsKey(raftId);
    }

    /// Returns whether a majority of the voters runs, but none with an intact store can be elected.
    boolean isNeededAsLeader() {
        GroupPicture group = picture;
        return group != null && group.needsDamagedLeader();
    }

    /// Returns whether it is known that too few voters run to elect a leader.
    boolean lacksMajority() {
        GroupPicture group = picture;
        return group != null && group.lacksMajority();
    }

    /// Returns whether another voter runs, and is not known to have a damaged store. Without health
    /// reports, only a leader is known to run.
    public boolean hasIntactPeer() {
        GroupPicture group = picture;
        String leader = view.leader();
        return view.voters().all().stream()
                .filter(id -> !id.equals(view.raftId()) && !isDamaged(id))
                .anyMatch(id -> group == null ? id.equals(leader) : group.self().reaches(id));
    }

    /// Sets the callback that runs after each assessment, several times a second. It must not block.
    public void onAssessed(Runnable callback) {
        listener = callback;
    }

    /// Returns the Raft identity of the member that should serve this one's clients, or null if this
    /// member should serve them itself.
    public @Nullable String relayTarget() {
        String target = standing.getSickness().getRelaysTo();
        return target.isEmpty() ? null : target;
    }

    /// Returns the current duration of an fsync on this node, or -1 if its disk is idle.
    public long fsyncMs() {
        GroupPicture group = picture;
        return group == null ? -1 : group.fsyncMs();
    }

    /// Returns whether another member responds to this one.
    public boolean reaches(String raftId) {
        GroupPicture group = picture;
        return group == null || group.self().reaches(raftId);
    }

    /// Returns the sickness of this member or of another voter, as far as it is known.
    public Optional<Sickness> sickness(String raftId) {
        if (raftId.equals(view.raftId())) {
            return sicknessIn(standing)
                    .or(() -> Optional.ofNullable(diagnosis.damage()).map(Sickness.Builder::build));
        }
        return other(raftId)
                .flatMap(member -> sicknessIn(member.standing()))
                .or(() -> Optional.ofNullable(damagedPeers.get(raftId)));
    }

    private static Optional<Sickness> sicknessIn(Standing standing) {
        return standing.hasSickness() ? Optional.of(standing.getSickness()) : Optional.empty();
    }

    /// Returns the evidence for a sickness and what was done about it, as text that continues "is sick: ".
    public static String describe(Sickness sickness) {
        String unrelayed =
                sickness.getCause() == Sickness.Cause.DAMAGED
                        ? ". It has stopped serving."
                        : ". It serves its clients itself.";
        return sickness.getEvidence()
                + (sickness.getRepairDetail().isEmpty() ? "" : ". " + sickness.getRepairDetail())
                + (sickness.getGaveUpLeadership() ? ". It has given up leadership" : "")
                + (sickness.getRelaysTo().isEmpty()
                        ? unrelayed
                        : ". It relays its clients to %s."
                                .formatted(RaftId.parse(sickness.getRelaysTo()).node()));
    }

    private Optional<GroupPicture.Member> other(String raftId) {
        return Optional.ofNullable(picture).flatMap(group -> group.other(raftId));
    }

    /// Returns how much speaks against another voter as the leader. 0 is nothing.
    public int handicap(String raftId) {
        // A transfer to a member that has just stopped would hold the writes until it times out.
        return reaches(raftId)
                ? other(raftId).map(GroupPicture.Member::handicap).orElse(0)
                : Short.MAX_VALUE;
    }

    /// Returns whether another voter reports that its disk has stalled.
    public boolean hasStalledDisk(String raftId) {
        return other(raftId)
                .filter(member -> member.node().getFsyncPeakMs() >= STALLED_FSYNC_MS)
                .isPresent();
    }
}
