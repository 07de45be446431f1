package io.lattice.server.adoption;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.etcdserverpb.StatusResponse;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The connections to all configured members of an etcd. It finds out what responds there. Thread-safe.
final class SourceCluster implements AutoCloseable {
    private static final Pattern SUPPORTED = Pattern.compile("3\\.([5-9]|\\d\\d)\\..*");

    /// Relayed clients wait while a member is chosen, so a silent endpoint must not hold that up for long.
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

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

    List<SourceMember> members() {
        return members;
    }

    /// Asks all endpoints at once.
    List<Survey> survey(Duration connectTimeout) throws InterruptedException {
        return List.copyOf(
                Blocking.askAll(members, member -> survey(member, connectTimeout)).values());
    }

    private static Survey survey(SourceMember member, Duration connectTimeout)
            throws InterruptedException {
        try {
            member.awaitConnection(connectTimeout);
            member.logIn();
            StatusResponse status = member.status();
            String problem = problem(member, status);
            return new Survey(
                    member, status, problem.isEmpty() ? "" : member.endpoint() + ": " + problem);
        } catch (SourceException | StatusRuntimeException e) {
            return new Survey(
                    member, StatusResponse.getDefaultInstance(), SourceException.describe(e));
        }
    }

    private static String problem(SourceMember member, StatusResponse status)
            throws SourceException, InterruptedException {
        if (status.getHeader().getClusterId() == 0) {
            return "found a server without a cluster ID, such as kine; allowed etcd 3.5 or later";
        }
        if (!SUPPORTED.matcher(status.getVersion()).matches()) {
            return "found version %s; allowed etcd 3.5 or later".formatted(status.getVersion());
        }
        if (status.getIsLearner()) {
            return "found a learner; allowed a voting member, so leave this endpoint out";
        }
        if (status.getLeader() == 0) {
            return "the member has no leader";
        }
        try {
            return member.isLattice()
                    ? "found a node of this or another Lattice cluster; allowed etcd"
                    : "";
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == Status.Code.INTERNAL) {
                // Some proxies garble etcd's response to an unknown call.
                new ProxyCheck(member).run();
            }
            throw e;
        }
    }

    /// Returns the member to follow. That is a follower if possible, because hashes and snapshots burden it.
    ///
    /// @param failed the endpoint whose last use has failed, which comes after the others
    /// @param refused the endpoints that may lead to another etcd, which come last
    SourceMember choose(long clusterId, String failed, Set<String> refused)
            throws SourceException, InterruptedException {
        List<Survey> all = survey(CONNECT_TIMEOUT);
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
                                "etcd was restored, or the endpoints are another cluster's: found the cluster ID %x; allowed %x"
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
