package io.lattice.server.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.Revocations;
import io.lattice.proto.manifest.AccessDocument;
import io.lattice.proto.manifest.Identities;
import io.lattice.proto.manifest.TenantDocument;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LaterAccessTest {
    private static DocumentDraft acme(String id, String... certificates) {
        DocumentDraft draft = new DocumentDraft(Set.of("g1"));
        TenantDocument.Builder tenant = TenantDocument.newBuilder().setId(id);
        tenant.getIdentitiesBuilder()
                .addAllCertificates(List.of(certificates))
                .addServerNames("acme.test");
        draft.tenants().put("acme", tenant.build());
        return draft;
    }

    private static Identities identities(DocumentDraft draft) {
        return draft.tenants().get("acme").getIdentities();
    }

    @Test
    void aTenantGetsItsLaterCertificatesAndTheClusterStaysClosed() {
        DocumentDraft draft = acme("1", "old");
        DocumentDraft later = acme("1", "new");
        later.setAccess(AccessDocument.newBuilder().addAdministrators("operator").build());

        LaterAccess.restrict(draft, later);

        assertThat(identities(draft)).isEqualTo(identities(later));
        assertThat(draft.access().getRevokedList()).containsExactly("old");
        assertThat(draft.access().getAdministratorsList()).containsExactly("operator");
    }

    @ParameterizedTest
    @CsvSource({"1,2", "'',2", "'',''"})
    void neitherOwnerOfAReusedNameReachesTheFormerData(String formerId, String laterId) {
        DocumentDraft draft = acme(formerId, "former");

        LaterAccess.restrict(draft, acme(laterId, "later"));

        assertThat(identities(draft)).isEqualTo(Identities.getDefaultInstance());
        assertThat(draft.access().getRevokedList()).containsExactlyInAnyOrder("former", "later");
    }

    @Test
    void theOnlyAdministratorIsRevokedWithoutOpeningTheCluster() {
        DocumentDraft draft = acme("1");
        draft.setAccess(AccessDocument.newBuilder().addAdministrators("old").build());
        DocumentDraft other = acme("1");
        other.setAccess(
                AccessDocument.newBuilder().addAdministrators("new").addRevoked("old").build());

        LaterAccess.revoke(draft, other);

        assertThat(draft.access()).isEqualTo(other.access());
    }

    @Test
    void anUnrelatedCatalogOnlyRevokes() {
        DocumentDraft draft = acme("1", "stolen", "kept");
        DocumentDraft other = acme("1", "unknown");
        other.setAccess(AccessDocument.newBuilder().addRevoked("stolen").build());

        LaterAccess.revoke(draft, other);

        assertThat(identities(draft).getCertificatesList()).containsExactly("kept");
        assertThat(draft.access().getRevokedList()).containsExactly("stolen");
    }

    @Test
    void anAdministratorWhoWasReplacedBeforeAnOpeningStaysRevoked() {
        DocumentDraft draft = acme("1");
        draft.setAccess(AccessDocument.newBuilder().addAdministrators("old").build());
        DocumentDraft later = acme("1");
        later.setAccess(AccessDocument.newBuilder().addRevoked("old").build());

        LaterAccess.restrict(draft, later);

        assertThat(draft.access()).isEqualTo(later.access());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anAbsentTenantGetsItsCertificateBackUnlessThatWasRevokedMeanwhile(boolean revoked) {
        DocumentDraft early = new DocumentDraft(Set.of("g1"));
        LaterAccess.restrict(early, acme("1", "newest"));
        assertThat(early.access().getRevokedList()).containsExactly("newest");
        if (revoked) {
            Revocations.record(acme("2", "newest"), early);
        }

        DocumentDraft draft = acme("1", "old");
        LaterAccess.restrict(draft, early);

        assertThat(identities(draft).getCertificatesList())
                .isEqualTo(revoked ? List.of() : List.of("newest"));
    }

    @Test
    void aReservationRevokesNothingButKeepsItsCertificateOutOfOtherTenants() {
        DocumentDraft early = new DocumentDraft(Set.of("g1"));
        LaterAccess.restrict(early, acme("1", "listed", "unlisted"));

        DocumentDraft draft = acme("1", "listed");
        LaterAccess.revoke(draft, early);

        assertThat(identities(draft).getCertificatesList()).containsExactly("listed");
        assertThat(draft.access().getRevokedList()).containsExactly("unlisted");
    }
}
