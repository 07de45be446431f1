package io.lattice.gateway.rpc;

import io.grpc.StatusRuntimeException;
import io.lattice.cp.cache.CacheState;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.gateway.admission.CallTrace;
import io.lattice.proto.inspect.StageTime.Stage;
import io.lattice.raft.RaftMetrics;
import io.lattice.raft.read.ReadIndex;
import io.lattice.raft.write.ProposalFailure;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;

/// Decides when a linearizable request may be served. Three conditions must hold: this node's
/// manifest is fresh enough, the Raft group has a leader, and a read index has confirmed that
/// leader. The manifest is the cluster configuration that the node caches from the control plane.
/// A request is refused at once if the manifest is too old, and otherwise waits for the read index
/// until its timeout. Serializable reads wait only if the [ReadOrder] requires it.
///
/// The gate also offers weaker checks. [#awaitApplied] ignores the manifest and only waits for a
/// read index, and [#administration] applies a separate freshness rule for administrative calls.
///
/// Thread-safe. Without a control plane the manifest is always fresh, and checking it costs
/// nothing.
public final class LinearizableGate {
    private final ManifestSource manifests;
    private final ReadIndex readIndex;
    private final RaftMetrics metrics;
    private final Duration timeout;
    private final ReadOrder order;

    /// Creates the gate for one Raft group.
    ///
    /// @param timeout how long a read may wait for consensus
    /// @param revisions returns the revision of a keyspace that a read on this node would see
    public LinearizableGate(
            ManifestSource manifests,
            ReadIndex readIndex,
            RaftMetrics metrics,
            Duration timeout,
            IntToLongFunction revisions) {
        this.manifests = manifests;
        this.readIndex = readIndex;
        this.metrics = metrics;
        this.timeout = timeout;
        this.order = new ReadOrder(readIndex, timeout, revisions);
    }

    public ReadOrder order() {
        return order;
    }

    /// Runs `ready` once this node has applied all writes acknowledged before this call, or else
    /// calls `refused`. Either callback may run on any thread. The manifest must be fresh enough
    /// both when the read arrives and when it is served.
    public void await(Runnable ready, Consumer<StatusRuntimeException> refused) {
        awaitRead(false, false, ready, refused);
    }

    /// Waits like [#await], for a read of keys.
    ///
    /// @param repeatable whether the read is all that its call does, so that a sick member may give
    ///     the call back to the router
    public void awaitRead(
            boolean serializable,
            boolean repeatable,
            Runnable ready,
            Consumer<StatusRuntimeException> refused) {
        if (serializable && !order.needsReadIndex()) {
            ready.run();
            return;
        }
        StatusRuntimeException refusal = serializable ? null : linearizable();
        if (refusal != null) {
            refused.accept(refusal);
            return;
        }
        long now = System.nanoTime();
        long deadline = now + timeout.toNanos();
        CallTrace trace = CallTrace.current();
        trace.awaitConsensus(metrics.work(), now);
        Runnable applied =
                () -> {
                    trace.enter(Stage.EXECUTING);
                    StatusRuntimeException late = serializable ? null : linearizable();
                    if (late == null) {
                        ready.run();
                    } else {
                        refused.accept(late);
                    }
                };
        Consumer<ProposalFailure> failed =
                failure -> refused.accept(ErrorMapper.status(failure).asRuntimeException());
        if (repeatable) {
            readIndex.awaitRepeatable(deadline, applied, failed);
        } else {
            readIndex.await(deadline, applied, failed);
        }
    }

    /// Waits like [#await], but ignores the age of the manifest.
    public void awaitApplied(Runnable ready, Consumer<StatusRuntimeException> refused) {
        long now = System.nanoTime();
        CallTrace trace = CallTrace.current();
        trace.awaitConsensus(metrics.work(), now);
        readIndex.await(
                now + timeout.toNanos(),
                () -> {
                    trace.enter(Stage.EXECUTING);
                    ready.run();
                },
                failure -> refused.accept(ErrorMapper.status(failure).asRuntimeException()));
    }

    /// Waits like [#await], for membership requests. They tolerate an older manifest than reads do.
    public void awaitMembership(Runnable ready, Consumer<StatusRuntimeException> refused) {
        StatusRuntimeException refusal = administration();
        if (refusal != null) {
            refused.accept(refusal);
            return;
        }
        awaitApplied(ready, refused);
    }

    /// Returns the error for a linearizable read, a compare, or a watch without a start revision if
    /// the manifest is too old for them. Returns null if they are allowed.
    public @Nullable StatusRuntimeException linearizable() {
        CacheState state = manifests.state();
        return state.allowsLinearizable() ? null : ErrorMapper.outdated(state, manifests.age());
    }

    /// Returns the error for a lease grant or an administrative request if the manifest is too old
    /// for them. Returns null if they are allowed.
    public @Nullable StatusRuntimeException administration() {
        CacheState state = manifests.state();
        return state.allowsAdministration() ? null : ErrorMapper.outdated(state, manifests.age());
    }
}
