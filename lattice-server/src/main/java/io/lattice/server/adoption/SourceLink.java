package io.lattice.server.adoption;

import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.store.Adoption;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The connections over which one node relays the calls of one adoption. It stays with a member until that fails.
/// Thread-safe.
final class SourceLink implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SourceLink.class);

    private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration POLL_PAUSE = Duration.ofMillis(10);

    /// The pause after refused credentials, because a login costs etcd much CPU time.
    private static final Duration LOGIN_PAUSE = Duration.ofSeconds(1);

    /// After this time without a usable member, the files are read again and the connections are opened again.
    private static final Duration REOPEN_PAUSE = Duration.ofSeconds(4);

    private final AdoptionResources resources;
    private final Adoption adoption;
    private final GroupHandle group;
    private final int keyspace;
    private final SharedQuestion<Optional<Answer>> positions = new SharedQuestion<>(this::askOnce);
    private volatile @Nullable SourceCluster cluster;
    private volatile boolean shutOut;
    private volatile boolean closed;

    // Only the running round of positions uses these fields.
    private final Map<SourceMember, RelayConnection> connections = new HashMap<>();
    private @Nullable RelayConnection current;
    private int next = ThreadLocalRandom.current().nextInt(1 << 16);
    private Deadline reopening = Blocking.deadline(Duration.ZERO);

    /// etcd's position, and the connection over which it came.
    record Answer(RelayConnection connection, SourcePosition position) {
        SourceMember member() {
            return connection.member();
        }

        /// Returns whether etcd certainly admits the same clients as a copy with these users. A restored etcd may have
        /// other users under the same revision.
        boolean confirms(AuthState users) throws InterruptedException {
            if (!position.admitsLike(users)) {
                return false;
            }
            if (users.enabled() && !connection.isOriginal(position.memberId())) {
                connection.noteFailure();
                return false;
            }
            return true;
        }
    }

    SourceLink(AdoptionResources resources, Adoption adoption, GroupHandle group, int keyspace) {
        this.resources = resources;
        this.adoption = adoption;
        this.group = group;
        this.keyspace = keyspace;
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
            LOG.debug("no member of source {} has responded in time", adoption.getSource(), e);
        } catch (ExecutionException e) {
            throw new IllegalStateException("the request for etcd's position has failed", e);
        }
        if (shutOut) {
            throw new RefusalException(Refusal.FENCED);
        }
        return Optional.empty();
    }

    private Optional<Answer> askOnce() throws InterruptedException {
        if (current == null || !current.isOpen() || current.takeFailure()) {
            current = search();
        }
        RelayConnection connection = current;
        if (connection != null) {
            try {
                SourcePosition position =
                        connection.member().position(group.auth(keyspace).enabled(), CHECK_TIMEOUT);
                shutOut = false;
                return Optional.of(new Answer(connection, position));
            } catch (StatusRuntimeException e) {
                noteRefusal(connection.member(), e);
                current = null;
            }
        }
        Thread.sleep(shutOut ? LOGIN_PAUSE : POLL_PAUSE);
        return Optional.empty();
    }

    private void noteRefusal(SourceMember member, StatusRuntimeException failure) {
        LOG.debug("no calls are relayed to {}", member.endpoint(), failure);
        if (SourceMember.isUnauthorized(failure)) {
            shutOut = true;
        }
    }

    /// Tries each member once.
    private @Nullable RelayConnection search() {
        try {
            SourceCluster source = open();
            List<SourceMember> members = source.members();
            for (int i = 0; i < members.size(); i++) {
                SourceMember member = members.get(Math.floorMod(next++, members.size()));
                if (!member.isConnected()) {
                    continue;
                }
                RelayConnection connection = connectionTo(source, member);
                if (serves(member)) {
                    reopening = Blocking.deadline(REOPEN_PAUSE);
                    return connection;
                }
            }
            if (reopening.isExpired()) {
                disconnect();
            }
        } catch (IOException e) {
            LOG.debug("the files of source {} cannot be used", adoption.getSource(), e);
        } finally {
            if (closed) {
                disconnect();
            }
        }
        return null;
    }

    private RelayConnection connectionTo(SourceCluster source, SourceMember member) {
        connections.values().removeIf(known -> !known.isOpen());
        return connections.computeIfAbsent(
                member, _ -> new RelayConnection(source, member, group, keyspace));
    }

    private SourceCluster open() throws IOException {
        SourceCluster known = cluster;
        if (known == null) {
            known = resources.connect(adoption);
            cluster = known;
            reopening = Blocking.deadline(REOPEN_PAUSE);
        }
        return known;
    }

    private boolean serves(SourceMember member) {
        try {
            member.logIn(CHECK_TIMEOUT);
            // A restored etcd has a lower Raft index.
            long reached =
                    group.keyspace(keyspace).residence().getAdoption().getReport().getRaftIndex();
            return member.header(CHECK_TIMEOUT).getClusterId() == adoption.getClusterId()
                    && member.status().getRaftIndex() >= reached;
        } catch (StatusRuntimeException e) {
            noteRefusal(member, e);
            return false;
        }
    }

    private void disconnect() {
        SourceCluster known = cluster;
        cluster = null;
        if (known != null) {
            known.close();
        }
    }

    /// Closes the connections. The calls in flight fail.
    @Override
    public void close() {
        closed = true;
        disconnect();
    }
}
