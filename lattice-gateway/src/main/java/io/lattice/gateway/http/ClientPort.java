package io.lattice.gateway.http;

import io.grpc.Attributes;
import io.grpc.Server;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.ServerTransportFilter;
import io.grpc.netty.NettyServerBuilder;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.RequestMemory;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.gateway.security.CertificateRequired;
import io.lattice.gateway.security.PortTls;
import io.lattice.gateway.unary.UnaryMethods;
import io.lattice.gateway.wire.ClientAddresses;
import io.lattice.gateway.wire.StreamWarnings;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.raft.connections.ConnectionCount;
import io.lattice.raft.connections.FailedHandshakes;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// The server for client traffic. It serves gRPC, the JSON gateway, the health and version
/// endpoints and optionally `/metrics`, on one or more addresses, with TLS or in plaintext. It runs
/// on dedicated event loops.
///
/// The JSON gateway calls the same intercepted services as gRPC, so every interceptor applies to
/// both.
public final class ClientPort {
    /// The system property that disables the fast path for unary calls and leaves all calls to
    /// grpc-java, in case its internals change.
    static final String NO_FAST_PATH = "lattice.noFastPath";

    private final Server server;
    private final Connections connections;
    private final RequestMemory memory;
    private final ClientLoops loops;

    /// The sockets that the client port listens on.
    ///
    /// @param sockets at least one
    /// @param tls the TLS of the sockets that are not marked as plain, or null for plaintext
    public record Listeners(
            List<ListeningSocket> sockets, @Nullable PortTls tls, ClientRules rules) {
        /// Binds addresses that serve all requests under the default rules.
        ///
        /// @param plain additional addresses that never use TLS
        /// @throws IOException if an address can't be bound
        public Listeners(
                List<? extends SocketAddress> addresses,
                List<? extends SocketAddress> plain,
                @Nullable PortTls tls)
                throws IOException {
            this(bind(addresses, plain), tls, ClientRules.DEFAULT.allowing(0));
        }

        private static List<ListeningSocket> bind(
                List<? extends SocketAddress> addresses, List<? extends SocketAddress> plain)
                throws IOException {
            List<ListeningSocket> sockets = new ArrayList<>();
            try {
                for (SocketAddress address : addresses) {
                    sockets.add(ListeningSocket.bind(address, false, ListeningSocket.Serves.ALL));
                }
                for (SocketAddress address : plain) {
                    sockets.add(ListeningSocket.bind(address, true, ListeningSocket.Serves.ALL));
                }
            } catch (IOException e) {
                sockets.forEach(ListeningSocket::close);
                throw e;
            }
            return sockets;
        }

        /// Returns the TLS for an accepted connection, or null for plaintext.
        @Nullable PortTls tlsOf(Channel connection) {
            return ListeningSocket.of(connection).isPlain() ? null : tls;
        }
    }

    /// The configuration and state that all connections of the client port share.
    static final class Connections {
        private final Listeners listeners;
        private final Limits limits;
        private final ConnectionCount count;
        private final FailedHandshakes failedHandshakes;
        private final Endpoints endpoints;
        private final @Nullable UnaryMethods fastPath;
        private final List<ServerTransportFilter> filters;
        private final Set<String> clientStreams;
        private final StreamWarnings warnings = new StreamWarnings();
        private volatile boolean stopping;

        Connections(
                Listeners listeners,
                Limits limits,
                FailedHandshakes failedHandshakes,
                Endpoints endpoints,
                @Nullable UnaryMethods fastPath,
                List<ServerTransportFilter> filters,
                Set<String> clientStreams) {
            this.listeners = listeners;
            this.limits = limits;
            this.count =
                    new ConnectionCount(
                            "client port",
                            limits.connections(),
                            limits.connectionsBound(),
                            channel ->
                                    ClientId.at("", ClientAddresses.of(channel.remoteAddress())));
            this.failedHandshakes = failedHandshakes;
            this.endpoints = endpoints;
            this.fastPath = fastPath;
            this.filters = List.copyOf(filters);
            this.clientStreams = clientStreams;
        }

        Listeners listeners() {
            return listeners;
        }

        Limits limits() {
            return limits;
        }

