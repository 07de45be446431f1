package io.lattice.gateway.lease;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.FairExecutor;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.Pools;
import io.lattice.gateway.admission.Route;
import io.lattice.gateway.admission.Share;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.auth.Credentials;
import io.lattice.gateway.rpc.Authorities;
import io.lattice.gateway.rpc.CallLoop;
import io.lattice.gateway.rpc.CommandResponder;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.Headers;
import io.lattice.gateway.rpc.LinearizableGate;
import io.lattice.gateway.rpc.Releasing;
import io.lattice.gateway.rpc.Reply;
import io.lattice.gateway.rpc.RequestLimits;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseGrantResponse;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.lattice.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.lattice.proto.etcdserverpb.LeaseLeasesRequest;
import io.lattice.proto.etcdserverpb.LeaseLeasesResponse;
import io.lattice.proto.etcdserverpb.LeaseRevokeRequest;
import io.lattice.proto.etcdserverpb.LeaseRevokeResponse;
import io.lattice.proto.etcdserverpb.LeaseStatus;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveResponse;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.lease.LeaseReader;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.ResponseTooLargeException;
import io.lattice.statemachine.txn.Caller;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Permissions;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import io.lattice.statemachine.txn.RequestChecks;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Implements etcd's Lease gRPC service (`etcdserverpb.Lease`). Grants, revocations and renewals
/// are replicated through Raft. `LeaseTimeToLive` is linearizable. `LeaseLeases` is served from
/// this node's local state, as in etcd.
///
/// Each tenant has its own leases, so two tenants may use the same lease ID.
public final class LeaseService extends LeaseGrpc.LeaseImplBase {
    private static final long NOT_FOUND_TTL = -1;

    /// The heap that a key in a list uses in addition to its bytes.
    private static final int KEY_OVERHEAD_BYTES = 64;

    private final GroupHandle group;
    private final LeaseTicker ticker;
    private final Headers headers;
    private final FairExecutor scans;
    private final FairExecutor renewing;
    private final LinearizableGate gate;
    private final GroupRenewals renewals;

    /// The open keepalive streams, with their event loops.
    private final Map<KeepAliveStream, Executor> streams = new ConcurrentHashMap<>();

    private final SecureRandom random = new SecureRandom();
    private final LeaseCuts cuts = new LeaseCuts(System::nanoTime);
    private final LeaseAllowances allowances = new LeaseAllowances();
    private final long keysBytesMax;
    private final Pools pools;
    private final Authorities authorities;

    /// Creates the service for one Raft group.
    ///
    /// @param scans runs work that may take long: listings, and questions about a lease
    /// @param renewing runs the steps of renewals, which must not wait behind such work
    /// @param gate the check that linearizable requests and grants must pass
    /// @param keysBytesMax the memory limit for the list of a lease's keys
    /// @param pools the limits on leases and on keepalives in flight
    public LeaseService(
            GroupHandle group,
            LeaseTicker ticker,
            Headers headers,
            RequestLimits limits,
            Authorities authorities,
            FairExecutor scans,
            FairExecutor renewing,
            LinearizableGate gate,
            long keysBytesMax,
            Pools pools) {
        this.pools = pools;
        this.authorities = authorities;
        this.keysBytesMax = keysBytesMax;
        this.gate = gate;
        this.group = group;
        this.ticker = ticker;
        this.headers = headers;
        this.scans = scans;
        this.renewing = renewing;
        this.renewals =
                new GroupRenewals(
                        group, limits.timeout(), keyspace -> renewing.of(keyspace, ClientId.NODE));
    }

