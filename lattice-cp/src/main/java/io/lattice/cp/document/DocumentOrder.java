package io.lattice.cp.document;

import io.lattice.proto.manifest.AccessDocument;
import io.lattice.proto.manifest.FirstListing;
import io.lattice.proto.manifest.GroupDocument;
import io.lattice.proto.manifest.Identities;
import io.lattice.proto.manifest.LeaseTtl;
import io.lattice.proto.manifest.Quotas;
import io.lattice.proto.manifest.Replica;
import io.lattice.proto.manifest.RestrictedClient;
import io.lattice.proto.manifest.TenantDocument;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.TreeSet;

/// Normalizes manifest documents (the descriptions of tenants and Raft groups) so that equivalent
/// documents are equal. It sorts the lists whose order has no meaning and drops empty sections.
final class DocumentOrder {
    private DocumentOrder() {}

    static TenantDocument of(TenantDocument document) {
        TenantDocument.Builder ordered = document.toBuilder();
        Identities.Builder identities = ordered.getIdentitiesBuilder();
        identities
                .clearCertificates()
                .addAllCertificates(
                        document.getIdentities().getCertificatesList().stream().sorted().toList());
        identities
                .clearServerNames()
                .addAllServerNames(
                        document.getIdentities().getServerNamesList().stream().sorted().toList());
        if (identities.build().equals(Identities.getDefaultInstance())) {
            ordered.clearIdentities();
        }
        if (document.getQuotas().equals(Quotas.getDefaultInstance())) {
            ordered.clearQuotas();
        }
        if (document.getLeaseTtl().equals(LeaseTtl.getDefaultInstance())) {
            ordered.clearLeaseTtl();
        }
        return ordered.build();
    }

    static AccessDocument of(AccessDocument document) {
        AccessDocument.Builder ordered = AccessDocument.newBuilder();
        if (document.hasRestrictions()) {
            ordered.getRestrictionsBuilder()
                    .addAllClients(
                            document.getRestrictions().getClientsList().stream()
                                    .sorted(Comparator.comparing(RestrictedClient::getClient))
                                    .toList());
        }
        return ordered.addAllAdministrators(new TreeSet<>(document.getAdministratorsList()))
                .addAllRevoked(new LinkedHashSet<>(document.getRevokedList()))
                .addAllShared(
                        document.getSharedList().stream()
                                .sorted(Comparator.comparing(FirstListing::getIdentity))
                                .toList())
                .build();
    }

    static GroupDocument of(GroupDocument document) {
        return document.toBuilder()
                .clearReplicas()
                .addAllReplicas(
                        document.getReplicasList().stream()
                                .sorted(Comparator.comparing(Replica::getNodeId))
                                .toList())
                .build();
    }
}
