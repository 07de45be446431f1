package io.lattice.server.adoption;

import com.google.common.collect.Queues;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.etcdserverpb.StatusResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The connections to all configured members of an etcd. It finds out what responds there. Thread-safe.
final class SourceCluster implements AutoCloseable {

    /// How long the choice waits for a better member once a usable one has responded. Relayed clients wait meanwhile.
    private static final Duration CHOICE_WAIT = Duration.ofMillis(200);

    private final SourceAccess access;
    private final List<SourceMember> members;

    /// What an endpoint has responded.
    ///
    /// @param problem why it cannot be followed, or empty
    record Survey(SourceMember member, StatusResponse status, String problem) {
        long clusterId() {
            return status.getHeader().getClusterId();
        }

        boolean leads() {
            return status.getLeader() == status.getHeader().getMemberId();
        }
    }

    /// Creates the connections, without connecting yet.
    SourceCluster(SourceAccess access) {
        this.access = access;
        this.members = access.config().endpoints().stream().map(access::connect).toList();
    }

    SourceAccess access() {
        return access;
    }

    /// Asks all endpoints at once. The result lacks those that respond much later than a sufficient one.
    List<Survey> survey(Predicate<Survey> sufficient) throws InterruptedException {
        BlockingQueue<Survey> responses = new LinkedBlockingQueue<>();
        Thread.Builder threads = Thread.ofVirtual().name("lattice-adopt-survey");
        members.forEach(member -> threads.start(() -> responses.add(survey(member))));
        List<Survey> found = new ArrayList<>();
        while (found.size() < members.size() && found.stream().noneMatch(sufficient)) {
            found.add(responses.take());
        }
        Queues.drain(responses, found, members.size() - found.size(), CHOICE_WAIT);
        found.sort(Comparator.comparingInt(one -> members.indexOf(one.member())));
        return found;
    }

    private static Survey survey(SourceMember member) {
        try {
            return new Survey(member, new MemberCheck(member).requireVoter(), "");
        } catch (SourceException | RuntimeException e) {
            return new Survey(
                    member, StatusResponse.getDefaultInstance(), SourceException.describe(e));
        }
    }

    /// Returns the member to follow. That is a follower if possible, because snapshots burden it.
    ///
    /// @param failed the endpoint whose last use has failed, which comes after the others
    /// @param refused the endpoints that may lead to another etcd, which come last
    SourceMember choose(long clusterId, String failed, Set<String> refused)
            throws SourceException, InterruptedException {
        List<Survey> all =
                survey(found ->
                        found.clusterId() == clusterId
                                && !refused.contains(found.member().endpoint()));
        List<Survey> usable = all.stream().filter(found -> found.problem().isEmpty()).toList();
        if (usable.isEmpty()) {
            throw new SourceException(
                    all.stream().map(Survey::problem).collect(Collectors.joining("; ")));
        }
        return usable.stream()
                .filter(found -> found.clusterId() == clusterId)
                .min(
                        Comparator.comparing((Survey found) ->
                                        refused.contains(found.member().endpoint()))
                                .thenComparing(found -> found.member().endpoint().equals(failed))
                                .thenComparing(Survey::leads))
                .orElseThrow(() ->
                        new SourceException(
                                "etcd was restored, or the source's endpoints lead to another cluster: its cluster ID is %x, but the copy was made from cluster %x. Correct the endpoints of the source. If etcd was restored, cancel the adoption and start it again"
                                        .formatted(usable.getFirst().clusterId(), clusterId)))
                .member();
    }

    /// Returns the names of the alarms in a status, or an empty string.
    static String alarms(StatusResponse status) {
        return Stream.of(AlarmType.NOSPACE, AlarmType.CORRUPT)
                .map(AlarmType::name)
                .filter(name ->
                        status.getErrorsList().stream().anyMatch(error -> error.contains(name)))
                .collect(Collectors.joining(" and "));
    }

    @Override
    public void close() {
        members.forEach(SourceMember::close);
    }
}
