package io.lattice.cp.document;

import static io.lattice.cp.document.Documents.ACME;
import static io.lattice.cp.document.Documents.G1;
import static io.lattice.cp.document.Documents.good;
import static io.lattice.cp.document.Documents.problems;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.cp.policy.CompactionPolicy;
import io.lattice.cp.policy.LeaseTtlPolicy;
import io.lattice.cp.policy.QuotaPolicy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Documents that are read, and ones that are refused, garbage included: every problem is named at once.
class ManifestDocumentsTest {
    private static final String TENANT = "{\"routingEpoch\": 1, \"group\": \"g1\"}";
    private static final TenantDefaults DEFAULTS =
            new TenantDefaults(
                    new LeaseTtlPolicy(
                            Duration.ofSeconds(2), Duration.ofMinutes(1), Duration.ofDays(1)),
                    new QuotaPolicy(7, 8, 9, QuotaPolicy.SpaceRecovery.MANUAL),
                    Duration.ofMinutes(5),
                    new CompactionPolicy.Revisions(1_000));

    @Test
    void tenantsNeedTheirGroupsAndAllNeedOne() {
        String other = TENANT.replace("g1", "g2");
        var documents = good("groups/g1", G1, "groups/g2", G1, "tenants/acme", other);

        assertThat(documents.neededBy(List.of("/clustor/v1/groups/g2")))
                .containsExactly("/clustor/v1/groups/g1");
        assertThat(documents.neededBy(List.of("/clustor/v1/tenants/acme")))
                .containsExactly("/clustor/v1/groups/g1", "/clustor/v1/groups/g2");
        assertThat(documents.neededBy(List.of("/clustor/v1/tenants/gone")))
                .containsExactly("/clustor/v1/groups/g1");
    }

    @Test
    void readsWhatDocumentsSay() {
        Manifest manifest = good("groups/g1", G1, "tenants/acme", ACME).manifest(DEFAULTS);

        assertThat(manifest.tenants())
                .containsExactly(
                        Map.entry(
                                "acme",
                                new Manifest.Tenant(
                                        StandaloneManifest.keyspace("acme"),
                                        "g1",
                                        3,
                                        new Manifest.Access(
                                                Set.of("acme-client"), Set.of("acme.test")),
                                        new LeaseTtlPolicy(
                                                Duration.ofSeconds(5),
                                                Duration.ofSeconds(30),
                                                Duration.ofHours(1)),
                                        new QuotaPolicy(
                                                100,
                                                1 << 20,
                                                0,
                                                QuotaPolicy.SpaceRecovery.AUTOMATIC),
                                        new Manifest.Service(
                                                true,
                                                Duration.ofMinutes(1),
                                                DEFAULTS.compaction()))));
        assertThat(manifest.groups())
                .containsExactly(
                        Map.entry(
                                "g1",
                                new Manifest.Group(
                                        List.of(
                                                new Manifest.Replica(
                                                        "n1",
                                                        "h1:2380",
                                                        List.of("https://h1:2379")),
                                                new Manifest.Replica("n2", "h2:2380")),
                                        List.of(new Manifest.Replica("n3", "h3:2380")))));
    }

    @Test
    void whatADocumentDoesNotSayIsTheConfigurations() {
        Manifest.Tenant tenant =
                good("groups/g1", G1, "tenants/a", TENANT).manifest(DEFAULTS).tenants().get("a");

        assertThat(tenant)
                .isEqualTo(
                        new Manifest.Tenant(
                                StandaloneManifest.keyspace("a"),
                                "g1",
                                1,
                                Manifest.Access.NONE,
                                DEFAULTS.leaseTtl(),
                                DEFAULTS.quota(),
                                new Manifest.Service(
                                        true, DEFAULTS.watchIdleTimeout(), DEFAULTS.compaction())));
    }

