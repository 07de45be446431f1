package io.lattice.gateway.rpc;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.Pools;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.wire.StreamWarnings;

/// Starts each admitted call as a [PlacedCall], which counts against its tenant's limit on calls or
/// streams. It serves the node's own clients and the calls that other nodes relay. Thread-safe.
public final class CallPlaces {
    private final Pool calls;
    private final Pool streams;
    private final ResponseMemory memory;
    private final StreamWarnings warnings = new StreamWarnings();

    /// The limit for health check streams, which belong to no tenant and must not use a tenant's
    /// slots.
    private final Pool healthStreams;

    /// Counts calls in the node's pools.
    public CallPlaces(Pools pools, ResponseMemory memory) {
        this.calls = pools.of(Limit.CALLS);
        this.streams = pools.of(Limit.STREAMS);
        this.memory = memory;
        this.healthStreams = new Pool(Limit.STREAMS, pools.capacity());
    }

    /// Starts a call of the current tenant and client, or refuses it if no place is free.
    public <Q, A> ServerCall.Listener<Q> start(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        boolean unary = call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY;
        int keyspace = Tenant.current().keyspace();
        ClientId client = ClientId.current();
        return new PlacedCall<>(
                        call,
                        (unary ? calls : streams).of(keyspace).of(client),
                        memory.of(keyspace, client))
                .start(headers, next, warnings);
    }

    <Q, A> ServerCall.Listener<Q> startHealthStream(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        return new PlacedCall<>(call, healthStreams.of(0), memory.of(0, ClientId.NODE))
                .start(headers, next, warnings);
    }
}
