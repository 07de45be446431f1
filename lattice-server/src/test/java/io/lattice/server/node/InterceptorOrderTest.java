package io.lattice.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.routing.GroupServices;
import io.lattice.raft.member.FreePorts;
import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.EventExecutor;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// The order of the interceptors decides which of several errors a client sees, and what is checked
/// before a user is known. It is read from the stack at the moment when a call reaches its service.
@Timeout(120)
final class InterceptorOrderTest {
    private static final String OF_PORT = "AuditLog TenantAdmission LoadMeter CallLimits";
    private static final String OF_GROUP =
            OF_PORT
                    + " LearnerCalls ClientApiVersion RequireLeader CopyClients AuthGate TenantFence FollowedUsers";
    private static final String OF_DATA =
            OF_GROUP + " ArrivingTenants FollowedTenants CorruptMember SpaceGate ServiceHold";

    /// Calls start on an event loop.
    private static final EventExecutor LOOP = new DefaultEventExecutor();

    private static LatticeNode node;

    @BeforeAll
    static void start(@TempDir Path root) throws Exception {
        node =
                LatticeNode.start(
                        PlainConfig.of(
                                root,
                                "n1",
                                FreePorts.next(),
                                FreePorts.next(),
                                "audit_log_path = \"audit.log\""));
    }

    @AfterAll
    static void stop() {
        node.stop();
        LOOP.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    static Stream<Arguments> methods() {
        return Stream.of(
                Arguments.of("etcdserverpb.KV/Put", OF_DATA + " ReadOrder"),
                Arguments.of("etcdserverpb.Lease/LeaseGrant", OF_DATA),
                Arguments.of("v3lockpb.Lock/Unlock", OF_DATA + " SessionLease"),
                Arguments.of("v3electionpb.Election/Resign", OF_DATA + " SessionLease"),
                Arguments.of(
                        "etcdserverpb.Maintenance/Status", OF_GROUP + " ServiceHold DisarmGuard"),
                Arguments.of("etcdserverpb.Cluster/MemberList", OF_GROUP + " ServiceHold"),
                Arguments.of("etcdserverpb.Auth/AuthStatus", OF_GROUP + " ServiceHold"));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("methods")
    void aCallPassesTheInterceptorsInOrder(String method, String expected) throws Exception {
        GroupServices group = node.parts().groups().methods(StandaloneManifest.GROUP);

        Future<String> passed = LOOP.submit(() -> interceptorsOf(group.methods().get(method)));

        assertThat(passed.get()).isEqualTo(expected);
    }

    private static <Q, A> String interceptorsOf(ServerMethodDefinition<Q, A> method) {
        ClientApi clients = node.parts().clients();
        Attributes connection = Attributes.EMPTY;
        for (ServerTransportFilter filter : clients.filters()) {
            connection = filter.transportReady(connection);
        }
        ServerCallHandler<Q, A> handler = method.getServerCallHandler();
        for (ServerInterceptor interceptor : clients.interceptors().reversed()) {
            ServerCallHandler<Q, A> next = handler;
            handler = (call, headers) -> interceptor.interceptCall(call, headers, next);
        }
        TracedCall<Q, A> call = new TracedCall<>(method.getMethodDescriptor(), connection);
        handler.startCall(call, new Metadata()).onCancel();
        return String.join(" ", call.passed);
    }

    /// A call that records the interceptors on the stack when its service asks for the request.
    private static final class TracedCall<Q, A> extends ServerCall<Q, A> {
        private final MethodDescriptor<Q, A> method;
        private final Attributes connection;
        private List<String> passed = List.of();

        TracedCall(MethodDescriptor<Q, A> method, Attributes connection) {
            this.method = method;
            this.connection = connection;
        }

        @Override
        public void request(int messages) {
            passed =
                    StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
                            .walk(TracedCall::interceptors)
                            .reversed();
        }

        private static List<String> interceptors(Stream<StackWalker.StackFrame> frames) {
            return frames.filter(frame -> frame.getMethodName().equals("interceptCall"))
                    .map(StackWalker.StackFrame::getDeclaringClass)
                    .filter(ServerInterceptor.class::isAssignableFrom)
                    .map(Class::getSimpleName)
                    .toList();
        }

        @Override
        public MethodDescriptor<Q, A> getMethodDescriptor() {
            return method;
        }

        @Override
        public Attributes getAttributes() {
            return connection;
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(A message) {}

        @Override
        public void close(Status status, Metadata trailers) {}
    }
}
