package io.lattice.cp.document;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.proto.manifest.AccessDocument;
import io.lattice.proto.manifest.TenantDocument;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RevocationsTest {
    private static final String GROUPS =
            """
            "groups": {"g1": {"replicas": [{"nodeId": "n1", "raftAddress": "h1:2380"}]}}\
            """;

    /// Returns documents in which each tenant lists one identity.
    private static DocumentDraft draft(Map<String, String> identities) {
        DocumentDraft draft = new DocumentDraft(Set.of("g1"));
        identities.forEach((name, identity) -> {
            TenantDocument.Builder tenant =
                    TenantDocument.newBuilder().setGroup("g1").setRoutingEpoch(1);
            tenant.getIdentitiesBuilder().addCertificates(identity);
            draft.tenants().put(name, tenant.build());
        });
        return draft;
    }

    private static DocumentDraft edit(DocumentDraft earlier, Map<String, String> identities) {
        DocumentDraft edited = draft(identities);
        edited.setAccess(earlier.access());
        Revocations.record(earlier, edited);
        return edited;
    }

    private static AccessDocument afterPruning(DocumentDraft stored) {
        Map<String, ByteString> values = new HashMap<>();
        stored.since(draft(Map.of()))
                .put()
                .forEach((key, json) -> values.put(key, ByteString.copyFromUtf8(json)));
        ManifestFiles files = new ManifestFiles();
        files.add("file", "{" + GROUPS + "}");
        return ((ManifestDocuments.Outcome.Good) files.over(values, true)).documents().access();
    }

    @Test
    void anIdentityIsRevokedUntilItIsListedAgain() {
        DocumentDraft replaced = edit(draft(Map.of("a", "old")), Map.of("a", "new"));

        assertThat(replaced.access().getRevokedList()).containsExactly("old");
        assertThat(edit(replaced, Map.of("b", "old")).access().getRevokedList())
                .containsExactly("new");
    }

    @Test
    void theFirstTenantIsKeptForAsLongAsItSharesTheIdentity() {
        DocumentDraft two = edit(draft(Map.of("b", "x")), Map.of("a", "x", "b", "x"));
        DocumentDraft three = edit(two, Map.of("a", "x", "b", "x", "c", "x"));

        assertThat(Revocations.firstTenants(three.access())).isEqualTo(Map.of("x", "b"));
        assertThat(edit(three, Map.of("a", "x")).needsIdentities()).isFalse();
    }

    @Test
    void pruningKeepsTheAccessDocumentAndRevokes() {
        DocumentDraft stored = draft(Map.of("a", "x"));
        stored.setAccess(
                AccessDocument.newBuilder()
                        .addAdministrators("operator")
                        .addRevoked("old")
                        .build());

        assertThat(afterPruning(stored))
                .isEqualTo(stored.access().toBuilder().addRevoked("x").build());
    }

    @Test
    void pruningWritesNothingThatAnOlderNodeWouldRefuse() {
        assertThat(afterPruning(draft(Map.of("a", "x"))))
                .isEqualTo(AccessDocument.getDefaultInstance());
    }

    @Test
    void onlyAClosedClusterForgetsItsOldestRevocations() {
        DocumentDraft full = draft(Map.of("a", "newest"));
        AccessDocument.Builder access = AccessDocument.newBuilder().addRevoked("oldest");
        IntStream.range(0, Revocations.BYTES_MAX / 200)
                .forEach(i -> access.addRevoked("%0200d".formatted(i)));
        full.setAccess(access.build());
        assertThat(edit(full, Map.of()).check())
                .isInstanceOf(ManifestDocuments.Outcome.Refused.class);

        full.setAccess(access.addAdministrators("operator").build());
        DocumentDraft closed = edit(full, Map.of());

        assertThat(closed.check()).isInstanceOf(ManifestDocuments.Outcome.Good.class);
        assertThat(closed.access().getRevokedList()).contains("newest").doesNotContain("oldest");
    }
}