    @Test
    void aGroupSaysWhenItsWritesAreAcknowledgedOrLeavesItOpen() {
        ManifestDocuments open = good("groups/g1", G1);
        ManifestDocuments sync =
                good("groups/g1", G1.replaceFirst("\\{", "{\"durability\": \"SYNC\", "));

        assertThat(open.manifest(DEFAULTS).groups().get("g1").durability()).isNull();
        assertThat(sync.manifest(DEFAULTS).groups().get("g1").durability())
                .isEqualTo(Manifest.Durability.SYNC);
        assertThat(
                        good("groups/g1", G1.replaceFirst("\\{", "{\"durability\": \"ASYNC\", "))
                                .manifest(DEFAULTS)
                                .groups()
                                .get("g1")
                                .durability())
                .isEqualTo(Manifest.Durability.ASYNC);
        assertThat(sync.digest()).isNotEqualTo(open.digest());
    }

    @Test
    void inactiveIsSaidInTheDocument() {
        Manifest manifest =
                good(
                                "groups/g1",
                                G1,
                                "tenants/a",
                                "{\"routingEpoch\": 1, \"group\": \"g1\", \"active\": false}")
                        .manifest(DEFAULTS);

        assertThat(manifest.tenants().get("a").service().active()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "retentionSeconds, 0, Off[]",
        "retentionSeconds, 90, Periodic[retention=PT1M30S]",
        "retentionRevisions, 0, Off[]",
        "retentionRevisions, 90, Revisions[retention=90]",
    })
    void aDocumentSaysHowMuchHistoryIsKept(String field, long value, String policy) {
        String tenant =
                "{\"routingEpoch\": 1, \"group\": \"g1\", \"autoCompaction\": {\"%s\": %d}}"
                        .formatted(field, value);

        Manifest manifest = good("groups/g1", G1, "tenants/a", tenant).manifest(DEFAULTS);

        assertThat(manifest.tenants().get("a").service().compaction()).hasToString(policy);
    }

    @ParameterizedTest
    @CsvSource({
        // Given bounds beyond the configuration's: those give way.
        "'\"minSeconds\": 100', 100, 100, 86400",
        "'\"minSeconds\": 100000', 100000, 100000, 100000",
        "'\"defaultSeconds\": 1', 1, 1, 86400",
        "'\"defaultSeconds\": 100000', 2, 100000, 100000",
        "'\"maxSeconds\": 1', 1, 1, 1",
        "'\"maxSeconds\": 10', 2, 10, 10",
        "'\"minSeconds\": 5, \"maxSeconds\": 7', 5, 7, 7",
    })
    void boundsThatAreGivenWinOverTheConfigurations(
            String bounds, long least, long usual, long most) {
        String tenant = "{\"routingEpoch\": 1, \"group\": \"g1\", \"leaseTtl\": {" + bounds + "}}";

        LeaseTtlPolicy ttl =
                good("groups/g1", G1, "tenants/a", tenant)
                        .manifest(DEFAULTS)
                        .tenants()
                        .get("a")
                        .leaseTtl();

        assertThat(ttl)
                .isEqualTo(
                        new LeaseTtlPolicy(
                                Duration.ofSeconds(least),
                                Duration.ofSeconds(usual),
                                Duration.ofSeconds(most)));
    }

