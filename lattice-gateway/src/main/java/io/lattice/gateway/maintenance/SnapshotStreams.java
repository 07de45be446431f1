package io.lattice.gateway.maintenance;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.Share;
import io.lattice.gateway.admission.Tenants;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.proto.etcdserverpb.SnapshotResponse;
import io.lattice.raft.GroupHandle;
import java.util.function.Supplier;

/// Starts the `Snapshot` calls of one Raft group and enforces each tenant's limit on concurrent
/// snapshots. Each snapshot gets its own thread, because it scans all of the tenant's data twice
/// and blocks while waiting for its client. Thread-safe.
final class SnapshotStreams {

    private final GroupHandle group;
    private final ResponseMemory memory;
    private final Pool places;
    private final Supplier<Tenants> tenants;

    SnapshotStreams(
            GroupHandle group, ResponseMemory memory, Pool places, Supplier<Tenants> tenants) {
        this.tenants = tenants;
        this.places = places;
        this.group = group;
        this.memory = memory;
    }

    /// Starts serving a call, or refuses it if the tenant has reached its limit on snapshots.
    void begin(int keyspace, ServerCallStreamObserver<SnapshotResponse> call) {
        Share share = places.of(keyspace);
        Status refusal = share.takeOrRefuse(1);
        if (refusal != null) {
            call.onError(refusal.asRuntimeException());
            return;
        }
        SnapshotStream stream =
                new SnapshotStream(
                        group,
                        memory.of(keyspace, ClientId.current()),
                        tenants.get(),
                        keyspace,
                        call);
        Thread.ofPlatform()
                .name("lattice-snapshot")
                .daemon()
                .start(() -> {
                    try {
                        stream.run();
                    } finally {
                        share.release(1);
                    }
                });
    }
}
