package io.lattice.raft.peer;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NegotiationType;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.lattice.proto.peer.PeerReply;
import io.lattice.proto.peer.PeerRequest;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Manages this node's connections to the other nodes. There is one connection per node, opened on
/// first use. Thread-safe.
public final class PeerClients implements PeerSender, AutoCloseable {
    private static final int MESSAGE_BYTES_MAX = 64 << 20;
    private static final int FLOW_CONTROL_WINDOW_BYTES = 4 << 20;

    private final Metadata sender = new Metadata();
    private final Function<String, @Nullable String> addressOf;
    private final @Nullable PeerTls tls;
    private final boolean starting;
    private final Duration electionTimeoutMax;
    private final Map<String, Connection> connections = new ConcurrentHashMap<>();
    private volatile Runnable streamEnded = () -> {};

    /// A connection to another node, with the address that it was opened for and whether it uses
    /// TLS.
    private record Connection(String address, boolean secured, PeerClient client) {}

    /// Creates the manager, without opening any connection.
    ///
    /// @param self this node's Raft identity, which is sent to the other nodes
    /// @param addressOf maps a node's name to its Raft address "host:port", or to null if the node
    ///     is not a member
    /// @param tls the TLS settings; null for plain text
    /// @param electionTimeoutMax the maximum election timeout, which reflects the latency between
    ///     the nodes; it determines how long an unresponsive node counts as merely slow
    public PeerClients(
            String self,
            Function<String, @Nullable String> addressOf,
            @Nullable PeerTls tls,
            Duration electionTimeoutMax) {
        this(self, addressOf, tls, electionTimeoutMax, false);
    }

    private PeerClients(
            String self,
            Function<String, @Nullable String> addressOf,
            @Nullable PeerTls tls,
            Duration electionTimeoutMax,
            boolean starting) {
        this.sender.put(PeerTraffic.SENDER, self);
        this.addressOf = addressOf;
        this.tls = tls;
        this.electionTimeoutMax = electionTimeoutMax;
        this.starting = starting;
    }

    /// Returns connections for a node that must wait for others before it can start. These
    /// connections log every few seconds why a node does not respond.
    public static PeerClients forStart(
            String self,
            Function<String, @Nullable String> addressOf,
            @Nullable PeerTls tls,
            Duration electionTimeoutMax) {
        return new PeerClients(self, addressOf, tls, electionTimeoutMax, true);
    }

    @Override
    public void send(
            String nodeId, PeerRequest.Builder request, Consumer<@Nullable PeerReply> callback) {
        PeerClient client = client(nodeId);
        if (client == null) {
            callback.accept(null);
        } else {
            client.send(request, callback);
        }
    }

    /// Sends a one-way message, which gets no response. The message is dropped if there is no such
    /// member, or if its connection is broken or not writable.
    ///
    /// @param request the message without an id, which is assigned when it is sent
    public void tell(String nodeId, PeerRequest.Builder request) {
        PeerClient client = client(nodeId);
        if (client != null) {
            client.tell(request);
        }
    }

    /// Sets the callback that runs when a working stream to another node has ended. It must not block.
    public void onStreamEnded(Runnable callback) {
        streamEnded = callback;
    }

    /// Returns the state of the connection to a node, without opening one.
    public LinkState state(String nodeId) {
        Connection connection = connections.get(nodeId);
        return connection == null ? LinkState.CLOSED : connection.client().state();
    }

    /// Returns the shortest recent round-trip time to a node in nanoseconds, or 0 if it is unknown or the link is down. Regular
    /// calls keep the measurement current.
    public long measureRoundTrip(String nodeId) {
        PeerClient client = client(nodeId);
        return client == null ? 0 : client.measureRoundTrip();
    }

    private @Nullable PeerClient client(String nodeId) {
        String address = addressOf.apply(nodeId);
        return address == null
                ? null
                : connections.computeIfAbsent(nodeId, id -> connection(id, address)).client();
    }

    private Connection connection(String nodeId, String address) {
        boolean secured = usesTls(address);
        PeerTroubles troubles = new PeerTroubles(new PeerDiagnosis(address, tls), starting);
        return new Connection(
                address,
                secured,
                new PeerClient(
                        nodeId,
                        () -> connect(address, secured),
                        electionTimeoutMax,
                        System::nanoTime,
                        troubles::failed,
                        () -> streamEnded.run()));
    }

    private boolean usesTls(String address) {
        return tls != null && tls.schemes().usesTls(address);
    }

    private ManagedChannel connect(String address, boolean secured) {
        NettyChannelBuilder builder =
                NettyChannelBuilder.forTarget(address)
                        .proxyDetector(target -> null)
                        .disableRetry()
                        .intercept(MetadataUtils.newAttachHeadersInterceptor(sender))
                        .directExecutor()
                        .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                        .maxInboundMessageSize(MESSAGE_BYTES_MAX);
        if (tls != null && secured) {
            builder.useTransportSecurity().sslContext(tls.outgoing());
        } else {
            builder.negotiationType(NegotiationType.PLAINTEXT);
        }
        return builder.build();
    }

    /// Closes the connections to former members and to former peer URLs, and checks that the others
    /// are alive. Called periodically.
    public void tick() {
        connections.forEach((nodeId, connection) -> {
            if (connection.address().equals(addressOf.apply(nodeId))
                    && connection.secured() == usesTls(connection.address())) {
                connection.client().tick();
            } else {
                connections.remove(nodeId, connection);
                connection.client().close();
            }
        });
    }

    @Override
    public void close() {
        connections.values().forEach(connection -> connection.client().close());
    }
}
