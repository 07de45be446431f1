package io.lattice.gateway.watch;

import io.grpc.StatusRuntimeException;
import io.lattice.gateway.admission.Share;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.watch.WatchHub;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/// The dependencies and limits that a watch stream needs from its node.
///
/// @param hub the source of applied changes
/// @param keyspace identifies the tenant's data that the stream watches
/// @param views opens the latest view (a consistent snapshot) of the store, which the caller must
///     close; throws if the store is currently unavailable
/// @param header builds the response header for a revision
/// @param fence waits until this node has applied all writes acknowledged so far
/// @param history runs the tasks that read past events from disk
/// @param memory the tenant's budget for responses that clients have not read
/// @param watchers the tenant's allowance of watchers on this node
/// @param limits the limits and timeouts of streams
public record WatchContext(
        WatchHub hub,
        int keyspace,
        Supplier<ReadView> views,
        LongFunction<ResponseHeader> header,
        Fence fence,
        Executor history,
        ResponseMemory.Account memory,
        Share watchers,
        Limits limits) {
    /// A read barrier that waits until this node has applied all writes acknowledged before the
    /// call. It then runs one of two callbacks, for success or failure, on any thread.
    @FunctionalInterface
    public interface Fence {
        /// Starts waiting.
        ///
        /// @param now whether the watch starts at the time of this call rather than at a given
        ///     revision
        /// @param ready called on success, with the revision that this node had at the time of this call
        void await(boolean now, LongConsumer ready, Consumer<StatusRuntimeException> failed);
    }

    /// The limits and timeouts of watch streams.
    ///
    /// @param responseBytes the size at which a response is split for a watcher that set `fragment`
    /// @param watchersPerStream the maximum number of watchers on a stream; further ones are
    ///     refused
    /// @param progressInterval the time without events after which a watcher that set
    ///     `progress_notify` gets a notification; up to 10% of jitter is added, so that streams
    ///     opened together do not send together
    /// @param idleTimeout supplies the time after which a stream without watchers is ended; called
    ///     at each idle check
    public record Limits(
            int responseBytes,
            int watchersPerStream,
            Duration progressInterval,
            Supplier<Duration> idleTimeout) {}
}