    @Test
    void namesEveryProblemAtOnce() {
        List<String> problems =
                problems(
                        "groups/g1",
                        """
                        {"replicas": [
                          {"nodeId": "n 1", "raftAddress": "h1", "clientUrls": ["h1:2379"]},
                          {"nodeId": "n2", "raftAddress": "0.0.0.0:2380", "role": "LEADER"}]}
                        """,
                        "groups/g2",
                        "{\"replicas\": [{\"nodeId\": \"n3\", \"raftAddress\": \"h3:1\", \"role\":"
                                + " 1}]}",
                        "tenants/acme",
                        """
                        {"routingEpoch": 0, "group": "g9", "qps": 1, "active": "yes",
                         "quotas": {"requestsPerSecond": -1, "storedBytes": 1.5},
                         "leaseTtl": {"minSeconds": 60, "defaultSeconds": 30, "maxSeconds": 10},
                         "identities": {"serverNames": ["Acme.Test"], "certificates": [null]},
                         "autoCompaction": {"retentionSeconds": -1, "retentionRevisions": 5},
                         "watchIdleTimeoutMs": 1}
                        """,
                        "tenants/a b",
                        TENANT,
                        "tenant/acme",
                        TENANT);

        String groups = "/clustor/v1/groups/";
        String acme = "/clustor/v1/tenants/acme: ";
        String name = "1 to 63 letters, digits, '.', '_' or '-', starting with a letter or digit";
        assertThat(problems)
                .containsExactlyInAnyOrder(
                        groups
                                + "g1: replicas[1].role: invalid value \"LEADER\": expected VOTER or"
                                + " LISTENER",
                        groups
                                + "g1: replicas[n 1].nodeId: invalid value \"n 1\": expected "
                                + name,
                        groups
                                + "g1: replicas[n 1].raftAddress: invalid value \"h1\": expected a host:port that the other nodes can connect to, with a port from 1 to 65535",
                        groups
                                + "g1: replicas[n 1].clientUrls: invalid value \"h1:2379\": expected"
                                + " http://host:port or https://host:port",
                        groups
                                + "g1: replicas[n2].raftAddress: invalid value \"0.0.0.0:2380\": expected"
                                + " a host:port that the other nodes can connect to, with a port from 1 to 65535",
                        groups
                                + "g2: replicas: the group has only learners (role LISTENER), but needs at least one voter",
                        acme
                                + "qps: unknown field: expected one of routingEpoch,"
                                + " group, active, identities, quotas, leaseTtl,"
                                + " watchIdleTimeoutMs, autoCompaction, since, moveTo, moveEpoch, moveFailure, movedSecond, erasing, id",
                        acme + "active: invalid value \"yes\": expected true or false",
                        acme
                                + "quotas.storedBytes: invalid value 1.5: expected a whole number of at most"
                                + " 63 bits",
                        acme
                                + "autoCompaction.retentionSeconds: invalid value -1: expected 0 to"
                                + " 31536000",
                        acme
                                + "autoCompaction: retentionSeconds and retentionRevisions cannot be used together",
                        acme + "identities.certificates[0]: invalid value null: expected a string",
                        acme + "routingEpoch: invalid value 0: expected 1 or more",
                        acme + "group: unknown group \"g9\": expected one of g1, g2",
                        acme + "watchIdleTimeoutMs: invalid value 1: expected 1000 to 86400000",
                        acme
                                + "identities.serverNames: invalid value \"Acme.Test\": expected a host name"
                                + " in lower case",
                        acme
                                + "quotas.requestsPerSecond: invalid value -1: expected 0 to 1099511627776",
                        acme
                                + "leaseTtl.defaultSeconds: invalid value 30: expected at least leaseTtl.minSeconds, which is 60",
                        acme
                                + "leaseTtl.maxSeconds: invalid value 10: expected at least leaseTtl.minSeconds, which is 60",
                        "/clustor/v1/tenants/a b: invalid name \"a b\": expected " + name,
                        "/clustor/v1/tenant/acme: unknown kind of key: expected"
                                + " /clustor/v1/tenants/<tenant>, /clustor/v1/groups/<group>, /clustor/v1/nodes/<node> or /clustor/v1/access");
    }

    @Test
    void twoTenantsMayShareACertificateButNotAServerName() {
        String tenant =
                """
                {"routingEpoch": 1, "group": "g1",
                 "identities": {"certificates": ["shared", "%s"], "serverNames": ["shared.test"]}}
                """;

        List<String> problems =
                problems(
                        "groups/g1",
                        G1,
                        "tenants/a",
                        tenant.formatted("own-a"),
                        "tenants/b",
                        tenant.formatted("own-b"));

        assertThat(problems)
                .containsExactly(
                        "/clustor/v1/tenants/b: identities.serverNames: \"shared.test\" already belongs to tenant a, and cannot be shared");
    }