        StreamWarnings warnings() {
            return warnings;
        }

        ConnectionCount count() {
            return count;
        }

        FailedHandshakes failedHandshakes() {
            return failedHandshakes;
        }

        Endpoints endpoints() {
            return endpoints;
        }

        /// Returns null if the fast path is turned off.
        @Nullable UnaryMethods fastPath() {
            return fastPath;
        }

        /// Returns whether a path belongs to a client-streaming or bidirectional gRPC method.
        boolean isClientStream(@Nullable CharSequence path) {
            return path != null && clientStreams.contains(path.toString());
        }

        /// Applies the transport filters to a connection's attributes, as gRPC does for its
        /// connections.
        Attributes ready(Attributes transport) {
            Attributes settled = transport;
            for (ServerTransportFilter filter : filters) {
                settled = filter.transportReady(settled);
            }
            return settled;
        }

        /// Counts a connection against its client and its tenant once its TLS handshake is done.
        ///
        /// @return false if either has too many
        boolean assign(Channel channel, SSLSession session) {
            Attributes settled = ready(GrpcTransport.attributes(channel, session));
            terminated(settled);
            String owner = settled.get(TenantAdmission.CONNECTION_OWNER);
            Supplier<ClientId> client = settled.get(TenantAdmission.CLIENT_OF);
            return (client == null || count.identify(channel, client.get()))
                    && (owner == null || count.assign(channel, owner));
        }

        void terminated(Attributes transport) {
            filters.forEach(filter -> filter.transportTerminated(transport));
        }

        /// Returns whether the port is stopping, so connections should close after their responses.
        boolean stopping() {
            return stopping;
        }
    }

    private ClientPort(
            Server server, Connections connections, RequestMemory memory, ClientLoops loops) {
        this.memory = memory;
        this.server = server;
        this.connections = connections;
        this.loops = loops;
    }

    /// Opens the port.
    ///
    /// @param services the gRPC services to serve
    /// @param interceptors run before every service, in list order. The check for a required client
    ///     certificate runs before them
    /// @param filters applied to connections of every protocol; may be invoked several times for
    ///     one connection
    /// @param tracers creates a tracer for every gRPC and JSON gateway call
    /// @param browsers the browser access rules for non-gRPC requests
    /// @param health the node's health endpoints
    /// @param metrics produces the content of `/metrics`; null disables that page
    /// @throws IOException if the address can't be used
    public static ClientPort start(
            Listeners listeners,
            Limits limits,
            List<ServerServiceDefinition> services,
            List<ServerInterceptor> interceptors,
            List<ServerTransportFilter> filters,
            ServerStreamTracer.Factory tracers,
            BrowserAccess browsers,
            HealthEndpoints health,
            @Nullable Supplier<String> metrics)
            throws IOException {
        PortTls tls = listeners.tls();
        ClientRules rules = listeners.rules();
        List<ListeningSocket> sockets = listeners.sockets();
        List<ServerInterceptor> before = new ArrayList<>();
        FailedHandshakes failedHandshakes = new FailedHandshakes("client");
        CertificateRequired certified =
                new CertificateRequired(
                        sockets.stream().anyMatch(ListeningSocket::isPlain), failedHandshakes);
        if (tls != null && tls.needsCertificate()) {
            before.add(certified);
        }
        before.addAll(interceptors);
        List<ServerServiceDefinition> guarded =
                services.stream()
                        .map(service -> ServerInterceptors.interceptForward(service, before))
                        .toList();
        Endpoints endpoints =
                new Endpoints(
                        browsers,
                        tls != null && tls.protectsPages() ? certified::isLetIn : _ -> true,
                        health,
                        metrics == null ? null : new MetricsPage(metrics),
                        rules.jsonGateway() ? new JsonGateway(guarded, tracers) : null);
        UnaryMethods fastPath =
                Boolean.getBoolean(NO_FAST_PATH)
                        ? null
                        : new UnaryMethods(
                                guarded.stream().filter(ClientPort::isKv).toList(),
                                tracers,
                                limits.messageBytes());
        RequestMemory memory = new RequestMemory(limits.memoryBytes());
        List<ServerTransportFilter> allFilters =
                Stream.concat(filters.stream(), Stream.of(memory)).toList();
        Connections connections =
                new Connections(
                        listeners,
                        limits,
                        failedHandshakes,
                        endpoints,
                        fastPath,
                        allFilters,
                        clientStreams(services));
        NettyServerBuilder builder =
                NettyServerBuilder.forAddress(sockets.getFirst().address())
                        .directExecutor()
                        .addStreamTracerFactory(tracers)
                        // Use a fixed window. By default gRPC estimates the bandwidth, with a ping
                        // for nearly every request.
                        .flowControlWindow(Limits.FLOW_CONTROL_WINDOW_BYTES)
                        .maxInboundMessageSize(limits.messageBytes())
                        .maxInboundMetadataSize(Limits.HEAD_BYTES_MAX)
                        .maxConcurrentCallsPerConnection(rules.callsMax())
                        .maxRstFramesPerWindow(
                                Math.max(Limits.RESETS_PER_WINDOW_MAX, rules.callsMax()),
                                Limits.RESET_WINDOW_SECONDS)
                        .handshakeTimeout(limits.handshake().toMillis(), TimeUnit.MILLISECONDS)
                        .maxConnectionIdle(limits.idle().toMillis(), TimeUnit.MILLISECONDS)
                        .keepAliveTime(rules.pingAfter().toMillis(), TimeUnit.MILLISECONDS)
                        .keepAliveTimeout(rules.pingTimeout().toMillis(), TimeUnit.MILLISECONDS)
                        .permitKeepAliveTime(rules.pingPauseMin().toMillis(), TimeUnit.MILLISECONDS)
                        .permitKeepAliveWithoutCalls(true)
                        .addServices(guarded);
        sockets.stream().skip(1).map(ListeningSocket::address).forEach(builder::addListenAddress);
        allFilters.forEach(builder::addTransportFilter);
        GrpcTransport.install(
                builder, tls != null, grpc -> new ProtocolDetector(connections, grpc));
        ClientLoops loops = ClientLoops.install(builder, sockets, connections.count());
        try {
            return new ClientPort(builder.build().start(), connections, memory, loops);
        } catch (IOException e) {
            sockets.forEach(ListeningSocket::close);
            loops.shutdown();
            throw e;
        }
    }

