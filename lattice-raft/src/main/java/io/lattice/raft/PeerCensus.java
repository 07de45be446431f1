package io.lattice.raft;

import com.google.common.net.HostAndPort;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import io.lattice.proto.peer.ProbeReply;
import io.lattice.proto.peer.ProbeRequest;
import io.lattice.proto.peer.ReadIndexRequest;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.GroupSender;
import io.lattice.raft.peer.PeerClients;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.peer.RaftId;
import java.io.IOException;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftGroupId;

/// Lets a node without data ask its peers, before it starts, whether they have a log of the first
/// group. Until it is closed, it tells them on the Raft port that this node has none, and is not
/// ready to found one. It changes no file. Used by one thread.
public final class PeerCensus implements AutoCloseable {
    private static final long RESPONSE_SECONDS = 5;

    private final String clusterId;
    private final Server port;
    private final PeerClients clients;
    private final PeerSender firstGroup;

    /// What is known of a peer.
    public enum State {
        /// It does not respond, or another node responds at its address.
        UNKNOWN,
        NO_LOG,
        /// It has a log, but has not proved that it leads.
        HAS_LOG,
        /// A majority has just confirmed its leadership.
        LEADS
    }

    /// Opens the Raft port.
    ///
    /// @param service a further service that the port offers
    /// @throws IOException if the port cannot be bound
    public PeerCensus(RaftSettings settings, ServerServiceDefinition service) throws IOException {
        this.clusterId = settings.node().clusterId().toString();
        FurtherServices further = new FurtherServices();
        further.add(
                ServerInterceptors.intercept(
                        service,
                        new ClusterHeaders(settings.node().clusterId(), new ClusterLife())));
        this.port = RaftPort.serveProbes(settings, reply -> reply, further);
        this.clients =
                PeerClients.forStart(
                        settings.node().nodeId(),
                        address -> address,
                        settings.tls(),
                        settings.ratis().electionTimeoutMax());
        this.firstGroup =
                new GroupSender(RaftGroupId.valueOf(settings.node().clusterId()), clients);
    }

    /// Asks a peer once.
    public State stateOf(PeerAddress peer) throws InterruptedException {
        ProbeReply probe =
                ask(peer, PeerRequest.newBuilder().setProbe(ProbeRequest.getDefaultInstance()))
                        .getProbe();
        if (!probe.getClusterId().equals(clusterId)
                || !RaftId.parse(probe.getRaftId()).node().equals(peer.nodeId())) {
            return State.UNKNOWN;
        }
        if (!probe.getFormed() && !probe.hasEtcdLog()) {
            return State.NO_LOG;
        }
        PeerRequest.Builder proof =
                PeerRequest.newBuilder().setReadIndex(ReadIndexRequest.getDefaultInstance());
        return ask(peer, proof).getReadIndex().getConfirmed() ? State.LEADS : State.HAS_LOG;
    }

    /// Returns whether a peer leads another log than the one with an id.
    public boolean leadsOtherThan(PeerAddress peer, long logId) throws InterruptedException {
        ProbeReply probe =
                ask(peer, PeerRequest.newBuilder().setProbe(ProbeRequest.getDefaultInstance()))
                        .getProbe();
        return probe.getFormed() && probe.getLogId() != logId && stateOf(peer) == State.LEADS;
    }

    /// Returns the response, or an empty message if there is none.
    private PeerReply ask(PeerAddress peer, PeerRequest.Builder request)
            throws InterruptedException {
        PeerReply none = PeerReply.getDefaultInstance();
        BlockingQueue<PeerReply> response = new ArrayBlockingQueue<>(1);
        firstGroup.send(
                HostAndPort.fromParts(peer.host(), peer.port()).toString(),
                request,
                reply -> response.add(reply == null ? none : reply));
        PeerReply reply = response.poll(RESPONSE_SECONDS, TimeUnit.SECONDS);
        if (reply == null) {
            // This drops a dead connection, such as one to the address of a deleted pod.
            clients.tick();
            return none;
        }
        return reply;
    }

    @Override
    public void close() {
        clients.close();
        port.shutdownNow();
    }
}
