package io.lattice.gateway.admission;

import com.google.protobuf.Any;
import com.google.rpc.ErrorInfo;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.lattice.cp.routing.RoutingEpoch;
import io.lattice.cp.routing.RoutingTable;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/// Refuses calls that were routed with a routing epoch other than their tenant's current one. The
/// routing epoch is the version of the entry that assigns a tenant to a Raft group. A mismatch
/// means that the client and this node disagree about that entry, and the call fails with
/// `FAILED_PRECONDITION`.
///
/// A client sends the epoch in the call's metadata. A call without one, such as any call from an
/// etcd client, is not checked. A stream is checked only when it starts.
///
/// Thread-safe; never blocks.
public final class EpochCheck {
    /// The metadata key for the routing epoch that the client used to route the call.
    public static final Metadata.Key<String> EPOCH =
            Metadata.Key.of("lattice-routing-epoch", Metadata.ASCII_STRING_MARSHALLER);

    private static final String DOMAIN = "lattice";
    private static final String REASON = "RoutingEpochChanged";

    /// The expected epoch of a tenant that no longer has a route.
    private static final long NOWHERE = 0;

    private final RoutingTable routes;
    private final LongAdder refused;

    /// Creates a check against a routing table.
    ///
    /// @param routes consulted for each call that carries an epoch, so a change applies from the
    ///     next call
    /// @param refused counts the calls that carried a different epoch
    public EpochCheck(RoutingTable routes, LongAdder refused) {
        this.routes = routes;
        this.refused = refused;
    }

    /// Returns the error to refuse the call with, or null if its epoch is current or absent.
    public @Nullable StatusRuntimeException refusal(String tenant, Metadata headers) {
        String named = headers.get(EPOCH);
        if (named == null) {
            return null;
        }
        RoutingEpoch observed;
        try {
            observed = new RoutingEpoch(Long.parseLong(named));
        } catch (IllegalArgumentException e) {
            return Status.INVALID_ARGUMENT
                    .withDescription(
                            "lattice: invalid value \""
                                    + named
                                    + "\" for the metadata lattice-routing-epoch: expected a number, 1 or more")
                    .withCause(e)
                    .asRuntimeException();
        }
        long expected = routes.route(tenant).map(route -> route.epoch().value()).orElse(NOWHERE);
        if (expected == observed.value()) {
            return null;
        }
        refused.increment();
        return changed(expected, observed.value());
    }

    private static StatusRuntimeException changed(long expected, long observed) {
        return StatusProto.toStatusRuntimeException(
                com.google.rpc.Status.newBuilder()
                        .setCode(Status.Code.FAILED_PRECONDITION.value())
                        .setMessage(
                                "routing epoch changed (expected: %d, observed: %d)"
                                        .formatted(expected, observed))
                        .addDetails(
                                Any.pack(
                                        ErrorInfo.newBuilder()
                                                .setReason(REASON)
                                                .setDomain(DOMAIN)
                                                .putMetadata("expected", Long.toString(expected))
                                                .putMetadata("observed", Long.toString(observed))
                                                .build()))
                        .build());
    }
}
