package io.lattice.gateway.maintenance;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.admission.Tenants;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.proto.etcdserverpb.SnapshotResponse;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.backup.EtcdMember;
import io.lattice.statemachine.backup.KeyspaceSnapshot;
import io.lattice.statemachine.backup.SnapshotFile;
import io.lattice.statemachine.bbolt.BoltWriter;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.metrics.Activity;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.QueryExecutor;
import io.lattice.statemachine.storage.DamagedFileException;
import java.io.IOException;
import java.io.OutputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Streams a snapshot of one tenant's data (its keyspace) to a client for the `Snapshot` call. It
/// sends a database file in etcd's format, followed by the file's SHA-256. The data is sent in
/// chunks, as fast as the client reads them, and all of it reflects a single revision. If the
/// stream ends early for any reason, the call fails with an error.
///
/// The stream runs on its own thread. Callbacks from the gRPC call and from the response memory
/// budget wake that thread.
final class SnapshotStream implements ResponseMemory.Holder {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotStream.class);

    /// The chunk size, which is the same as etcd's.
    private static final int PIECE_BYTES = 32 << 10;

    /// With gRPC's default of one chunk, this thread and the event loop would take turns for each chunk.
    private static final int UNSENT_BYTES_MAX = 8 * PIECE_BYTES;

    /// The memory claimed for the chunks in flight and for one large record with its page.
    private static final long MEMORY_BYTES = 2 << 20;

    /// The interval between checks whether the store is about to be replaced. The replacement waits
    /// for all read views to close.
    private static final long POLL_MS = 1_000;

    /// How long a snapshot waits for the writes that other members have acknowledged.
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(1);

    /// etcdctl takes a snapshot from one member only, and would repeat an UNAVAILABLE call without end.
    private static final Status DAMAGED =
            Status.DATA_LOSS.withDescription(ErrorMapper.DAMAGED.getDescription());

    private final GroupHandle group;
    private final ResponseMemory.Account memory;
    private final Tenants tenants;
    private final int keyspace;
    private final ServerCallStreamObserver<SnapshotResponse> call;

    /// The reason for ending the stream early, or null.
    private volatile @Nullable Status cutOff;

    /// Creates the stream and registers its handlers on the call.
    ///
    /// @param call a call that has just started
    SnapshotStream(
            GroupHandle group,
            ResponseMemory.Account memory,
            Tenants tenants,
            int keyspace,
            ServerCallStreamObserver<SnapshotResponse> call) {
        this.group = group;
        this.memory = memory;
        this.tenants = tenants;
        this.keyspace = keyspace;
        this.call = call;
        call.setOnReadyThreshold(UNSENT_BYTES_MAX);
        call.setOnReadyHandler(this::wake);
        call.setOnCancelHandler(() -> cutOff(Status.CANCELLED));
    }

    private synchronized void wake() {
        notifyAll();
    }

    private void cutOff(Status reason) {
        cutOff = reason;
        wake();
    }

    @Override
    public void granted() {
        wake();
    }

    @Override
    public void overdue() {
        cutOff(
                Status.RESOURCE_EXHAUSTED.withDescription(
                        "lattice: the call was ended because the client did not read the response in time. Save the snapshot again, over a faster connection or to a faster disk."));
    }

    /// Sends everything and ends the call.
    void run() {
        try {
            catchUp();
            ResponseMemory.Claim claim = memory.claim(MEMORY_BYTES, this);
            try (Activity.Run run = Activity.BACKUP.begin()) {
                await(claim::isHeld, group.store());
                send(claim);
                run.succeed();
            } finally {
                claim.release();
            }
            call.onCompleted();
        } catch (IOException | RuntimeException | Error e) {
            Status status = e instanceof DamagedFileException ? DAMAGED : ErrorMapper.status(e);
            LOG.info("a snapshot ends early: {}", status);
            call.onError(status.asRuntimeException());
        }
    }

    /// Waits until this member has all acknowledged writes. As in etcd, a member without a majority can still be backed up.
    private void catchUp() {
        try {
            Blocking.catchUp(group, Blocking.deadline(CATCH_UP_TIMEOUT));
        } catch (StatusRuntimeException e) {
            LOG.warn(
                    "this node cannot confirm that it has the latest writes, so the snapshot may lack some: {}. If the cluster has a majority, save the snapshot from another node.",
                    e.getStatus().getDescription());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("interrupted");
        }
    }

    private void send(ResponseMemory.Claim claim) throws IOException {
        List<EtcdMember> members = new MemberDirectory(group).asInEtcd();
        StateStore store = group.store();
        try (ReadView view = store.view()) {
            new QueryExecutor(view).requireOpen(keyspace);
            KeyspaceSnapshot contents =
                    new KeyspaceSnapshot(
                                    view,
                                    keyspace,
                                    storageVersion(view.keyspaces().get(keyspace)),
                                    () -> requireWanted(store))
                            .ofCluster(members)
                            .carrying(tenants.snapshotAccess(keyspace));
            BoltWriter.Layout layout = BoltWriter.measure(contents);
            warnIfAboveQuota(layout.bytes());
            Pieces pieces = new Pieces(layout.bytes(), store, claim);
            BoltWriter.write(contents, layout, pieces);
            pieces.end();
        }
    }

    /// Returns the version to record. An adopted tenant may go back to an older etcd. A move does
    /// not carry where the data came from, so any tenant that came at an epoch may be adopted. The
    /// others stand in for an etcd, which records its own version.
    private static String storageVersion(Keyspace state) {
        return state.isAdopted() || state.residence().getSince() > 0
                ? KeyspaceSnapshot.PORTABLE_VERSION
                : MaintenanceService.STORAGE_VERSION;
    }

    private void warnIfAboveQuota(long bytes) {
        Tenant tenant = tenants.ofKeyspace(keyspace);
        if (tenant != null
                && tenant.quota().storedBytes() > 0
                && bytes > tenant.quota().storedBytes()) {
            LOG.warn(
                    "the snapshot of tenant {} is not compressed, and its {} bytes exceed the quota of {}: an etcd that restores it needs a larger --quota-backend-bytes",
                    tenant.name(),
                    bytes,
                    tenant.quota().storedBytes());
        }
    }

    /// Waits until a condition holds. Throws if the snapshot has to be aborted.
    private synchronized void await(BooleanSupplier condition, StateStore store) {
        requireWanted(store);
        while (!condition.getAsBoolean()) {
            try {
                wait(POLL_MS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new CancellationException("interrupted");
            }
            requireWanted(store);
        }
    }

    /// Checks that the snapshot should continue.
    ///
    /// @throws StatusRuntimeException if the client has cancelled or has stopped reading
    /// @throws StoreUnavailableException if the store is about to be replaced
    private void requireWanted(StateStore store) {
        Status reason = cutOff;
        if (reason != null) {
            throw reason.asRuntimeException();
        }
        if (!group.isCurrent(store)) {
            throw new StoreUnavailableException("it is being replaced");
        }
    }

    /// Splits the written bytes into response messages and sends each when the call is writable.
    private final class Pieces extends OutputStream {
        private final StateStore store;
        private final ResponseMemory.Claim claim;
        private final MessageDigest sha256 = SnapshotFile.sha256();
        private byte[] piece = new byte[PIECE_BYTES];
        private int filled;
        private long left;

        Pieces(long bytes, StateStore store, ResponseMemory.Claim claim) {
            this.left = bytes;
            this.store = store;
            this.claim = claim;
        }

        @Override
        public void write(int value) {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            int from = offset;
            int end = offset + length;
            while (from < end) {
                int taken = Math.min(end - from, piece.length - filled);
                System.arraycopy(bytes, from, piece, filled, taken);
                from += taken;
                filled += taken;
                if (filled == piece.length) {
                    sendPiece();
                }
            }
        }

        private void sendPiece() {
            byte[] full = filled == piece.length ? piece : Arrays.copyOf(piece, filled);
            piece = new byte[PIECE_BYTES];
            filled = 0;
            sha256.update(full);
            left -= full.length;
            send(full);
        }

        /// Sends the rest and the digest.
        void end() {
            if (filled > 0) {
                sendPiece();
            }
            send(sha256.digest());
        }

        private void send(byte[] blob) {
            claim.awaitClient();
            await(call::isReady, store);
            claim.work();
            call.onNext(
                    SnapshotResponse.newBuilder()
                            .setRemainingBytes(left)
                            .setBlob(UnsafeByteOperations.unsafeWrap(blob))
                            .setVersion(MaintenanceService.STORAGE_VERSION)
                            .build());
        }
    }
}
