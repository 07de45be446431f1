package io.lattice.server.adoption;

import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.lattice.proto.store.Adoption;
import io.lattice.proto.store.AdoptionReport;
import io.lattice.statemachine.keyspace.FeatureLevel;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps a connection to one endpoint of a followed etcd open and proven, even without clients. The proof then outlasts
/// the loss of a member on either side. One thread runs it until it is interrupted, and any thread may query it.
final class ConnectionKeeper implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionKeeper.class);

    private static final Duration POLL_PAUSE = Duration.ofMillis(250);
    private static final Duration HEARTBEAT_PAUSE = Duration.ofSeconds(1);
    private static final Duration RECONNECT_PAUSE = Duration.ofMillis(500);

    /// The pause after a member that responds but cannot be used, because a login costs etcd much CPU time.
    private static final Duration REFUSED_PAUSE = Duration.ofSeconds(4);

    private final AdoptedTenant tenant;
    private final AdoptionResources resources;
    private final URI endpoint;
    private final ProvenConnections proven;
    private final AtomicBoolean shutOut;
    private volatile @Nullable Kept kept;

    /// Why the endpoint responds but cannot be used, or null.
    private volatile @Nullable String refusal;

    /// The process of the first connection that [#noteProcess] has replaced since the last snapshot, or null.
    private volatile @Nullable SourceProcess displaced;

    /// A connection, and the process to which it led at first.
    record Kept(SourceConnection connection, Optional<SourceProcess> process) {}

    /// Creates the keeper.
    ///
    /// @param shutOut receives whether etcd refuses Lattice's credentials
    ConnectionKeeper(
            AdoptedTenant tenant,
            AdoptionResources resources,
            URI endpoint,
            ProvenConnections proven,
            AtomicBoolean shutOut) {
        this.tenant = tenant;
        this.resources = resources;
        this.endpoint = endpoint;
        this.proven = proven;
        this.shutOut = shutOut;
    }

    /// Returns the open connection, which may be unproven.
    Optional<Kept> current() {
        return Optional.ofNullable(kept).filter(found -> found.connection().isOpen());
    }

    Optional<String> refusal() {
        return Optional.ofNullable(refusal);
    }

    String endpoint() {
        return endpoint.toString();
    }

    /// Replaces the connection if its member now appears as another process, so that the new one is proven or refused.
    void noteProcess(SourceProcess found) {
        current()
                .ifPresent(open -> {
                    SourceProcess known = open.process().orElse(null);
                    if (known == null
                            || (known.member().equals(found.member()) && !known.equals(found))) {
                        if (displaced == null) {
                            displaced = known;
                        }
                        open.connection().abandon();
                    }
                });
    }

    /// Returns the open connection if its process has taken another's place although no connection had ended.
    Optional<Kept> substitute() {
        SourceProcess former = displaced;
        return current()
                .filter(open -> former != null && !open.process().equals(Optional.of(former)));
    }

    void acceptSubstitute() {
        displaced = null;
    }

    @Override
    public void run() {
        try {
            while (true) {
                Thread.sleep(tenant.state().isAdopting() && mayCall() ? attempt() : POLL_PAUSE);
            }
        } catch (InterruptedException e) {
            LOG.debug("the adoption has ended on this node", e);
        }
    }

    private boolean mayCall() {
        Adoption adoption = tenant.adoption();
        return adoption.getId() == tenant.id()
                && resources.owns(adoption)
                && !adoption.getCancelled()
                && !adoption.getReport().getStopped();
    }

    /// Keeps one connection for as long as it lasts, and returns the pause before the next.
    private Duration attempt() throws InterruptedException {
        try {
            connect();
            return POLL_PAUSE;
        } catch (IOException | RuntimeException e) {
            LOG.debug("no calls are relayed to {}", endpoint, e);
            boolean unauthorized = SourceMember.isUnauthorized(e);
            if (unauthorized) {
                shutOut.set(true);
            } else if (e instanceof StatusRuntimeException) {
                refusal = null;
                return RECONNECT_PAUSE;
            }
            String reason = SourceException.describe(e);
            if (refusal == null) {
                LOG.warn("tenant {} cannot relay to an endpoint: {}", tenant.name(), reason);
            }
            refusal = reason;
            return REFUSED_PAUSE;
        }
    }

    /// Reads the files again, so that new credentials need no restart.
    private void connect() throws IOException, InterruptedException {
        SourceAccess access = resources.access(tenant.adoption());
        SourceMember member = access.connect(endpoint);
        try {
            member.awaitConnection(SourceMember.CALL_TIMEOUT);
            SourceConnection connection = new SourceConnection(member);
            try {
                keep(connection, access);
            } finally {
                connection.abandon();
            }
        } finally {
            member.closeGracefully();
        }
    }

    private void keep(SourceConnection connection, SourceAccess access)
            throws SourceException, InterruptedException {
        SourceMember member = connection.member();
        long openedSecond = Instant.now().getEpochSecond();
        long index = tenant.adoption().getReport().getRaftIndex();
        member.logIn();
        new ProxyCheck(member).run();
        var _ = member.position(tenant.state().auth().enabled(), SourceMember.CALL_TIMEOUT);
        shutOut.set(false);
        index = requireIndex(member, index);
        kept = new Kept(connection, access.process(member));

        Deadline heartbeat = Blocking.deadline(HEARTBEAT_PAUSE);
        while (connection.isOpen() && mayCall()) {
            if (tenant.state().isFollowing()) {
                prove(connection, openedSecond);
                connection.noteCompared();
            }
            if (heartbeat.isExpired()) {
                // This finds a dead connection, and a member that an unrecognised proxy replaced.
                index = requireIndex(member, index);
                heartbeat = Blocking.deadline(HEARTBEAT_PAUSE);
            }
            Thread.sleep(POLL_PAUSE);
        }
    }

    /// Returns the member's Raft index, after checking its cluster ID and that it has reached an earlier index.
    private long requireIndex(SourceMember member, long reached) throws SourceException {
        StatusResponse status = member.statusIn(tenant.adoption().getClusterId());
        if (status.getRaftIndex() < reached) {
            throw new SourceException(
                    "%s: found the Raft index %d, as after a restore; allowed %d or more"
                            .formatted(endpoint, status.getRaftIndex(), reached));
        }
        return status.getRaftIndex();
    }

    private void prove(SourceConnection connection, long openedSecond)
            throws SourceException, InterruptedException {
        AdoptionReport report = tenant.adoption().getReport();
        long lineage = report.getLineage();
        if (proven.contains(connection, lineage)) {
            return;
        }
        // An older leader proves nothing. Its later report at least rules out a restore in place.
        boolean vouched =
                tenant.group().featureLevel() == FeatureLevel.ADOPTIONS
                        && report.getCurrentSecond() > openedSecond;
        if (proven.isInStep(connection, lineage) || vouched) {
            // This node may still lack the users of the snapshot with which the lineage began.
            Blocking.catchUp(tenant.group(), Blocking.deadline(SourceMember.CALL_TIMEOUT));
            proven.add(connection, lineage);
            refusal = null;
            LOG.info("tenant {} can relay to {}", tenant.name(), endpoint);
        }
    }
}
