package io.lattice.server.node;

import io.lattice.gateway.admission.Administration;
import io.lattice.gateway.admission.Tenants;
import io.lattice.gateway.inspect.Viewer;
import io.lattice.proto.admin.TenantProblem;
import io.lattice.server.catalog.ExposedControlPlane;
import io.lattice.server.catalog.Manifests;
import io.lattice.server.config.LatticeConfig;
import java.util.List;

/// Tells `lattice status` why the tenants' identities and server names do not keep other clients out of this node.
final class AccessProblems {
    private AccessProblems() {}

    /// Returns the problems that a viewer may know of. The default tenant's clients may, because an
    /// operator whose certificate is not listed is no more than that.
    static List<TenantProblem> of(
            LatticeConfig config, Manifests manifests, Tenants tenants, Viewer viewer) {
        boolean concerned =
                viewer.isAdministrator()
                        || viewer.tenant().name().equals(config.tenants().defaultTenant());
        if (!concerned || !tenants.hasRestrictions()) {
            return List.of();
        }
        if (config.grpc().insecure()) {
            return problem(
                    "Tenants have identities or server names, but the client port has no TLS, so any client may use any tenant.",
                    "Turn on TLS with client certificates, and run `lattice cluster close --admin IDENTITY`. If all clients may use all tenants, run `lattice tenant set NAME --reset identity,server-name` for each tenant instead.");
        }
        if (!ClientPortMapping.administration(config).isOpen(tenants.access())) {
            return viewer.isAdministrator() && manifests.isExposed()
                    ? problem(
                            "Tenants have identities or server names, but %s."
                                    .formatted(ExposedControlPlane.CAUSE),
                            ExposedControlPlane.ADVICE)
                    : List.of();
        }
        return problem(
                "The cluster is open, although tenants have identities or server names. A certificate that was never listed may use the default tenant, and any tenant whose server name it sends.",
                viewer.isAdministrator()
                        ? "List the default tenant's clients with `lattice tenant set default --identity`, and then run `lattice cluster close --admin IDENTITY`. See docs/security.md."
                        : Administration.HOW_TO_CLOSE + " See docs/security.md.");
    }

    private static List<TenantProblem> problem(String text, String advice) {
        return List.of(TenantProblem.newBuilder().setText(text).setAdvice(advice).build());
    }
}
