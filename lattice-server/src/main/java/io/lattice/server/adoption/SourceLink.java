package io.lattice.server.adoption;

import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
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
    private final Map<String, SourceConnection> connections = new ConcurrentHashMap<>();
    private final Map<String, String> refusals = new ConcurrentHashMap<>();
    private final List<Thread> threads;
    private final SharedQuestion<Optional<Answer>> positions = new SharedQuestion<>(this::askOnce);
    private volatile boolean shutOut;
    private volatile boolean closed;

    /// etcd's position, and the connection over which it came.
    record Answer(SourceConnection connection, SourcePosition position) {}

    /// Begins to connect to all endpoints of the tenant's source.
    SourceLink(AdoptedTenant tenant, AdoptionResources resources, String group) {
        this.tenant = tenant;
        this.proven = new ProvenConnections(new PeerMarks(resources, group, tenant.id()));
        this.threads =
                Optional.ofNullable(resources.sources().get(tenant.adoption().getSource())).stream()
                        .flatMap(source -> source.endpoints().stream())
                        .map(endpoint -> new ConnectionKeeper(tenant, resources, endpoint, this))
                        .map(Thread.ofVirtual().name("lattice-adopt-keep")::start)
                        .toList();
    }

    ProvenConnections proven() {
        return proven;
    }

    /// Returns whether a connection leads to the etcd that the copy follows now.
    boolean isProven(SourceConnection connection) {
        return proven.contains(connection, tenant.adoption().getReport().getLineage());
    }

    /// Returns whether the member at an endpoint keeps a call waiting while another responds, as in a defragmentation.
    /// Calls then prefer the others.
    boolean avoidIfBlocked(String endpoint) {
        SourceConnection own = connections.get(endpoint);
        if (own == null || !own.isOpen() || open().noneMatch(own::isOvertakenBy)) {
            return false;
        }
        own.noteFailure();
        return true;
    }

    boolean isOpen() {
        return open().findAny().isPresent();
    }

    /// Returns why endpoints that respond cannot be used, by endpoint. The keepers change this map.
    Map<String, String> refusals() {
        return refusals;
    }

    /// Takes a connection that may be unproven, but is not known to lead to another etcd.
    void offer(SourceConnection connection) {
        connections.put(connection.member().endpoint(), connection);
    }

    /// Records whether etcd refuses Lattice's credentials.
    void setShutOut(boolean refused) {
        shutOut = refused;
    }

    /// Returns whether etcd certainly admits the same clients as a copy with these users. A restored etcd may have had
    /// others at their revision, and the copy may have taken those by now.
    boolean confirms(Answer answer, AuthState users) {
        return answer.position().admitsLike(users)
                && (!users.enabled()
                        || (isProven(answer.connection()) && users.equals(tenant.state().auth())));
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
            throw new IllegalStateException(
                    "internal error: the request for etcd's position has failed", e);
        }
        if (shutOut) {
            throw new RefusalException(Refusal.FENCED);
        }
        return Optional.empty();
    }

    private Optional<Answer> askOnce() throws InterruptedException {
        SourceConnection connection =
                open().min(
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
                shutOut = false;
                return Optional.of(new Answer(connection, position));
            } catch (StatusRuntimeException e) {
                LOG.debug("{} has not named etcd's position", connection.member().endpoint(), e);
                connection.noteFailure();
                if (SourceMember.isUnauthorized(e)) {
                    shutOut = true;
                    connection.abandon();
                }
            }
        }
        Thread.sleep(POLL_PAUSE);
        return Optional.empty();
    }

    private Stream<SourceConnection> open() {
        return connections.values().stream().filter(SourceConnection::isOpen);
    }

    /// Closes the connections once their calls in flight have ended.
    @Override
    public void close() {
        closed = true;
        threads.forEach(Thread::interrupt);
    }
}