    @Override
    public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> observer) {
        Reply<LeaseGrantResponse> reply = new Reply<>(observer);
        Refusal refusal = RequestChecks.check(request);
        if (refusal != null) {
            reply.fail(ErrorMapper.status(refusal));
            return;
        }
        StatusRuntimeException outdated = gate.administration();
        if (outdated != null) {
            reply.fail(outdated);
            return;
        }
        Tenant tenant = Tenant.current();
        long ttl = tenant.leaseTtl().grant(request.getTTL());
        if (ttl < request.getTTL()) {
            cuts.report(tenant.name(), request.getTTL(), ttl);
        }
        if (request.getID() != 0) {
            reply.guard(() ->
                    propose(
                            tenant.route(),
                            granting(request.getID(), ttl),
                            reply,
                            new CommandResponder<>(reply)));
        } else {
            reply.guard(() -> grantAnyId(tenant.route(), ttl, reply));
        }
    }

    private static LeaseGrantRequest granting(long id, long ttl) {
        return LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build();
    }

    /// Proposes a grant.
    ///
    /// @throws StatusRuntimeException if the tenant has reached its limit on leases
    private void propose(
            Route route, LeaseGrantRequest grant, Reply<?> reply, Proposer.Completion completion) {
        int keyspace = route.keyspace();
        Share leases = pools.of(Limit.LEASES).of(keyspace);
        LeaseAllowances.Grant taken =
                allowances.take(
                        leases,
                        keyspace,
                        reply.client(),
                        grant.getID(),
                        id -> exists(keyspace, id));
        Runnable release =
                () -> {
                    taken.decide();
                    leases.release(1);
                };
        authorities
                .of(keyspace)
                .write(
                        route.command().setLeaseGrant(grant).build(),
                        reply,
                        new Releasing(release, completion),
                        release);
    }

    private boolean exists(int keyspace, long id) {
        try (ReadView view = group.store().view()) {
            return new LeaseReader(view, keyspace).find(id) != null;
        }
    }

    /// Grants a lease with a random positive ID. Retries with another ID if that one exists.
    private void grantAnyId(Route route, long ttl, Reply<LeaseGrantResponse> reply) {
        long id = 1 + random.nextLong(Long.MAX_VALUE);
        CommandResponder<LeaseGrantResponse> answer = new CommandResponder<>(reply);
        propose(
                route,
                granting(id, ttl),
                reply,
                new Proposer.Completion() {
                    @Override
                    public void done(Outcome outcome) {
                        if (outcome.equals(new Outcome.Refused(Refusal.LEASE_EXISTS))) {
                            // Retry off the apply thread: proposing may submit immediately, and
                            // submitting may block.
                            reply.guard(() ->
                                    scans.of(route.keyspace(), reply.client())
                                            .execute(() ->
                                                    reply.guard(
                                                            () -> grantAnyId(route, ttl, reply))));
                        } else {
                            answer.done(outcome);
                        }
                    }

                    @Override
                    public void failed(ProposalFailure failure) {
                        answer.failed(failure);
                    }
                });
    }

    @Override
    public void leaseRevoke(
            LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> observer) {
        Reply<LeaseRevokeResponse> reply = new Reply<>(observer);
        Tenant tenant = Tenant.current();
        Command.Builder command = tenant.route().command().setLeaseRevoke(request);
        reply.guard(() -> {
            Credentials.sign(command, group.auth(tenant.keyspace()));
            authorities.of(tenant.keyspace()).write(command.build(), new CommandResponder<>(reply));
        });
    }

    @Override
    public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
            StreamObserver<LeaseKeepAliveResponse> observer) {
        Route route = Tenant.current().route();
        KeepAliveStream stream =
                new KeepAliveStream(
                        (ServerCallStreamObserver<LeaseKeepAliveResponse>) observer,
                        renewer(route),
                        pools.of(Limit.KEEPALIVES).of(route.keyspace()).of(ClientId.current()),
                        permit(route.keyspace()),
                        () -> header(route.keyspace()),
                        streams::remove);
        streams.put(stream, CallLoop.current());
        stream.start();
        return stream;
    }

    /// Returns what renews a stream's leases. The stream outlasts a change of the tenant's authority.
    private KeepAliveStream.Renewer renewer(Route route) {
        Renewals own = renewals.of(route);
        ClientId client = ClientId.current();
        Caller caller = Credentials.current();
        return (id, answer) ->
                authorities
                        .of(route.keyspace())
                        .renew(
                                route,
                                id,
                                users -> {
                                    Permissions permissions = caller.permissions(users);
                                    if (users.enabled()) {
                                        requireRenewable(route.keyspace(), permissions, id);
                                    }
                                    return permissions.requester();
                                },
                                answer::renewed,
                                answer::failed,
                                () -> own.renew(id, client, answer));
    }

    /// Returns the authorization check for renewals. While authentication is enabled, the caller
    /// must be allowed to write the lease's keys. The keys are read on another thread.
    private KeepAliveStream.Permit permit(int keyspace) {
        Caller caller = Credentials.current();
        Executor lane = renewing.of(keyspace);
        return (id, permitted, refused) -> {
            AuthState auth = group.auth(keyspace);
            if (!auth.enabled()) {
                permitted.run();
                return;
            }
            Permissions permissions = caller.permissions(auth);
            require(permissions.user());
            if (permissions.root() == null) {
                permitted.run();
                return;
            }
            lane.execute(() -> {
                try {
                    requireRenewable(keyspace, permissions, id);
                } catch (RuntimeException e) {
                    refused.accept(e);
                    return;
                }
                permitted.run();
            });
        };
    }

    private void requireRenewable(int keyspace, Permissions permissions, long id) {
        require(permissions.user());
        try (ReadView view = group.store().view()) {
            require(permissions.lease(id, new LeaseReader(view, keyspace)::allWithin));
        }
    }

    private static void require(@Nullable Refusal refusal) {
        if (refusal != null) {
            throw new RefusalException(refusal);
        }
    }

    /// Ends all keepalive streams, which would otherwise last as long as their clients keep them
    /// open. Call it after the server has stopped accepting calls.
    public void stop() {
        streams.keySet().forEach(KeepAliveStream::stop);
    }

    /// Lets another member continue the keepalive streams.
    public void handOver() {
        streams.forEach((stream, loop) -> CallLoop.later(loop, stream::handOver));
    }

    /// Returns the response header, which must be taken before the renewal. A later header could
    /// show the lease as renewed at a revision at which it was already revoked.
    private ResponseHeader header(int keyspace) {
        try (ReadView view = group.store().view()) {
            return headers.at(view.revision(keyspace));
        }
    }

    @Override
    public void leaseTimeToLive(
            LeaseTimeToLiveRequest request, StreamObserver<LeaseTimeToLiveResponse> observer) {
        Reply<LeaseTimeToLiveResponse> reply = new Reply<>(observer);
        int keyspace = Tenant.current().keyspace();
        Caller caller = Credentials.current();
        Runnable permit = () -> requireReadable(keyspace, caller, _ -> revealed(request));
        Runnable read = () -> reply.guard(() -> reply.ok(timeToLive(keyspace, request, caller)));
        // Leave the gate's callback thread, where a disk read would delay other responses.
        Runnable locally =
                () ->
                        gate.await(
                                () ->
                                        reply.guard(() ->
                                                scans.of(keyspace, reply.client()).execute(read)),
                                reply::fail);
        authorities
                .of(keyspace)
                .ask(
                        keyspace,
                        LeaseGrpc.getLeaseTimeToLiveMethod(),
                        request,
                        permit,
                        reply,
                        locally);
    }

    private LeaseTimeToLiveResponse timeToLive(
            int keyspace, LeaseTimeToLiveRequest request, Caller caller) {
        try (ReadView view = group.store().view()) {
            LeaseReader leases = new LeaseReader(view, keyspace);
            requireReadable(view, keyspace, caller, _ -> revealed(request));
            LeaseTimeToLiveResponse.Builder response =
                    LeaseTimeToLiveResponse.newBuilder()
                            .setHeader(headers.at(view.revision(keyspace)))
                            .setID(request.getID());
            LeaseReader.Status status =
                    leases.find(request.getID(), ticker.restedMs(view.leaseClock()));
            if (status == null) {
                return response.setTTL(NOT_FOUND_TTL).build();
            }
            if (request.getKeys()) {
                response.addAllKeys(keys(leases, request.getID()));
            }
            return response.setTTL(status.remainingSeconds())
                    .setGrantedTTL(status.grantedSeconds())
                    .build();
        }
    }

    /// Returns the leases whose keys a request reveals.
    private static List<Long> revealed(LeaseTimeToLiveRequest request) {
        return request.getKeys() ? List.of(request.getID()) : List.of();
    }

    private void requireReadable(
            int keyspace, Caller caller, Function<LeaseReader, List<Long>> ids) {
        try (ReadView view = group.store().view()) {
            requireReadable(view, keyspace, caller, ids);
        }
    }

    /// Checks that a caller may read all keys of some leases.
    private static void requireReadable(
            ReadView view, int keyspace, Caller caller, Function<LeaseReader, List<Long>> ids) {
        AuthState auth = view.auth(keyspace);
        if (auth.enabled()) {
            LeaseReader leases = new LeaseReader(view, keyspace);
            Permissions permissions = caller.permissions(auth);
            ids.apply(leases).forEach(id -> require(permissions.keysOf(id, leases::allWithin)));
        }
    }

    private List<ByteString> keys(LeaseReader leases, long id) {
        List<ByteString> keys = new ArrayList<>();
        long[] bytes = {0};
        var _ =
                leases.allKeys(
                        id,
                        key -> {
                            bytes[0] += KEY_OVERHEAD_BYTES + key.size();
                            if (bytes[0] <= keysBytesMax) {
                                keys.add(key);
                            } else {
                                keys.clear();
                            }
                            return true;
                        });
        if (bytes[0] > keysBytesMax) {
            throw ResponseTooLargeException.forMessage(bytes[0], keysBytesMax);
        }
        return keys;
    }

    @Override
    public void leaseLeases(
            LeaseLeasesRequest request, StreamObserver<LeaseLeasesResponse> observer) {
        Reply<LeaseLeasesResponse> reply = new Reply<>(observer);
        int keyspace = Tenant.current().keyspace();
        Caller caller = Credentials.current();
        Runnable permit = () -> requireReadable(keyspace, caller, LeaseReader::ids);
        Runnable list = () -> reply.guard(() -> reply.ok(list(keyspace, caller)));
        Runnable locally =
                () -> reply.guard(() -> scans.of(keyspace, reply.client()).execute(list));
        authorities
                .of(keyspace)
                .ask(keyspace, LeaseGrpc.getLeaseLeasesMethod(), request, permit, reply, locally);
    }

    /// Lists the leases. As in etcd, the whole request is refused if any lease has a key that the
    /// caller may not read.
    private LeaseLeasesResponse list(int keyspace, Caller caller) {
        try (ReadView view = group.store().view()) {
            List<Long> ids = new LeaseReader(view, keyspace).ids();
            requireReadable(view, keyspace, caller, _ -> ids);
            LeaseLeasesResponse.Builder response =
                    LeaseLeasesResponse.newBuilder().setHeader(headers.at(view.revision(keyspace)));
            for (long id : ids) {
                response.addLeases(LeaseStatus.newBuilder().setID(id));
            }
            return response.build();
        }
    }
}
