package io.lattice.server.adoption;

import com.google.protobuf.Message;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.admission.PerKeyspace;
import io.lattice.gateway.admission.Route;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.rpc.Authority;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.Headers;
import io.lattice.gateway.rpc.Proposals;
import io.lattice.gateway.rpc.Reply;
import io.lattice.proto.command.AdoptionStep;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.store.Adoption;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.Requester;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.txn.Outcome;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Relays the calls of one Raft group's clients to the etcds that their tenants follow. Each call gets a virtual thread,
/// on which it is a [RelayedCall]. Responses get this node's header, so clients see one cluster before and after the
/// switch. Thread-safe.
public final class ClientRelay implements Authority {
    private static final Logger LOG = LoggerFactory.getLogger(ClientRelay.class);

    /// The pause between two records of a tenant's clients.
    private static final long RECORD_SECONDS = 5;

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

    /// The keyspaces that have had a client since the last record.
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

    /// Runs `confirmed` once etcd has shown that it still has these users. The other calls check that themselves.
    ///
    /// @param optional whether the call goes on if etcd cannot be asked
    void confirmUsers(
            int keyspace,
            AuthState users,
            boolean optional,
            Runnable confirmed,
            Consumer<StatusRuntimeException> refused) {
        start(
                keyspace,
                refused,
                (call, _) -> {
                    call.confirmUsers(users, optional);
                    confirmed.run();
                });
    }

    /// Returns whether this node refuses the calls that would change the etcd of a keyspace.
    boolean isReadOnly(Keyspace state) {
        return resources.clients().isReadOnly(state.residence().getAdoption());
    }

    /// Returns whether a keyspace follows an etcd that this node or its leader cannot reach.
    public boolean isCutOff(int keyspace) {
        Keyspace state = group.keyspace(keyspace);
        Optional<SourceLink> link = resources.links().find(state.residence().getAdoption().getId());
        return state.isFollowing()
                && (AdoptionVerdict.isCutOff(state) || link.filter(SourceLink::isOpen).isEmpty());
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
    public void write(
            Command command, Reply<?> reply, Proposer.Completion completion, Runnable onRefusal) {
        startLimited(
                command.getKeyspace(),
                RelayedWrite.values(command, IN_FLIGHT_MAX / 2),
                failure -> {
                    onRefusal.run();
                    reply.fail(failure);
                },
                (call, _) -> {
                    Message response = withOwnHeader(call.write(command));
                    long revision = RelayedCall.header(response).getRevision();
                    completion.done(new Outcome.Applied(response, revision));
                });
    }

    /// etcd has done that before it responds.
    @Override
    public CompletableFuture<Void> compacted(int keyspace, long revision) {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public <Q, A extends Message> void ask(
            int keyspace,
            MethodDescriptor<Q, A> method,
            Q request,
            Runnable permit,
            Reply<A> reply,
            Runnable locally) {
        startLimited(
                keyspace,
                1,
                reply::fail,
                (call, _) -> reply.ok(withOwnHeader(call.ask(method, request, permit))));
    }

    @Override
    public void renew(
            Route route,
            long lease,
            Function<AuthState, Requester> permit,
            LongConsumer renewed,
            Consumer<ProposalFailure> failed,
            Runnable locally) {
        start(
                route.keyspace(),
                _ -> failed.accept(ProposalFailure.TIMED_OUT),
                (call, deadline) ->
                        new RelayedKeepAlive(group, route, lease, permit, call, deadline)
                                .renew()
                                .ifPresentOrElse(renewed, locally));
    }

    private void startLimited(
            int keyspace, int values, Consumer<StatusRuntimeException> failed, Work work) {
        Semaphore places = inFlight.of(keyspace);
        start(
                keyspace,
                failed,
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
        Blocking.start(
                "lattice-adopt-relay",
                () -> work.run(new RelayedCall(group, keyspace, resources, deadline), deadline),
                failed);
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

    /// Notes that a client has made a call, or keeps a stream open.
    void noteClient(int keyspace) {
        used.add(keyspace);
    }

    /// Records in the log which tenants have clients.
    void recordClients() {
        if (used.isEmpty()) {
            return;
        }
        long now = Instant.now().getEpochSecond();
        for (Tenant tenant : tenants.get()) {
            if (used.remove(tenant.keyspace())) {
                Adoption adoption = group.keyspace(tenant.keyspace()).residence().getAdoption();
                if (now - adoption.getRelayedSecond() >= RECORD_SECONDS) {
                    recordClients(tenant, adoption.getId(), now);
                }
            }
        }
    }

    private void recordClients(Tenant tenant, long adoption, long now) {
        AdoptionStep.Builder step = AdoptionStep.newBuilder().setId(adoption).setRelayedSecond(now);
        var _ =
                Proposals.propose(group, tenant.route().command().setAdoptionStep(step).build())
                        .whenComplete((_, e) -> {
                            if (e != null) {
                                LOG.debug("the clients are recorded at their next call", e);
                            }
                        });
    }
}
