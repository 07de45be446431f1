package io.lattice.gateway.lock;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.auth.Credentials;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The key that a Lock or Campaign call has in its queue. It must not outlast a call that fails, or
/// it would become the holder without anybody knowing. Used only by the call's thread.
///
/// @param removal deletes the key
record QueuedKey(ByteString key, QueueTicket.Entry entry, Step<?> removal) {
    private static final Logger LOG = LoggerFactory.getLogger(QueuedKey.class);

    /// A blocking part of a call.
    interface Step<T> {
        T run() throws InterruptedException;
    }

    /// Continues an earlier attempt of the call in the name of its user, provided that its key is
    /// still there. Otherwise the call has to join again, and needs valid credentials for that.
    ///
    /// @return whether the key is still there
    boolean resume(BlockingTenantClient calls) throws InterruptedException {
        RangeRequest read = RangeRequest.newBuilder().setKey(key).setKeysOnly(true).build();
        RangeResponse found = removedOnFailure(() -> asRoot(() -> calls.range(read)));
        if (found.getKvsCount() == 0 || found.getKvs(0).getCreateRevision() != entry.revision()) {
            return false;
        }
        if (!entry.user().isEmpty()) {
            Credentials.keepUser(entry.user());
        }
        return true;
    }

    /// Runs a step, and removes the key if the step fails. A call that the fence has refused keeps
    /// its key, because it goes on elsewhere.
    <T> T removedOnFailure(Step<T> step) throws InterruptedException {
        try {
            return step.run();
        } catch (InterruptedException e) {
            remove();
            throw e;
        } catch (RuntimeException e) {
            if (!isFence(e)) {
                remove();
            }
            throw e;
        }
    }

    private static boolean isFence(RuntimeException failure) {
        return switch (failure) {
            case RefusalException e -> e.refusal() == Refusal.FENCED;
            case StatusRuntimeException e ->
                    Refusal.FENCED.text().equals(e.getStatus().getDescription());
            default -> false;
        };
    }

    /// Removes the key as root, because the call may have failed for want of a permission. A pending
    /// interrupt does not abort that. As in etcd, a failure is not reported to the client, because
    /// the lease's expiry removes what is left.
    private void remove() {
        boolean interrupted = Thread.interrupted();
        try {
            var _ = asRoot(removal);
        } catch (InterruptedException e) {
            interrupted = true;
            LOG.debug("cleaning up after a call was cut short", e);
        } catch (StatusRuntimeException e) {
            LOG.debug("cleaning up after a call failed", e);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static <T> T asRoot(Step<T> step) throws InterruptedException {
        Context root = Credentials.asRoot(Context.current());
        Context outer = root.attach();
        try {
            return step.run();
        } finally {
            root.detach(outer);
        }
    }
}
