package io.lattice.server.adoption;

import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The connections over which one node relays the calls of one adoption. It stays with a member until that fails.
/// Thread-safe.
final class SourceLink implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SourceLink.class);

    private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration POLL_PAUSE = Duration.ofMillis(10);

    private final AdoptedTenant tenant;
    private final ProvenConnections proven;
    private final List<ConnectionKeeper> keepers;
    private final List<Thread> threads;
    private final SharedQuestion<Optional<Answer>> positions = new SharedQuestion<>(this::askOnce);
    private final AtomicBoolean shutOut = new AtomicBoolean();
    private volatile boolean closed;

    /// etcd's position, and the connection over which it came.
    record Answer(SourceConnection connection, SourcePosition position) {
        SourceMember member() {
            return connection.member();
        }
    }

    /// Begins to connect to all endpoints of the tenant's source.
    SourceLink(AdoptedTenant tenant, AdoptionResources resources, ProvenConnections proven) {
        this.tenant = tenant;
        this.proven = proven;
        this.keepers =
                Optional.ofNullable(resources.sources().get(tenant.adoption().getSource())).stream()
                        .flatMap(source -> source.endpoints().stream())
                        .map(endpoint ->
                                new ConnectionKeeper(tenant, resources, endpoint, proven, shutOut))
                        .toList();
        this.threads =
                keepers.stream().map(Thread.ofVirtual().name("lattice-adopt-keep")::start).toList();
    }

    ProvenConnections proven() {
        return proven;
    }

    /// Returns whether a connection leads to the etcd that the copy follows now.
    boolean isProven(SourceConnection connection) {
        return proven.contains(connection, tenant.adoption().getReport().getLineage());
    }

    /// Returns whether a proven connection has led to this process from its start.
    boolean knowsProcess(SourceProcess process) {
        return open().anyMatch(kept ->
                kept.process().equals(Optional.of(process)) && isProven(kept.connection()));
    }

    /// Checks that the metrics behind an endpoint are those of the followed etcd.
    void requireKnown(String endpoint, SourceProcess process) throws SourceException {
        if (!knowsProcess(process)) {
            keepers.stream()
                    .filter(keeper -> keeper.endpoint().equals(endpoint))
                    .forEach(keeper -> keeper.noteProcess(process));
            throw new SourceException(
                    endpoint
                            + " is not yet proven to be a member of the followed etcd; if that lasts, check that it always leads to the same member");
        }
    }

    /// Returns whether a proven member has changed its process behind an open connection. Either its clock was set, or an
    /// unrecognised proxy has moved all connections to another etcd, in which case they still prove each other.
    boolean hasSubstitute() {
        return keepers.stream()
                .flatMap(keeper -> keeper.substitute().stream())
                .anyMatch(kept -> isProven(kept.connection()));
    }

    /// Records that a snapshot has shown the copy's history.
    void acceptSubstitutes() {
        keepers.forEach(ConnectionKeeper::acceptSubstitute);
    }

    /// Returns why endpoints that respond cannot be used, by endpoint.
    Map<String, String> refusals() {
        Map<String, String> found = new TreeMap<>();
        keepers.forEach(keeper ->
                keeper.refusal().ifPresent(reason -> found.put(keeper.endpoint(), reason)));
        return found;
    }

    UserConfirmation users() {
        return new UserConfirmation(tenant, this::isProven);
    }

    /// Begins to ask for etcd's position. Concurrent calls share one request.
    Future<Optional<Answer>> ask() {
        return positions.ask();
    }

    /// Waits for the result of [#ask], and asks again until a member responds. Returns empty if none does in time.
    ///
    /// @throws RefusalException if etcd refuses Lattice's own credentials, which means that its users have changed
    Optional<Answer> await(Future<Optional<Answer>> asked, Deadline deadline)
            throws InterruptedException {
        try {
            for (Future<Optional<Answer>> round = asked; !closed; round = ask()) {
                Optional<Answer> answer =
                        round.get(
                                deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS);
                if (answer.isPresent()) {
                    return answer;
                }
            }
        } catch (TimeoutException e) {
            LOG.debug("the etcd of tenant {} has not responded in time", tenant.name(), e);
        } catch (ExecutionException e) {
            throw new IllegalStateException("the request for etcd's position has failed", e);
        }
        if (shutOut.get()) {
            throw new RefusalException(Refusal.FENCED);
        }
        return Optional.empty();
    }

    private Optional<Answer> askOnce() throws InterruptedException {
        SourceConnection connection =
                open().map(ConnectionKeeper.Kept::connection)
                        .min(
                                Comparator.comparing(this::isProven)
                                        .reversed()
                                        .thenComparing(SourceConnection.MOST_RELIABLE))
                        .orElse(null);
        if (connection != null) {
            try {
                SourcePosition position =
                        connection
                                .member()
                                .position(tenant.state().auth().enabled(), CHECK_TIMEOUT);
                shutOut.set(false);
                return Optional.of(new Answer(connection, position));
            } catch (StatusRuntimeException e) {
                LOG.debug("{} has not named etcd's position", connection.member().endpoint(), e);
                connection.noteFailure();
                if (SourceMember.isUnauthorized(e)) {
                    shutOut.set(true);
                    connection.abandon();
                }
            }
        }
        Thread.sleep(POLL_PAUSE);
        return Optional.empty();
    }

    private Stream<ConnectionKeeper.Kept> open() {
        return keepers.stream().flatMap(keeper -> keeper.current().stream());
    }

    /// Closes the connections once their calls in flight have ended.
    @Override
    public void close() {
        closed = true;
        threads.forEach(Thread::interrupt);
    }
}