    @Test
    void refusesAMoveThatCannotHappen() {
        String tenant =
                """
                {"routingEpoch": 3, "group": "g1", "since": %d, "moveTo": "%s", "moveEpoch": %d}
                """;
        List<String> problems =
                problems(
                        "groups/g1",
                        G1,
                        "tenants/a",
                        tenant.formatted(2, "g1", 4),
                        "tenants/b",
                        tenant.formatted(4, "g9", 5));

        assertThat(problems)
                .containsExactly(
                        "/clustor/v1/tenants/a: moveTo: the tenant cannot move to the group that it is already in. Remove moveTo and moveEpoch, and move tenants with `lattice tenant move`",
                        "/clustor/v1/tenants/b: since: invalid value 4: expected 0 to 3",
                        "/clustor/v1/tenants/b: moveTo: unknown group \"g9\": expected one of g1");
    }

    @Test
    void refusesANodeAtTheAddressOfAnother() {
        assertThat(problems("groups/g1", G1, "nodes/n4", "{\"raftAddress\": \"h1:2380\"}"))
                .singleElement()
                .asString()
                .contains("\"h1:2380\" is already the address of node n4");
    }

    @Test
    void refusesNodesThatContradictThemselves() {
        List<String> problems =
                problems(
                        "groups/g1",
                        """
                        {"replicas": [
                          {"nodeId": "n1", "raftAddress": "h1:2380"},
                          {"nodeId": "n1", "raftAddress": "h1:2380"},
                          {"nodeId": "n2", "raftAddress": "h1:2380"}]}
                        """,
                        "groups/g2",
                        """
                        {"replicas": [
                          {"nodeId": "n1", "raftAddress": "h9:2380", "clientUrls": ["http://h9:1"]}]}
                        """);

        assertThat(problems)
                .containsExactly(
                        "/clustor/v1/groups/g1: replicas[n1]: this node is listed twice in the group",
                        "/clustor/v1/groups/g1: replicas[n2].raftAddress: \"h1:2380\" is already the address of node n1. Give each node its own address.",
                        "/clustor/v1/groups/g2: replicas[n1].raftAddress: this node has the address \"h9:2380\" here, but \"h1:2380\" elsewhere in the manifest. Use the same address everywhere.",
                        "/clustor/v1/groups/g2: replicas[n1].clientUrls: this node has the client URLs [http://h9:1] here, but [] elsewhere in the manifest. Use the same URLs everywhere.");
    }

    @Test
    void comparesAddressesAndNotTheirTexts() {
        List<String> problems =
                problems(
                        "groups/g1",
                        """
                        {"replicas": [
                          {"nodeId": "n1", "raftAddress": "[::1]:2380"},
                          {"nodeId": "n2", "raftAddress": "[0:0:0:0:0:0:0:1]:2380"},
                          {"nodeId": "n3", "raftAddress": "[0::0]:2380"}]}
                        """,
                        "groups/g2",
                        """
                        {"replicas": [{"nodeId": "n1", "raftAddress": "[0::1]:2380"}]}
                        """);

        assertThat(problems)
                .containsExactly(
                        "/clustor/v1/groups/g1: replicas[n3].raftAddress: invalid value \"[0::0]:2380\": expected a host:port that the other nodes can connect to, with a port from 1 to 65535",
                        "/clustor/v1/groups/g1: replicas[n2].raftAddress: \"[0:0:0:0:0:0:0:1]:2380\" is already the address of node n1. Give each node its own address.");
    }

    @Test
    void takesNamesOfContainersAndNoHalfAddresses() {
        List<String> problems =
                problems(
                        "groups/g1",
                        """
                        {"replicas": [
                          {"nodeId": "n1", "raftAddress": "app_1:2380", "clientUrls": ["http://app_1:1"]},
                          {"nodeId": "n2", "raftAddress": "[fe80:1]:2380"}]}
                        """);

        assertThat(problems)
                .containsExactly(
                        "/clustor/v1/groups/g1: replicas[n2].raftAddress: invalid value \"[fe80:1]:2380\": expected a host:port that the other nodes can connect to, with a port from 1 to 65535");
    }

