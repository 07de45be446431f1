package io.lattice.server.node;

import io.lattice.proto.inspect.LinkReport;
import io.lattice.raft.GroupHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Times a series of round trips to another member, which shows delay and packet loss.
final class LinkProbe {
    private static final int ROUND_TRIPS_MAX = 20;
    private static final long SERIES_NANOS = TimeUnit.SECONDS.toNanos(1);

    /// The shortest time after which TCP sends a lost packet again.
    private static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private LinkProbe() {}

    /// Blocks for up to two seconds. The result has no round trips if the member does not respond.
    static LinkReport measure(GroupHandle group, GroupHandle.Member member) {
        List<Long> times = new ArrayList<>();
        long began = System.nanoTime();
        while (times.size() < ROUND_TRIPS_MAX && System.nanoTime() - began < SERIES_NANOS) {
            long sent = System.nanoTime();
            if (group.peers().answering(List.of(member.raftId()), SERIES_NANOS).join().isEmpty()) {
                break;
            }
            times.add(System.nanoTime() - sent);
        }
        long fastest = times.stream().min(Long::compare).orElse(0L);
        return LinkReport.newBuilder()
                .setNode(member.nodeId())
                .setFastestMicros(TimeUnit.NANOSECONDS.toMicros(fastest))
                .setRoundTrips(times.size())
                .setLate((int) times.stream().filter(time -> time - fastest >= LATE_NANOS).count())
                .build();
    }
}
