package io.lattice.gateway.admission;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.lattice.cp.policy.QuotaPolicy;
import io.lattice.gateway.methods.MethodTrait;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.manifest.RestrictedClient;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// Enforces one client's limit or block on this node. The refusals are prepared once, because a
/// client in a loop retries at once.
///
/// A limit must not cost the client its leases. So it does not count keepalives, and the logins
/// that a keepalive stream may need have an allowance of their own. Thread-safe.
final class ClientRestriction {
    private static final String LOGIN = AuthGrpc.getAuthenticateMethod().getFullMethodName();

    private final RestrictedClient rule;
    private final TenantMeter meter;
    private final RateRefusal overLimit;
    private final @Nullable Status block;

    ClientRestriction(RestrictedClient rule) {
        Instant end = Instant.ofEpochSecond(rule.getUntilSecond());
        this.rule = rule;
        this.meter =
                new TenantMeter(
                        new QuotaPolicy(
                                rule.getRequestsPerSecond(),
                                rule.getBytesPerSecond(),
                                0,
                                QuotaPolicy.SpaceRecovery.MANUAL));
        this.overLimit =
                new RateRefusal(
                        "client:" + rule.getClient(),
                        "an administrator has limited the client to %d requests and %d bytes per second until %s, where 0 means unlimited"
                                .formatted(
                                        rule.getRequestsPerSecond(),
                                        rule.getBytesPerSecond(),
                                        end));
        this.block =
                rule.getBlocked()
                        ? Status.PERMISSION_DENIED.withDescription(
                                "lattice: the client \"%s\" is blocked until %s. An administrator can end that with `lattice client lift`."
                                        .formatted(rule.getClient(), end))
                        : null;
    }

    RestrictedClient rule() {
        return rule;
    }

    TenantMeter meter() {
        return meter;
    }

    /// Returns the status that ends the client's calls, or null if it is only limited.
    @Nullable Status block() {
        return block;
    }

    /// Counts a call that is starting. Closes it and returns true if it is refused.
    boolean refuse(ServerCall<?, ?> call) {
        if (block != null) {
            call.close(block, new Metadata());
            return true;
        }
        long waitNanos = isFree(call.getMethodDescriptor()) ? 0 : meter.admit(0);
        if (waitNanos > 0) {
            overLimit.close(call, waitNanos);
        }
        return waitNanos > 0;
    }

    private boolean isFree(MethodDescriptor<?, ?> method) {
        return MethodTrait.FREE_CALL.appliesTo(method)
                || ((MethodTrait.DIAGNOSIS.appliesTo(method)
                                || LOGIN.equals(method.getFullMethodName()))
                        && meter.admitDiagnosis());
    }
}
