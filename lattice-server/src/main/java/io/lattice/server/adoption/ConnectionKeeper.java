package io.lattice.server.adoption;

import io.grpc.StatusRuntimeException;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.lattice.proto.store.Adoption;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps a connection to one endpoint of a followed etcd open and proven, even without clients. The proof then outlasts
/// the loss of a member on either side. One thread runs it until it is interrupted.
record ConnectionKeeper(
        AdoptedTenant tenant, AdoptionResources resources, URI endpoint, SourceLink link)
        implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionKeeper.class);

    private static final Duration POLL_PAUSE = Duration.ofMillis(250);
    private static final int HEARTBEAT_POLLS = 20;
    private static final int URGENT_HEARTBEAT_POLLS = 2;
    private static final Duration RECONNECT_PAUSE = Duration.ofMillis(500);

    /// The pause after a member that responds but cannot be used, because a login costs etcd much CPU time.
    private static final Duration REFUSED_PAUSE = Duration.ofSeconds(4);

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
            if (SourceMember.isUnauthorized(e)) {
                link.setShutOut(true);
            } else if (e instanceof StatusRuntimeException) {
                link.refusals().remove(endpoint.toString());
                return RECONNECT_PAUSE;
            }
            String reason = SourceException.describe(e);
            if (link.refusals().put(endpoint.toString(), reason) == null) {
                LOG.warn(
                        "tenant {} cannot relay to an endpoint of etcd: {} (the node uses the other endpoints, if there are any, and tries this one again; if this persists, fix or remove the endpoint)",
                        tenant.name(),
                        SourceException.punctuated(reason));
            }
            return REFUSED_PAUSE;
        }
    }

    /// Reads the files again, so that new credentials need no restart.
    private void connect() throws IOException, InterruptedException {
        SourceMember member = resources.access(tenant.adoption()).connect(endpoint);
        try {
            var _ = new MemberCheck(member).requireVoter();
            keep(new SourceConnection(member));
        } finally {
            member.closeGracefully();
        }
    }

    private void keep(SourceConnection connection) throws SourceException, InterruptedException {
        SourceMember member = connection.member();
        long index = tenant.adoption().getReport().getRaftIndex();
        new MemberCheck(member).requireNoProxy();
        var _ = member.position(tenant.state().auth().enabled(), SourceMember.CALL_TIMEOUT);
        link.setShutOut(false);
        index = requireIndex(connection, index);

        for (long polls = 1; connection.isOpen() && mayCall(); polls++) {
            if (tenant.state().isFollowing()) {
                prove(connection);
                link.offer(connection);
            }
            // Relayed clients wait until the leader has left a blocked member.
            boolean urgent =
                    tenant.group().isReadyLeader() && AdoptionVerdict.hasClients(tenant.adoption());
            if (polls % (urgent ? URGENT_HEARTBEAT_POLLS : HEARTBEAT_POLLS) == 0) {
                index = requireIndex(connection, index);
            }
            Thread.sleep(POLL_PAUSE);
        }
    }

    /// Returns the member's Raft index, after checking its cluster ID and that it has reached an earlier index.
    private long requireIndex(SourceConnection connection, long reached) throws SourceException {
        StatusResponse status = connection.heartbeat(tenant.adoption().getClusterId());
        if (status.getRaftIndex() < reached) {
            throw new SourceException(
                    "%s is at Raft index %d, but etcd had already reached %d, so it may have been restored to an earlier state"
                            .formatted(endpoint, status.getRaftIndex(), reached));
        }
        return status.getRaftIndex();
    }

    private void prove(SourceConnection connection) throws SourceException, InterruptedException {
        ProvenConnections proven = link.proven();
        long lineage = tenant.adoption().getReport().getLineage();
        if (!proven.contains(connection, lineage) && proven.isInStep(connection, lineage)) {
            // This node may still lack the users of the snapshot with which the lineage began.
            Blocking.catchUp(tenant.group(), Blocking.deadline(SourceMember.CALL_TIMEOUT));
            proven.add(connection, lineage);
            link.refusals().remove(endpoint.toString());
            LOG.info("tenant {} can relay to {}", tenant.name(), endpoint);
        }
    }
}
