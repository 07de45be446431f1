package io.lattice.server.adoption;

import io.grpc.StatusRuntimeException;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.security.CommandTls;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.etcdserverpb.AuthenticateRequest;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.lattice.proto.store.Adoption;
import io.lattice.raft.files.TextFiles;
import io.lattice.server.backup.objects.FileFailures;
import io.lattice.server.config.SourceConfig;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The connections to all configured members of an etcd. It finds out what responds there. Thread-safe.
final class SourceCluster implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SourceCluster.class);

    private static final Pattern SUPPORTED = Pattern.compile("3\\.([5-9]|\\d\\d)\\..*");

    /// Relayed clients wait for a survey, so a silent endpoint must not hold it up for long.
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

    private final SourceConfig config;
    private final @Nullable SslContext tls;
    private final String label;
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

    /// Reads the files of a source, without connecting yet.
    SourceCluster(Map<String, SourceConfig> sources, Adoption adoption) throws IOException {
        String name = adoption.getSource();
        SourceConfig found = sources.get(name);
        if (found == null) {
            throw new SourceException(
                    "found no section [sources.%s] in its configuration; allowed %s"
                            .formatted(
                                    name,
                                    sources.isEmpty()
                                            ? "a source that it had at its start"
                                            : String.join(", ", new TreeSet<>(sources.keySet()))));
        }
        boolean secure =
                found.endpoints().stream().anyMatch(url -> "https".equals(url.getScheme()));
        this.label = "lattice-%x".formatted(adoption.getId());
        this.tls =
                secure
                        ? CommandTls.context(found.ca(), found.certificate(), found.key(), true)
                        : null;
        AuthenticateRequest login = login(found);
        this.config = found;
        this.members =
                found.endpoints().stream()
                        .map(url -> new SourceMember(url, tls, login, label))
                        .toList();
    }

    private static @Nullable AuthenticateRequest login(SourceConfig config) throws IOException {
        Path file = config.password();
        if (file == null) {
            return null;
        }
        try {
            String password =
                    TextFiles.read(file, StandardCharsets.UTF_8).lines().findFirst().orElse("");
            return AuthenticateRequest.newBuilder()
                    .setName(config.user())
                    .setPassword(password)
                    .build();
        } catch (CharacterCodingException e) {
            throw new IOException(file + ": found another encoding; allowed UTF-8", e);
        } catch (IOException e) {
            throw new IOException(file + ": " + FileFailures.reason(e), e);
        }
    }

    SourceConfig config() {
        return config;
    }

    /// Returns the label of the adoption's own calls in etcd's metrics.
    String label() {
        return label;
    }

    /// Returns a reader of the members' metrics. The caller closes it.
    SourceMetrics openMetrics() {
        return new SourceMetrics(tls);
    }

    /// Returns a time since which a member's process has certainly been running. That is now if its metrics do not tell.
    ///
    /// @param id the member's ID, because a proxy may lead to the metrics of another one
    Instant runningSince(SourceMember member, long id) throws InterruptedException {
        try (SourceMetrics metrics = openMetrics()) {
            Duration uptime = metrics.uptime(member, id);
            return Instant.now().minus(uptime);
        } catch (IOException e) {
            LOG.debug("{} counts as restarted", member.endpoint(), e);
            return Instant.now();
        }
    }

    List<SourceMember> members() {
        return members;
    }

    /// Asks all endpoints at once.
    List<Survey> survey() throws InterruptedException {
        return List.copyOf(Blocking.askAll(members, SourceCluster::survey).values());
    }

    private static Survey survey(SourceMember member) throws InterruptedException {
        try {
            member.awaitConnection(Blocking.deadline(CONNECT_TIMEOUT));
            member.logIn();
            StatusResponse status = member.status();
            String problem = problem(member, status);
            return new Survey(
                    member, status, problem.isEmpty() ? "" : member.endpoint() + ": " + problem);
        } catch (StatusRuntimeException e) {
            return new Survey(
                    member, StatusResponse.getDefaultInstance(), SourceException.describe(e));
        }
    }

    private static String problem(SourceMember member, StatusResponse status) {
        if (status.getHeader().getClusterId() == 0) {
            return "found a server without a cluster ID, such as kine; allowed etcd 3.5 or later";
        }
        if (!SUPPORTED.matcher(status.getVersion()).matches()) {
            return "found version %s; allowed etcd 3.5 or later".formatted(status.getVersion());
        }
        if (status.getIsLearner()) {
            return "found a learner; allowed a voting member";
        }
        if (status.getLeader() == 0) {
            return "the member has no leader";
        }
        return member.isLattice()
                ? "found a node of this or another Lattice cluster; allowed etcd"
                : "";
    }

    /// Returns the member to follow. That is a follower if possible, because hashes and snapshots burden it.
    ///
    /// @param failed the endpoint whose last use has failed, which is chosen last
    SourceMember choose(long clusterId, String failed)
            throws SourceException, InterruptedException {
        List<Survey> all = survey();
        List<Survey> usable = all.stream().filter(found -> found.problem().isEmpty()).toList();
        if (usable.isEmpty()) {
            throw new SourceException(
                    all.stream().map(Survey::problem).collect(Collectors.joining("; ")));
        }
        return usable.stream()
                .filter(found -> found.clusterId() == clusterId)
                .min(
                        Comparator.comparing(
                                        (Survey found) -> found.member().endpoint().equals(failed))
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
