package io.lattice.raft;

import io.lattice.raft.metrics.DurationHistogram;
import io.lattice.raft.metrics.LibraryMetrics;
import io.lattice.raft.metrics.PeerLink;
import io.lattice.raft.peer.PeerTraffic;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.ratis.RatisRegistries;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// What the Raft edge measures of itself. Any thread.
public final class RaftMetrics {
    private final RaftView view;
    private final ApplyEvents applyEvents;

    RaftMetrics(RaftView view, ApplyEvents applyEvents) {
        this.view = view;
        this.applyEvents = applyEvents;
    }

    /// How long committed entries took to be applied, up to being visible to readers.
    public DurationHistogram applies() {
        return applyEvents.durations();
    }

    /// How long syncs of the Raft log took.
    public DurationHistogram syncs() {
        return RatisRegistries.syncs(view.memberId());
    }

    /// How often another leader took over, as far as this node heard.
    public long leaderChanges() {
        return applyEvents.leaderChanges();
    }

    /// Log entries that another member isn't known to have; null unless this node leads, and for itself.
    ///
    /// @param raftId the member's identity
    public @Nullable Long lagEntries(String raftId) {
        if (!view.isReadyLeader() || raftId.equals(view.raftId())) {
            return null;
        }
        Long match = RatisRegistries.matchIndex(view.memberId(), raftId);
        return match == null ? null : Math.max(0, view.lastIndex() - match);
    }

    /// What went between this process and another member.
    ///
    /// @param id the member's in metrics
    public static PeerLink link(GroupHandle.Member member, String id) {
        PeerTraffic to = PeerTraffic.to(member.address());
        PeerTraffic from = PeerTraffic.from(member.raftId());
        return new PeerLink(
                id,
                to.sentBytes() + from.sentBytes(),
                to.receivedBytes() + from.receivedBytes(),
                to.failures(),
                to.roundTrips().read());
    }

    /// What came from senders that didn't say who they are.
    public static PeerLink unknownLink() {
        PeerTraffic from = PeerTraffic.from(PeerLink.UNKNOWN);
        return new PeerLink(PeerLink.UNKNOWN, 0, from.receivedBytes(), 0, from.roundTrips().read());
    }

    /// Ratis' own metrics of all groups.
    public static List<LibraryMetrics> ratis() {
        return RatisRegistries.all();
    }
}
