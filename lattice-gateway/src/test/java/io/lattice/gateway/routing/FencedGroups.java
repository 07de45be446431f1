package io.lattice.gateway.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.lattice.gateway.admission.Route;
import io.lattice.gateway.admission.Tenant;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.store.Residence;
import io.lattice.statemachine.keyspace.Keyspace;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// Two groups behind real fences, and one tenant that begins in the first. The groups' services take one step
/// whenever the test runs one of [#steps].
final class FencedGroups implements Router {
    static final Duration TIMEOUT = Duration.ofSeconds(1);

    /// What a read finds in a group whose data is not, or not surely, the tenant's.
    static final String WRONG = "wrong data";

    final Group source = new Group(Residence.State.SERVING);
    final Group target = new Group(Residence.State.INCOMING);
    final Queue<Runnable> steps = new ArrayDeque<>();
    Tenant tenant = new Tenant("acme", new Route(1, 1), null, null, null, "g1", null);
    int appliedWrites;

    final class Group {
        final Residence.Builder residence = Residence.newBuilder();
        boolean withheld;
        final TenantFence fence =
                new TenantFence(
                        id -> Keyspace.empty(id).withResidence(residence.build()), _ -> withheld);

        Group(Residence.State state) {
            residence.setState(state);
        }

        private boolean hasTenant() {
            return Keyspace.isResident(residence.build()) && residence.getTenantId().isEmpty();
        }

        private <Q, A> ServerCall.Listener<Q> serve(ServerCall<Q, A> call, Metadata headers) {
            call.request(1);
            return new ServerCall.Listener<>() {
                private @Nullable Q request;

                @Override
                public void onMessage(Q message) {
                    request = message;
                }

                @Override
                public void onHalfClose() {
                    assertThat(request).as("the request of each attempt").isNotNull();
                    steps.add(request instanceof PutRequest ? () -> write(call) : () -> read(call));
                }
            };
        }

        /// The state machine fences commands by itself.
        private void write(ServerCall<?, ?> call) {
            if (hasTenant() && residence.getState() == Residence.State.SERVING) {
                appliedWrites++;
                respond(call, "written");
            } else {
                steps.add(() -> call.close(TenantFence.FENCED, new Metadata()));
            }
        }

        private void read(ServerCall<?, ?> call) {
            respond(call, hasTenant() && !withheld ? "right data" : WRONG);
        }
    }

    @SuppressWarnings("unchecked") // Nothing marshals the response.
    private <A> void respond(ServerCall<?, A> call, String response) {
        steps.add(() -> call.sendHeaders(new Metadata()));
        steps.add(() -> call.sendMessage((A) response));
        if (call.getMethodDescriptor().getType().serverSendsOneMessage()) {
            steps.add(() -> call.close(Status.OK, new Metadata()));
        }
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> start(
            Tenant routed, ServerCall<Q, A> call, Metadata headers, Executor loop) {
        Group group = routed.group().equals("g1") ? source : target;
        return group.fence.interceptCall(call, headers, group::serve);
    }

    @Override
    public boolean follow(Tenant refused, Metadata trailers) {
        if (trailers.containsKey(TenantFence.MOVED_TO)) {
            long epoch = Long.parseLong(trailers.get(TenantFence.MOVED_AT));
            tenant = tenant.routedTo(trailers.get(TenantFence.MOVED_TO), epoch, epoch);
        }
        return !tenant.equals(refused);
    }

    @Override
    public Tenant readmit(Metadata headers) {
        return tenant;
    }

    @Override
    public void countDelayed() {}

    @Override
    public long timeoutNanos() {
        return TIMEOUT.toNanos();
    }
}
