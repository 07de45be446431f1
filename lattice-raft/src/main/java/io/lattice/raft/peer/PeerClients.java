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

/// The connections to the other nodes, one each, made when first needed. Thread-safe.
public final class PeerClients implements PeerSender, AutoCloseable {
    private static final int MESSAGE_BYTES_MAX = 64 << 20;
    private static final int FLOW_CONTROL_WINDOW_BYTES = 4 << 20;

    private final Metadata sender = new Metadata();
    private final Function<String, @Nullable String> addressOf;
    private final @Nullable PeerTls tls;
    private final boolean starting;
    private final Duration electionTimeoutMax;
    private final Map<String, Connection> connections = new ConcurrentHashMap<>();

    /// A connection, and where it goes.
    private record Connection(String address, boolean secured, PeerClient client) {}

    /// @param self this node's identity, for those who are asked
    /// @param addressOf a node's Raft address "host:port" by its name, or null if it isn't a member
    /// @param tls null for plain text
    /// @param electionTimeoutMax as it suits the distance between the nodes: decides how long a silent one may just be slow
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

    /// Returns connections for a node that waits for others before it can start. The log then says every
    /// few seconds why a node gives no response.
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

    /// Tells a node something that it doesn't answer. Dropped if there's no such member, or its connection is broken or has no room.
    ///
    /// @param request without an id
    public void tell(String nodeId, PeerRequest.Builder request) {
        PeerClient client = client(nodeId);
        if (client != null) {
            client.tell(request);
        }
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
                        troubles::failed));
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

    /// Called regularly: closes the connections to former members and to former peer URLs, and tends the others.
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
