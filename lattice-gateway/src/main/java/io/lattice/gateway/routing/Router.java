package io.lattice.gateway.routing;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.lattice.gateway.admission.Tenant;
import java.util.concurrent.Executor;

/// What a [RoutedCall] needs to make its attempts. Thread-safe.
interface Router {
    /// Starts one attempt of a call, in the context of its tenant.
    <Q, A> ServerCall.Listener<Q> start(
            Tenant tenant, ServerCall<Q, A> call, Metadata headers, Executor loop);

    /// Learns from the fence's refusal where the tenant has gone. Returns whether that is news to the
    /// call.
    boolean follow(Tenant refused, Metadata trailers);

    /// Returns the tenant by which the call on this thread is to be routed again.
    ///
    /// @throws io.grpc.StatusRuntimeException if the client may no longer use the tenant, or has named a
    ///     routing epoch that is over
    Tenant readmit(Metadata headers);

    /// Counts a call that is refused for the first time.
    void countDelayed();

    /// Returns how long a call is routed again.
    long timeoutNanos();
}
