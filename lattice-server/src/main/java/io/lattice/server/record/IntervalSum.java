package io.lattice.server.record;

import io.lattice.gateway.inspect.LoadSummary;
import io.lattice.proto.inspect.Interval;
import io.lattice.proto.inspect.PeerTimes;
import io.lattice.proto.inspect.RecordEvent;
import io.lattice.proto.inspect.ResourceUse;
import io.lattice.proto.inspect.TenantLoad;
import io.lattice.proto.inspect.WorkTimes;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Sums intervals of one node. Not thread-safe.
public final class IntervalSum {
    private static final int LOAD_BYTES_MAX = 64 << 10;
    private static final int EVENTS_MAX = 100;

    private final Interval.Builder sum = Interval.newBuilder();
    private final LoadSummary load = new LoadSummary();
    private final Map<String, PeerTimes> peers = new TreeMap<>();

    /// Returns an interval with one load for all its tenants.
    static Interval withoutNames(Interval interval) {
        List<TenantLoad> loads =
                interval.getTenantsList().stream().map(LoadSummary::anonymous).toList();
        return interval.toBuilder()
                .clearTenants()
                .addAllTenants(
                        loads.size() < 2 ? loads : new LoadSummary().addAll(loads).heaviest(0))
                .build();
    }

    /// Returns the sum of two timings.
    static WorkTimes plus(WorkTimes one, WorkTimes other) {
        return WorkTimes.newBuilder()
                .setCount(one.getCount() + other.getCount())
                .setMicros(one.getMicros() + other.getMicros())
                .setLongestMicros(Math.max(one.getLongestMicros(), other.getLongestMicros()))
                .build();
    }

    /// Returns the sum of two measurements of the same peer.
    static PeerTimes plus(PeerTimes one, PeerTimes other) {
        return one.toBuilder()
                .setRoundTrips(plus(one.getRoundTrips(), other.getRoundTrips()))
                .setUnanswered(one.getUnanswered() + other.getUnanswered())
                .setLagEntries(Math.max(one.getLagEntries(), other.getLagEntries()))
                .build();
    }

    private static ResourceUse plus(ResourceUse one, ResourceUse other) {
        return ResourceUse.newBuilder()
                .setCpuMillis(one.getCpuMillis() + other.getCpuMillis())
                .setGcMillis(one.getGcMillis() + other.getGcMillis())
                .setMachineBusyMillis(one.getMachineBusyMillis() + other.getMachineBusyMillis())
                .setWatchers(Math.max(one.getWatchers(), other.getWatchers()))
                .setLeases(Math.max(one.getLeases(), other.getLeases()))
                .setDiskUsedPercent(Math.max(one.getDiskUsedPercent(), other.getDiskUsedPercent()))
                .build();
    }

    public void add(Interval next) {
        boolean first = sum.getEndSecond() == 0;
        sum.setFirstSecond(
                        first
                                ? next.getFirstSecond()
                                : Math.min(sum.getFirstSecond(), next.getFirstSecond()))
                .setEndSecond(Math.max(sum.getEndSecond(), next.getEndSecond()))
                .setMillis(sum.getMillis() + next.getMillis())
                .setUnlistedTrouble(sum.getUnlistedTrouble() || next.getUnlistedTrouble())
                .setFsyncs(plus(sum.getFsyncs(), next.getFsyncs()))
                .setApplies(plus(sum.getApplies(), next.getApplies()))
                .setPauses(plus(sum.getPauses(), next.getPauses()))
                .setMoreEvents(sum.getMoreEvents() + next.getMoreEvents());
        if (next.hasResources()) {
            sum.setResources(plus(sum.getResources(), next.getResources()));
        }
        if (sum.getSickness().isEmpty()) {
            sum.setSickness(next.getSickness());
        }
        load.addAll(next.getTenantsList());
        next.getPeersList().forEach(peer -> peers.merge(peer.getNode(), peer, IntervalSum::plus));
        for (RecordEvent event : next.getEventsList()) {
            if (sum.getEventsCount() < EVENTS_MAX) {
                sum.addEvents(event);
            } else {
                sum.setMoreEvents(sum.getMoreEvents() + 1);
            }
        }
    }

    /// Returns the sum, with as many of the heaviest clients and prefixes as fit into 64 KiB.
    public Interval build() {
        return sum.clone()
                .addAllTenants(load.heaviest(LOAD_BYTES_MAX))
                .addAllPeers(peers.values())
                .build();
    }
}