    @Test
    void refusesAGroupWithoutReplicasAndNoGroupAtAll() {
        assertThat(problems("groups/g1", "{}"))
                .containsExactly(
                        "/clustor/v1/groups/g1: replicas: the group has no replicas, but needs at least one voter");
        assertThat(problems())
                .containsExactly(
                        "/clustor/v1/groups/: the manifest has no group, but needs at least one");
    }

    @Test
    void refusesNamesThatMakeOneKeyspace() {
        // Found by search: both names hash to the same 31 bits.
        String[] twins = twins();

        assertThat(
                        problems(
                                "groups/g1",
                                G1,
                                "tenants/" + twins[0],
                                TENANT,
                                "tenants/" + twins[1],
                                TENANT))
                .hasSize(1)
                .first()
                .asString()
                .contains("happens to hash to the same internal ID as tenant");
    }

    private static String[] twins() {
        Map<Integer, String> seen = new TreeMap<>();
        for (int i = 0; ; i++) {
            String name = "t" + i;
            String other = seen.put(StandaloneManifest.keyspace(name), name);
            if (other != null) {
                return new String[] {other, name};
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "{",
                "[]",
                "null",
                "{'routingEpoch': 1}",
                "{\"routingEpoch\": 1} x",
                "{\"routingEpoch\": 1}{}",
                "{\"routingEpoch\": 1, \"routingEpoch\": 2, \"group\": \"g1\"}",
                "{\"routingEpoch\": 1, \"routing_epoch\": 2, \"group\": \"g1\"}",
                "{\"routingEpoch\": 1e999999999, \"group\": \"g1\"}",
                "{\"routingEpoch\": 9223372036854775808, \"group\": \"g1\"}",
                "{\"group\": [], \"routingEpoch\": {}}",
                "\u0000",
            })
    void refusesWhatIsNotADocument(String json) {
        assertThat(problems("groups/g1", G1, "tenants/a", json))
                .isNotEmpty()
                .allMatch(problem -> problem.startsWith("/clustor/v1/tenants/a"));
    }

    @Test
    void refusesDeeplyNestedTextWithoutFallingOver() {
        String deep = "{\"x\": " + "[".repeat(100_000) + "]".repeat(100_000) + "}";

        assertThat(problems("groups/g1", G1, "tenants/a", deep)).isNotEmpty();
    }

    @Test
    void refusesTextThatIsNotUtf8() {
        Map<String, ByteString> values = Documents.values("groups/g1", G1);
        values.put("/clustor/v1/tenants/a", ByteString.fromHex("c328"));

        assertThat(Documents.problems(ManifestDocuments.parse(values)).getFirst())
                .isEqualTo("/clustor/v1/tenants/a: the document is not valid UTF-8");
    }

    /// Whatever comes, it is read or refused with problems, and nothing is thrown.
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    @Tag("faults")
    void garbageIsRefusedNotThrown(long seed) {
        Random random = new Random(seed);
        String pieces = "{}[]\",:0123456789eE.-+ nulltruefalsegroupsroutingEpochquotas\\u";
        for (int i = 0; i < 3_000; i++) {
            byte[] value = ACME.getBytes(StandardCharsets.UTF_8);
            int edits = 1 + random.nextInt(6);
            for (int edit = 0; edit < edits; edit++) {
                int at = random.nextInt(value.length);
                value[at] =
                        random.nextInt(8) == 0
                                ? (byte) random.nextInt()
                                : (byte) pieces.charAt(random.nextInt(pieces.length()));
            }
            int end = random.nextInt(4) == 0 ? random.nextInt(value.length) : value.length;
            Map<String, ByteString> values = Documents.values("groups/g1", G1);
            values.put("/clustor/v1/tenants/acme", ByteString.copyFrom(value, 0, end));

            switch (ManifestDocuments.parse(values)) {
                case ManifestDocuments.Outcome.Good(ManifestDocuments documents) ->
                        assertThat(documents.manifest(DEFAULTS).tenants()).hasSize(1);
                case ManifestDocuments.Outcome.Refused(List<Problem> problems) ->
                        assertThat(problems).as("seed %d, case %d", seed, i).isNotEmpty();
            }
        }
    }
}
