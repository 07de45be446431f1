package io.lattice.raft;

import io.lattice.raft.metrics.BusyTime;
import io.lattice.raft.metrics.DurationHistogram;
import io.lattice.raft.metrics.GroupWork;
import io.lattice.raft.metrics.LibraryMetrics;
import io.lattice.raft.metrics.PeerLink;
import io.lattice.raft.peer.PeerTraffic;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.ratis.RatisRegistries;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Exposes the consensus metrics of one Raft group, and the process-wide peer traffic and Ratis
/// metrics. May be used on any thread.
public final class RaftMetrics {
    private final RaftView view;
    private final ApplyEvents applyEvents;
    private volatile @Nullable GroupWork work;

    RaftMetrics(RaftView view, ApplyEvents applyEvents) {
        this.view = view;
        this.applyEvents = applyEvents;
    }

    /// Returns the histogram of the time from the start of applying a committed entry until it is
    /// visible to readers.
    public DurationHistogram applies() {
        return applyEvents.durations();
    }

    /// Returns the histogram of the Raft log's fsync durations.
    public DurationHistogram syncs() {
        return RatisRegistries.syncs(view.memberId());
    }

    /// Returns the clocks of the member's work. Once its log is open, this costs one volatile read.
    public GroupWork work() {
        GroupWork known = work;
        if (known == null) {
            known =
                    RatisRegistries.flushesIfOpen(view.memberId())
                            .map(flushes -> new GroupWork(flushes.busy(), applyEvents.busy()))
                            .orElse(null);
            work = known;
        }
        return known != null ? known : new GroupWork(new BusyTime(), applyEvents.busy());
    }

    /// Returns the age of the log's fsync in flight, or 0 if there is none.
    public long pendingSyncMs() {
        return TimeUnit.NANOSECONDS.toMillis(
                Math.max(
                        0,
                        RatisRegistries.flushes(view.memberId()).inFlightNanos(System.nanoTime())));
    }

    /// Returns how often this node has seen one leader replaced by another.
    public long leaderChanges() {
        return applyEvents.leaderChanges();
    }

    /// Returns the number of log entries that another member is not known to have. Returns null if
    /// this node is not the leader, if the member is this node, or if its match index is unknown.
    ///
    /// @param raftId the member's Raft identity
    public @Nullable Long lagEntries(String raftId) {
        if (!view.isReadyLeader() || raftId.equals(view.raftId())) {
            return null;
        }
        Long match = RatisRegistries.matchIndex(view.memberId(), raftId);
        return match == null ? null : Math.max(0, view.lastIndex() - match);
    }

    /// Returns the traffic statistics between this process and another member.
    ///
    /// @param id the id that labels the member in metrics
    public static PeerLink link(GroupHandle.Member member, String id) {
        PeerTraffic to = PeerTraffic.to(member.address());
        PeerTraffic from = PeerTraffic.from(member.raftId());
        return new PeerLink(
                id,
                to.sentBytes() + from.sentBytes(),
                to.receivedBytes() + from.receivedBytes(),
                to.failures(),
                from.failures(),
                to.roundTrips().read());
    }

    /// Returns the traffic statistics of senders that did not identify themselves.
    public static PeerLink unknownLink() {
        PeerTraffic from = PeerTraffic.from(PeerLink.UNKNOWN);
        return new PeerLink(
                PeerLink.UNKNOWN,
                0,
                from.receivedBytes(),
                0,
                from.failures(),
                from.roundTrips().read());
    }

    /// Returns Ratis' own metrics for all groups.
    public static List<LibraryMetrics> ratis() {
        return RatisRegistries.all();
    }
}
