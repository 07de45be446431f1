package io.lattice.gateway.maintenance;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.proto.etcdserverpb.SnapshotResponse;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.backup.KeyspaceSnapshot;
import io.lattice.statemachine.backup.SnapshotFile;
import io.lattice.statemachine.bbolt.BoltWriter;
import io.lattice.statemachine.mvcc.ReadView;
import java.io.IOException;
import java.io.OutputStream;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A keyspace on its way to a client that saves it: a database of etcd's and the SHA-256 of that, in pieces, as fast as the client takes them.
/// All of it shows one revision. Whatever ends it early ends the call with an error.
///
/// Its thread runs it; the call and the memory wake that thread.
final class SnapshotStream implements ResponseMemory.Holder {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotStream.class);

    /// As etcd's.
    private static final int PIECE_BYTES = 32 << 10;

    /// Pieces on their way, and a large record with its page.
    private static final long MEMORY_BYTES = 2 << 20;

    /// Between two looks whether the store is to be replaced, which waits for all views.
    private static final long POLL_MS = 1_000;

    private final GroupHandle group;
    private final ResponseMemory memory;
    private final int keyspace;
    private final ServerCallStreamObserver<SnapshotResponse> call;

    /// Why it ends before its time.
    private volatile @Nullable Status cutOff;

    /// @param call that has just begun
    SnapshotStream(
            GroupHandle group,
            ResponseMemory memory,
            int keyspace,
            ServerCallStreamObserver<SnapshotResponse> call) {
        this.group = group;
        this.memory = memory;
        this.keyspace = keyspace;
        this.call = call;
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
        cutOff(Status.RESOURCE_EXHAUSTED.withDescription("lattice: the client takes no answer"));
    }

    /// Sends everything and ends the call.
    void run() {
        try {
            ResponseMemory.Claim claim = memory.of(keyspace).claim(MEMORY_BYTES, this);
            try {
                await(claim::isHeld, group.store());
                send(claim);
            } finally {
                claim.release();
            }
            call.onCompleted();
        } catch (IOException | RuntimeException | Error e) {
            Status status = ErrorMapper.status(e);
            LOG.info("a snapshot ends early: {}", status);
            if (!call.isCancelled()) {
                call.onError(status.asRuntimeException());
            }
        }
    }

    private void send(ResponseMemory.Claim claim) throws IOException {
        StateStore store = group.store();
        try (ReadView view = store.view()) {
            KeyspaceSnapshot contents =
                    new KeyspaceSnapshot(
                            view,
                            keyspace,
                            MaintenanceService.STORAGE_VERSION,
                            () -> requireWanted(store));
            BoltWriter.Layout layout = BoltWriter.measure(contents);
            Pieces pieces = new Pieces(layout.bytes(), store, claim);
            BoltWriter.write(contents, layout, pieces);
            pieces.end();
        }
    }

    /// Waits until something holds, as long as the snapshot is wanted.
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

    /// @throws StatusRuntimeException if nobody wants the snapshot any more
    /// @throws StoreUnavailableException if the store is to be replaced
    private void requireWanted(StateStore store) {
        Status reason = cutOff;
        if (reason != null) {
            throw reason.asRuntimeException();
        }
        if (!group.isCurrent(store)) {
            throw new StoreUnavailableException("it is being replaced");
        }
    }

    /// Cuts what is written into messages, each sent when there is room for it.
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
