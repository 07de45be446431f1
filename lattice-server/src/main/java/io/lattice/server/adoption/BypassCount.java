package io.lattice.server.adoption;

import com.google.common.collect.Maps;
import io.grpc.StatusRuntimeException;
import io.lattice.proto.etcdserverpb.Member;
import io.lattice.proto.store.DirectClients;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Derives the direct clients of an etcd from one reading of its members' counters after the other. The thread of a
/// [BypassMeter] uses an instance.
final class BypassCount {
    /// A relayed keepalive is a short stream. Only streams that outlast this many pages count.
    private static final int PAGES_MAX = 4;

    private final List<SourceMember> members;
    private final SourceMember followed;
    private final Metrics metrics;

    /// The calls so far by member, or empty if the last check has failed.
    private Map<String, Long> calls = Map.of();

    /// Reads the present counters of a member.
    interface Metrics {
        EtcdCounters read(SourceMember member) throws IOException, InterruptedException;
    }

    BypassCount(List<SourceMember> members, SourceMember followed, Metrics metrics) {
        this.members = members;
        this.followed = followed;
        this.metrics = metrics;
    }

    /// Reads all members, and returns what has happened since the last result.
    DirectClients check(DirectClients last, long now) throws InterruptedException {
        DirectClients.Builder found =
                DirectClients.newBuilder().setCheckedSecond(now).setQuietSecond(now);
        Map<String, Long> before = calls;
        try {
            for (EtcdCounters member : readAll()) {
                long known = before.getOrDefault(member.member(), member.calls());
                // A member that has restarted counts from 0.
                found.setCalls(
                                found.getCalls()
                                        + member.calls()
                                        - (member.calls() < known ? 0 : known))
                        .setStreams(found.getStreams() + member.streams());
            }
        } catch (IOException | StatusRuntimeException e) {
            calls = Map.of();
            return found.setFailure(SourceException.describe(e)).build();
        }
        if (found.getCalls() == 0
                && found.getStreams() == 0
                && before.keySet().equals(calls.keySet())) {
            found.setQuietSecond(last.getQuietSecond());
        }
        return found.build();
    }

    /// Returns the counters of all members, and remembers their calls.
    private Collection<EtcdCounters> readAll() throws IOException, InterruptedException {
        Map<String, EtcdCounters> all = new HashMap<>();
        for (SourceMember member : members) {
            EtcdCounters counters = read(member);
            all.merge(
                    counters.member(),
                    counters,
                    (one, other) -> one.streams() < other.streams() ? one : other);
        }
        for (Member member : followed.members()) {
            if (all.values().stream().noneMatch(counters -> counters.isOf(member.getID()))) {
                throw unmetered(member);
            }
        }
        calls = Map.copyOf(Maps.transformValues(all, EtcdCounters::calls));
        return all.values();
    }

    private static SourceException unmetered(Member member) {
        String name = "%x %s".formatted(member.getID(), member.getName()).strip();
        return new SourceException(
                member.getIsLearner()
                        ? "found the learner %s; allowed only voting members, so promote or remove it"
                                .formatted(name)
                        : "found no endpoint for the member %s; allowed a source that lists every member"
                                .formatted(name));
    }

    private EtcdCounters read(SourceMember member) throws IOException, InterruptedException {
        long own = member.equals(followed) ? 1 : 0;
        long streams = Long.MAX_VALUE;
        for (int pages = 1; ; pages++) {
            EtcdCounters counters = metrics.read(member);
            streams = Math.clamp(counters.streams() - own, 0, streams);
            // A client that makes calls is found anyway, so etcd is spared further pages.
            boolean called =
                    counters.calls() > calls.getOrDefault(counters.member(), Long.MAX_VALUE);
            if (streams == 0 || called || pages == PAGES_MAX) {
                return new EtcdCounters(counters.member(), counters.calls(), streams);
            }
        }
    }
}
