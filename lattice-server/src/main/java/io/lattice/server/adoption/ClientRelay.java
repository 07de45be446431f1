package io.lattice.server.adoption;

import com.google.protobuf.Message;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.admission.PerKeyspace;
import io.lattice.gateway.admission.Route;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.rpc.CommandResponder;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.EtcdRelay;
import io.lattice.gateway.rpc.Headers;
import io.lattice.gateway.rpc.Proposals;
import io.lattice.gateway.rpc.Reply;
import io.lattice.proto.command.AdoptionStep;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.store.Adoption;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.txn.Caller;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Relays the calls of one Raft group's clients to the etcds that their tenants follow. Each call gets a virtual thread,
/// on which it is a [RelayedCall]. Responses get this node's header, so clients see one cluster before and after the
/// switch. Thread-safe.
public final class ClientRelay implements EtcdRelay {
    private static final Logger LOG = LoggerFactory.getLogger(ClientRelay.class);

    /// The pause between two calls of [#poll].
    public static final Duration POLL_PAUSE = Duration.ofSeconds(5);

    /// The limit on the values that one tenant's calls in flight can return, because etcd's responses are held whole.
    /// Each call counts at least one, and at most half of the limit. Further calls wait.
    private static final int IN_FLIGHT_MAX = 256;

    private final GroupHandle group;
    private final Headers headers;
    private final Supplier<List<Tenant>> tenants;
    private final AdoptionResources resources;
    private final Duration timeout;
    private final PerKeyspace<Semaphore> inFlight =
            new PerKeyspace<>(_ -> new Semaphore(IN_FLIGHT_MAX, true));

    /// The keyspaces that have had a write or a keepalive since the last poll.
    private final Set<Integer> used = ConcurrentHashMap.newKeySet();

    private interface Work {
        void run(RelayedCall call, Deadline deadline) throws InterruptedException;
    }

    /// Creates the relay of one group.
    ///
    /// @param timeout how long a call may take
    public ClientRelay(
            GroupHandle group,
            Headers headers,
            Supplier<List<Tenant>> tenants,
            AdoptionResources resources,
            Duration timeout) {
        this.group = group;
        this.headers = headers;
        this.tenants = tenants;
        this.resources = resources;
        this.timeout = timeout;
    }

    @Override
    public void confirmUsers(
            int keyspace,
            AuthState users,
            boolean optional,
            @Nullable String login,
            Runnable confirmed,
            Consumer<StatusRuntimeException> refused) {
        boolean own = resources.owns(group.keyspace(keyspace).residence().getAdoption());
        start(
                keyspace,
                refused,
                (call, _) -> {
                    call.confirmUsers(users, optional, login, own);
                    confirmed.run();
                });
    }

    @Override
    public void awaitCurrent(
            int keyspace, Runnable ready, Consumer<StatusRuntimeException> refused) {
        start(
                keyspace,
                refused,
                (call, _) -> {
                    call.awaitCurrent();
                    ready.run();
                });
    }

    @Override
    public void write(Command command, CommandResponder<?> answer) {
        used.add(command.getKeyspace());
        startLimited(
                command.getKeyspace(),
                RelayedWrite.values(command, IN_FLIGHT_MAX / 2),
                answer.reply(),
                (call, _) -> {
                    Message response = withOwnHeader(call.write(command));
                    answer.done(
                            new Outcome.Applied(
                                    response, RelayedCall.header(response).getRevision()));
                });
    }

    @Override
    public <Q, A extends Message> void ask(
            int keyspace,
            MethodDescriptor<Q, A> method,
            Q request,
            Runnable permit,
            Reply<A> reply) {
        startLimited(
                keyspace,
                1,
                reply,
                (call, _) -> reply.ok(withOwnHeader(call.ask(method, request, permit))));
    }

    @Override
    public void renew(
            Route route,
            long lease,
            Caller caller,
            Consumer<AuthState> permit,
            LongConsumer renewed,
            Runnable switched,
            Consumer<ProposalFailure> failed) {
        used.add(route.keyspace());
        start(
                route.keyspace(),
                _ -> failed.accept(ProposalFailure.TIMED_OUT),
                (call, deadline) ->
                        new RelayedKeepAlive(
                                        group, route, lease, caller, permit, call::link, deadline)
                                .renew()
                                .ifPresentOrElse(renewed, switched));
    }

    private void startLimited(int keyspace, int values, Reply<?> reply, Work work) {
        Semaphore places = inFlight.of(keyspace);
        start(
                keyspace,
                reply::fail,
                (call, deadline) -> {
                    if (!places.tryAcquire(
                            values,
                            deadline.timeRemaining(TimeUnit.NANOSECONDS),
                            TimeUnit.NANOSECONDS)) {
                        throw ErrorMapper.status(ProposalFailure.TOO_MANY_REQUESTS)
                                .asRuntimeException();
                    }
                    try {
                        work.run(call, deadline);
                    } finally {
                        places.release(values);
                    }
                });
    }

    private void start(int keyspace, Consumer<StatusRuntimeException> failed, Work work) {
        Deadline deadline = Blocking.deadline(timeout);
        Thread.ofVirtual()
                .name("lattice-adopt-relay")
                .start(() -> {
                    try {
                        work.run(new RelayedCall(group, keyspace, this::link, deadline), deadline);
                    } catch (InterruptedException e) {
                        failed.accept(
                                ErrorMapper.status(ProposalFailure.STOPPED)
                                        .withCause(e)
                                        .asRuntimeException());
                    } catch (RuntimeException e) {
                        failed.accept(ErrorMapper.status(e).asRuntimeException());
                    }
                });
    }

    private SourceLink link(Adoption adoption) {
        if (!resources.owns(adoption)) {
            throw new RefusalException(Refusal.ADOPTING);
        }
        return resources
                .links()
                .find(adoption.getId())
                .orElseThrow(() -> new RefusalException(Refusal.FENCED));
    }

    @SuppressWarnings("unchecked") // A message's builder builds its type.
    private <A extends Message> A withOwnHeader(A response) {
        ResponseHeader own =
                headers.withoutRevision().toBuilder()
                        .setRevision(RelayedCall.header(response).getRevision())
                        .build();
        return (A)
                response.toBuilder()
                        .setField(response.getDescriptorForType().findFieldByName("header"), own)
                        .build();
    }

    /// Records which tenants have clients. Must be called periodically.
    public void poll() {
        for (Tenant tenant : tenants.get()) {
            Keyspace state = group.keyspace(tenant.keyspace());
            if (used.remove(tenant.keyspace()) && state.isAdopting()) {
                noteClients(tenant, state.residence().getAdoption().getId());
            }
        }
    }

    private void noteClients(Tenant tenant, long adoption) {
        AdoptionStep.Builder step =
                AdoptionStep.newBuilder()
                        .setId(adoption)
                        .setRelayedSecond(Instant.now().getEpochSecond());
        var _ =
                Proposals.propose(group, tenant.route().command().setAdoptionStep(step).build())
                        .whenComplete((_, e) -> {
                            if (e != null) {
                                LOG.debug(
                                        "the clients of tenant {} are recorded at their next call",
                                        tenant.name(),
                                        e);
                            }
                        });
    }
}
