package io.lattice.gateway.routing;

import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.lattice.gateway.admission.Admitted;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.RequestMemory;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.admission.Tenants;
import io.lattice.gateway.rpc.CallPlaces;
import io.lattice.gateway.rpc.CheckedRequests;
import io.lattice.gateway.rpc.EndableStreams;
import io.lattice.gateway.rpc.TokenWitness;
import io.lattice.proto.peer.RelayGrpc;
import io.lattice.proto.peer.RelayRequest;
import io.lattice.proto.peer.RelayResponse;
import io.lattice.proto.peer.RelayedClient;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Implements `lattice.peer.v1.Relay` on the Raft port: it serves the calls that other nodes have
/// admitted, with the services of a group on this node. It trusts the other node about the
/// certificate. That node may have missed a change, so the certificate's rights are checked again
/// here, as are tokens and permissions. It never relays a call further, so a sick member
/// refuses it. The calls count against this node's limits, as those of its own clients do.
///
/// Calls start on the event loops of the Raft port. Thread-safe.
public final class RelayService implements BindableService {
    /// The trailer that marks a status as the service's own. It names the node that leads the group,
    /// or is empty.
    static final Metadata.Key<String> LEADER =
            Metadata.Key.of("lattice-leader", Metadata.ASCII_STRING_MARSHALLER);

    private static final Duration DRAIN_PAUSE = Duration.ofMillis(5);

    private final Supplier<Tenants> tenants;
    private final Function<String, @Nullable GroupServices> groups;
    private final Predicate<Admitted> decidable;
    private final EndableStreams lasting = new EndableStreams();
    private final AtomicInteger inFlight = new AtomicInteger();
    private final CallPlaces places;
    private volatile @Nullable RequestMemory memory;
    private volatile boolean stopping;

    /// Creates the service.
    ///
    /// @param groups returns a group's services, or null if this node does not serve the group
    /// @param decidable tests whether this node's manifest is recent enough for a call
    public RelayService(
            Supplier<Tenants> tenants,
            Function<String, @Nullable GroupServices> groups,
            Predicate<Admitted> decidable,
            CallPlaces places) {
        this.places = places;
        this.decidable = decidable;
        this.tenants = tenants;
        this.groups = groups;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return ServerServiceDefinition.builder(RelayGrpc.SERVICE_NAME)
                .addMethod(
                        RelayGrpc.getCallMethod(),
                        (wire, _) -> {
                            inFlight.incrementAndGet();
                            wire.request(1);
                            return new Requests(wire);
                        })
                .build();
    }

    /// Counts large requests against the memory of the client port from now on, because that port
    /// opens later than this service.
    public void countRequestsIn(RequestMemory ofClientPort) {
        memory = ofClientPort;
    }

    /// Refuses further calls. The other nodes relay them to another member.
    public void shutdown() {
        stopping = true;
    }

    /// Waits for the calls in flight after [#shutdown]. Returns false if the timeout has expired.
    public boolean drain(Duration timeout) throws InterruptedException {
        long end = System.nanoTime() + timeout.toNanos();
        while (inFlight.get() > 0 && System.nanoTime() - end < 0) {
            Thread.sleep(DRAIN_PAUSE);
        }
        return inFlight.get() == 0;
    }

    /// Ends the idle calls whose clients have lost access to their tenant.
    public void endDenied() {
        lasting.endDenied();
    }

    /// Makes a method check the client's rights. Either node may have the older manifest, so a
    /// refusal lets the first node check the call again and repeat it.
    private <Q, A> ServerMethodDefinition<Q, A> checked(
            ServerMethodDefinition<Q, A> method, Admitted admitted) {
        Supplier<@Nullable Status> denial =
                () -> admitted.refusal(tenants.get()) == null ? null : TenantFence.FENCED;
        ServerCallHandler<Q, A> service = method.getServerCallHandler();
        return method.withServerCallHandler((call, headers) -> {
            if (!decidable.test(admitted) || denial.get() != null) {
                call.close(TenantFence.FENCED, new Metadata());
                return new ServerCall.Listener<>() {};
            }
            return TenantFence.isLasting(call.getMethodDescriptor())
                    ? lasting.guard(call, headers, service, denial)
                    : service.startCall(call, headers);
        });
    }

    /// Makes a method count its calls against this node's limits.
    private <Q, A> ServerMethodDefinition<Q, A> limited(
            ServerMethodDefinition<Q, A> method, Tenant tenant, ClientId client) {
        RequestMemory requests = memory;
        ServerCallHandler<Q, A> claiming =
                (call, headers) -> {
                    var service = method.getServerCallHandler().startCall(call, headers);
                    return requests == null
                            ? service
                            : CheckedRequests.claiming(
                                    call, () -> requests.claim(tenant, client), service);
                };
        return method.withServerCallHandler(
                (call, headers) -> places.start(call, headers, claiming));
    }

    /// Receives the events of one relay stream.
    private final class Requests extends ServerCall.Listener<RelayRequest> {
        private final ServerCall<RelayRequest, RelayResponse> wire;
        private @Nullable IncomingRelay<?, ?> call;

        Requests(ServerCall<RelayRequest, RelayResponse> wire) {
            this.wire = wire;
        }

        @Override
        public void onMessage(RelayRequest request) {
            if (call == null) {
                call = start(request.getClient());
            }
            if (call != null && request.hasMessage()) {
                call.receive(request.getMessage());
            }
        }

        private @Nullable IncomingRelay<?, ?> start(RelayedClient client) {
            GroupServices services = stopping ? null : groups.apply(client.getGroup());
            Tenant known = tenants.get().named(client.getTenant());
            ServerMethodDefinition<?, ?> method =
                    services == null ? null : services.methods().get(client.getMethod());
            if (services == null
                    || known == null
                    || method == null
                    || services.diversion().target() != null
                    || !known.route().tenantId().equals(client.getTenantId())) {
                wire.close(Status.UNIMPLEMENTED, new Metadata());
                return null;
            }
            Tenant tenant =
                    known.routedTo(client.getGroup(), client.getRoutingEpoch(), client.getSince());
            Admitted admitted = Admitted.relayed(client, tenant, tenants.get());
            ServerMethodDefinition<?, ?> served =
                    client.hasAdmission() ? checked(method, admitted) : method;
            Context context = admitted.in(tenant.in(Context.current()));
            return IncomingRelay.start(
                    wire,
                    client,
                    client.hasTokenHolder()
                            ? context.withValue(TokenWitness.VOUCHED, client.getTokenHolder())
                            : context,
                    limited(served, tenant, admitted.id()),
                    services.leader());
        }

        @Override
        public void onHalfClose() {
            tell(ServerCall.Listener::onHalfClose);
        }

        @Override
        public void onReady() {
            tell(ServerCall.Listener::onReady);
        }

        @Override
        public void onCancel() {
            inFlight.decrementAndGet();
            tell(ServerCall.Listener::onCancel);
        }

        @Override
        public void onComplete() {
            inFlight.decrementAndGet();
            tell(ServerCall.Listener::onComplete);
        }

        private void tell(Consumer<ServerCall.Listener<?>> event) {
            if (call != null) {
                event.accept(call.service());
            }
        }
    }
}
