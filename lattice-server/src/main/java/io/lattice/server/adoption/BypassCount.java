package io.lattice.server.adoption;

import io.grpc.StatusRuntimeException;
import io.lattice.proto.etcdserverpb.Member;
import io.lattice.proto.etcdserverpb.MemberListResponse;
import io.lattice.proto.store.DirectClients;
import java.io.IOException;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;

/// Derives the direct clients of an etcd from one reading of its members' counters after the other. One thread uses an
/// instance.
final class BypassCount {
    /// A relayed keepalive is a short stream. Only streams that outlast this many pages count.
    private static final int PAGES_MAX = 4;

    private static final String ADVICE =
            ". List every member's /metrics in the source's metrics_urls; k3s, RKE2 and kubeadm serve them on port 2381";

    private final SourceMember followed;
    private final Pages pages;

    /// The last counters by member, or empty if the last check has failed.
    private Map<String, EtcdCounters> known = Map.of();

    /// What etcd's members serve over HTTP.
    interface Pages {
        List<URI> urls();

        EtcdCounters read(URI url) throws IOException, InterruptedException;

        boolean mayHaveV2Keys(SourceMember member) throws IOException, InterruptedException;
    }

    BypassCount(SourceMember followed, Pages pages) {
        this.followed = followed;
        this.pages = pages;
    }

    /// Reads all members, and returns what has happened since the last result.
    DirectClients check(DirectClients last, long now) throws InterruptedException {
        DirectClients.Builder found =
                DirectClients.newBuilder().setCheckedSecond(now).setQuietSecond(now);
        Map<String, EtcdCounters> read = new HashMap<>();
        try {
            readAll(found, read);
        } catch (IOException e) {
            found.setFailure(SourceException.describe(e) + ADVICE);
        } catch (StatusRuntimeException e) {
            found.setFailure(SourceException.describe(e));
        }
        if (found.getCalls() + found.getStreams() == 0
                && found.getFailure().isEmpty()
                && known.keySet().equals(read.keySet())) {
            found.setQuietSecond(last.getQuietSecond());
        }
        known = found.getFailure().isEmpty() ? read : Map.of();
        return found.setDetails(SourceException.line(found.getDetails())).build();
    }

    private void readAll(DirectClients.Builder found, Map<String, EtcdCounters> read)
            throws IOException, InterruptedException {
        if (pages.mayHaveV2Keys(followed)) {
            found.setFailure(
                    "etcd's v2 API has keys or requires a login, and Lattice neither copies v2 data nor stops v2 writes. Move those clients to v3, and delete the v2 keys");
            return;
        }
        MemberListResponse list = followed.members();
        String followedId = Long.toHexString(list.getHeader().getMemberId());
        for (URI url : pages.urls()) {
            EtcdCounters counters = pages.read(url);
            boolean isFollowed = counters.member().equals(followedId);
            if (isFollowed && !counters.knowsAdoption()) {
                throw new SourceException(
                        "%s: these metrics do not count Lattice's own calls, so they are not from the etcd that Lattice follows"
                                .formatted(url));
            }
            if (read.putIfAbsent(counters.member(), counters) == null) {
                add(found, url, counters, isFollowed);
            }
        }
        for (Member member : list.getMembersList()) {
            if (!read.containsKey(Long.toHexString(member.getID()))) {
                String role = member.getIsLearner() ? "learner" : "member";
                throw new SourceException(
                        "there are no metrics for etcd's %s %x %s, so its clients cannot be counted"
                                .formatted(role, member.getID(), member.getName()));
            }
        }
    }

    private void add(
            DirectClients.Builder found, URI url, EtcdCounters counters, boolean isFollowed)
            throws IOException, InterruptedException {
        Map<String, Long> before = known.getOrDefault(counters.member(), counters).calls();
        Map<String, Long> calls = new TreeMap<>(counters.calls());
        // A member that has restarted counts from 0.
        before.forEach((kind, old) ->
                calls.computeIfPresent(kind, (_, all) -> all < old ? all : all - old));
        calls.values().removeIf(count -> count == 0);
        Map<String, Long> streams = foreignStreams(counters, isFollowed);
        // A client that makes calls is found anyway, so etcd is spared further pages.
        for (int page = 1; page < PAGES_MAX && calls.isEmpty() && !streams.isEmpty(); page++) {
            streams.keySet().retainAll(foreignStreams(pages.read(url), isFollowed).keySet());
        }
        calls.values().forEach(count -> found.setCalls(found.getCalls() + count));
        streams.values().forEach(count -> found.setStreams(found.getStreams() + count));
        StringJoiner details = new StringJoiner(", ", ". " + url + " has ", "").setEmptyValue("");
        calls.forEach((kind, count) -> details.add(count + " " + kind));
        streams.forEach((method, count) -> details.add(count + " open " + method));
        found.setDetails(found.getDetails() + details);
    }

    private static Map<String, Long> foreignStreams(EtcdCounters counters, boolean isFollowed) {
        Map<String, Long> streams = new TreeMap<>(counters.streams());
        streams.computeIfPresent("Watch", (_, count) -> isFollowed ? count - 1 : count);
        streams.values().removeIf(count -> count == 0);
        return streams;
    }
}