    private static Set<String> clientStreams(List<ServerServiceDefinition> services) {
        return services.stream()
                .flatMap(service -> service.getMethods().stream())
                .map(ServerMethodDefinition::getMethodDescriptor)
                .filter(method -> !method.getType().clientSendsOneMessage())
                .map(method -> "/" + method.getFullMethodName())
                .collect(Collectors.toUnmodifiableSet());
    }

    private static boolean isKv(ServerServiceDefinition service) {
        return service.getServiceDescriptor().getName().equals(KVGrpc.SERVICE_NAME);
    }

    /// Returns the port number of the first socket, or -1 if that is a Unix socket.
    public int port() {
        return connections.listeners().sockets().getFirst().address()
                        instanceof InetSocketAddress address
                ? address.getPort()
                : -1;
    }

    /// Returns the number of open connections of all protocols.
    public int openConnections() {
        return connections.count().open();
    }

    /// Returns the limit on the memory that requests hold.
    public RequestMemory requestMemory() {
        return memory;
    }

    /// Returns the bytes that requests hold across all connections.
    long requestBytes() {
        return memory.heldBytes();
    }

    /// Stops accepting connections and calls. Calls in flight continue.
    public void shutdown() {
        connections.stopping = true;
        server.shutdown();
    }

    /// Aborts all calls in flight. Connections with fast-path calls close when their event loops
    /// stop.
    public void close() {
        server.shutdownNow();
        loops.shutdown();
    }

    /// Waits for the calls in flight after [#shutdown], and aborts those that do not finish in
    /// time.
    ///
    /// @return false if the timeout expired
    public boolean drain(Duration time) throws InterruptedException {
        try {
            if (server.awaitTermination(time.toNanos(), TimeUnit.NANOSECONDS)) {
                return true;
            }
            server.shutdownNow();
            return false;
        } finally {
            loops.shutdown();
        }
    }
}
