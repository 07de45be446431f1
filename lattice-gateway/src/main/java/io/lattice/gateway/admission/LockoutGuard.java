package io.lattice.gateway.admission;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.lattice.proto.admin.CreateTenantRequest;
import io.lattice.proto.admin.UpdateTenantRequest;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Keeps administrators from giving their own certificate to another tenant. Without
/// `admin.identities`, they are administrators only as clients of the default tenant, and could not
/// take that change back. It stands before the router, because only the first node sees the certificate.
public final class LockoutGuard implements ServerInterceptor {
    private final TenantAdmission admission;

    public LockoutGuard(TenantAdmission admission) {
        this.admission = admission;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        Set<String> own = admission.unlistedAdministrator(call);
        String ownTenant = Tenant.current().name();
        return new RefusableListener<>(next.startCall(call, headers), Context.current()) {
            @Override
            public void onMessage(Q request) {
                Optional<String> lost =
                        givenAway(request, ownTenant).stream().filter(own::contains).findFirst();
                if (lost.isPresent()) {
                    refuse();
                    call.close(refusal(lost.get()), new Metadata());
                }
                super.onMessage(request);
            }
        };
    }

    /// Returns the identities that a request gives to another tenant than the caller's.
    private static List<String> givenAway(Object request, String ownTenant) {
        return switch (request) {
            case CreateTenantRequest create when !create.getName().equals(ownTenant) ->
                    create.getSettings().getIdentities().getCertificatesList();
            case UpdateTenantRequest update when !update.getName().equals(ownTenant) ->
                    update.getSettings().getIdentities().getCertificatesList();
            default -> List.of();
        };
    }

    private static Status refusal(String identity) {
        return Status.FAILED_PRECONDITION.withDescription(
                "lattice: found the identity \"%s\" of the caller's own certificate, which would no longer be an administrator's; allowed another identity, or one in admin.identities"
                        .formatted(identity));
    }
}
