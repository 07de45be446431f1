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
import io.lattice.gateway.admission.RequestMemory;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.gateway.security.CertificateRequired;
import io.lattice.gateway.security.PortTls;
import io.lattice.gateway.unary.UnaryMethods;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.raft.connections.ConnectionCount;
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

/// The client port: gRPC, the JSON gateway and the endpoints for health and version, on one address or more, with TLS or in plain
/// text. Everything runs on event loops of its own.
///
/// Whatever stands before the services stands before the JSON gateway too: it gets the same intercepted services.
public final class ClientPort {
    /// The system property that leaves all calls to grpc-java, in case its internals change.
    static final String NO_FAST_PATH = "lattice.noFastPath";

    private static final int KEEPALIVE_MIN_SECONDS = 5;

    private final Server server;
    private final Connections connections;
    private final RequestMemory memory;
    private final ClientLoops loops;

    /// Where the port listens.
    ///
    /// @param addresses at least one
    /// @param plain others, where nobody speaks TLS
    /// @param tls of the first ones; null for plain text
    public record Listeners(
            List<? extends SocketAddress> addresses,
            List<InetSocketAddress> plain,
            @Nullable PortTls tls) {
        /// What a new connection begins with; null for plain text.
        @Nullable PortTls tlsOf(Channel connection) {
            return isPlain(connection.parent().localAddress()) ? null : tls;
        }

        private boolean isPlain(SocketAddress listener) {
            return listener instanceof InetSocketAddress bound
                    && plain.stream().anyMatch(address -> isSame(address, bound));
        }

        /// A listener on all interfaces may say so in another form than it was told to.
        private static boolean isSame(InetSocketAddress one, InetSocketAddress other) {
            boolean everywhere =
                    one.getAddress().isAnyLocalAddress() && other.getAddress().isAnyLocalAddress();
            return one.equals(other) || (everywhere && one.getPort() == other.getPort());
        }
    }

    /// What all connections of the port share.
    static final class Connections {
        private final Listeners listeners;
        private final Limits limits;
        private final ConnectionCount count;
        private final Endpoints endpoints;
        private final @Nullable UnaryMethods fastPath;
        private final List<ServerTransportFilter> filters;
        private final Set<String> clientStreams;
        private volatile boolean stopping;

        Connections(
                Listeners listeners,
                Limits limits,
                Endpoints endpoints,
                @Nullable UnaryMethods fastPath,
                List<ServerTransportFilter> filters,
                Set<String> clientStreams) {
            this.listeners = listeners;
            this.limits = limits;
            this.count =
                    new ConnectionCount(
                            "client port", limits.connections(), limits.connectionsBound());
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

        ConnectionCount count() {
            return count;
        }

        Endpoints endpoints() {
            return endpoints;
        }

        /// Returns null if the fast path is turned off.
        @Nullable UnaryMethods fastPath() {
            return fastPath;
        }

        /// Whether a path is that of a gRPC method whose client sends any number of messages.
        boolean isClientStream(@Nullable CharSequence path) {
            return path != null && clientStreams.contains(path.toString());
        }

        /// What the filters make of a connection's attributes. gRPC does the same for its own.
        Attributes ready(Attributes transport) {
            Attributes settled = transport;
            for (ServerTransportFilter filter : filters) {
                settled = filter.transportReady(settled);
            }
            return settled;
        }

        /// Counts a connection against its tenant once its TLS handshake is done.
        ///
        /// @return false if the tenant has too many
        boolean assign(Channel channel, SSLSession session) {
            Attributes settled = ready(GrpcTransport.attributes(channel, session));
            terminated(settled);
            String owner = settled.get(TenantAdmission.CONNECTION_OWNER);
            return owner == null || count.assign(channel, owner);
        }

        void terminated(Attributes transport) {
            filters.forEach(filter -> filter.transportTerminated(transport));
        }

        /// Whether connections are to end once their answers are out.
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
    /// @param services what is served
    /// @param interceptors before all services, the first one first; if clients need a certificate, that is checked before
    /// @param filters of connections, whichever protocol they speak; they may be asked several times about
    ///     one connection
    /// @param tracers is told of every call, of gRPC and of the JSON gateway
    /// @param browsers what pages may ask of what isn't gRPC
    /// @param health answers for the node
    /// @param metrics makes what `/metrics` shows; null if there is to be no such page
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
        List<ServerInterceptor> before = new ArrayList<>();
        if (tls != null && tls.needsCertificate()) {
            before.add(new CertificateRequired(!listeners.plain().isEmpty()));
        }
        before.addAll(interceptors);
        List<ServerServiceDefinition> guarded =
                services.stream()
                        .map(service -> ServerInterceptors.interceptForward(service, before))
                        .toList();
        Endpoints endpoints =
                new Endpoints(
                        browsers,
                        health,
                        metrics == null ? null : new MetricsPage(metrics),
                        new JsonGateway(guarded, tracers));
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
                        endpoints,
                        fastPath,
                        allFilters,
                        clientStreams(services));
        NettyServerBuilder builder =
                NettyServerBuilder.forAddress(listeners.addresses().getFirst())
                        .directExecutor()
                        .addStreamTracerFactory(tracers)
                        // A window of its own: by default grpc measures the bandwidth, with a ping
                        // for nearly every request.
                        .flowControlWindow(Limits.FLOW_CONTROL_WINDOW_BYTES)
                        .maxInboundMessageSize(limits.messageBytes())
                        .maxInboundMetadataSize(Limits.HEAD_BYTES_MAX)
                        .maxConcurrentCallsPerConnection(Limits.CALLS_PER_CONNECTION_MAX)
                        .maxRstFramesPerWindow(
                                Limits.RESETS_PER_WINDOW_MAX, Limits.RESET_WINDOW_SECONDS)
                        .handshakeTimeout(limits.handshake().toMillis(), TimeUnit.MILLISECONDS)
                        .maxConnectionIdle(limits.idle().toMillis(), TimeUnit.MILLISECONDS)
                        .permitKeepAliveTime(KEEPALIVE_MIN_SECONDS, TimeUnit.SECONDS)
                        .permitKeepAliveWithoutCalls(true)
                        .addServices(guarded);
        listeners.addresses().stream().skip(1).forEach(builder::addListenAddress);
        listeners.plain().forEach(builder::addListenAddress);
        allFilters.forEach(builder::addTransportFilter);
        GrpcTransport.install(
                builder, tls != null, grpc -> new ProtocolDetector(connections, grpc));
        ClientLoops loops = ClientLoops.install(builder, connections.count());
        try {
            return new ClientPort(builder.build().start(), connections, memory, loops);
        } catch (IOException e) {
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

    /// Where it listens, but not in plain text beside TLS. gRPC knows its addresses in no order.
    public int port() {
        return server.getListenSockets().stream()
                .filter(listener -> !connections.listeners().isPlain(listener))
                .map(listener -> ((InetSocketAddress) listener).getPort())
                .findFirst()
                .orElse(-1);
    }

    /// Connections that are open, of all protocols.
    public int openConnections() {
        return connections.count().open();
    }

    /// Bytes that requests hold, of all connections.
    long requestBytes() {
        return memory.heldBytes();
    }

    /// Takes no new connections and calls; those under way go on.
    public void shutdown() {
        connections.stopping = true;
        server.shutdown();
    }

    /// Cuts off whatever is under way. Connections with calls of the fast path end with their loops.
    public void close() {
        server.shutdownNow();
        loops.shutdown();
    }

    /// Waits for what is under way after [#shutdown], and cuts off what isn't done in time.
    ///
    /// @return false if something was cut off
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
