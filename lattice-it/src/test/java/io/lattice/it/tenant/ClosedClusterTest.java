package io.lattice.it.tenant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.etcdserverpb.AuthEnableRequest;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthUserAddRequest;
import io.lattice.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.lattice.proto.etcdserverpb.ClusterGrpc;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.MemberListRequest;
import io.lattice.proto.etcdserverpb.MemberListResponse;
import io.lattice.proto.peer.GreetRequest;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.peer.ReadCatalogRequest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// A cluster that was closed while it ran. The first node relays the calls of the tenants in g2.
@Tag("faults")
class ClosedClusterTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();
    private static final String DENIED = "PERMISSION_DENIED";

    private static GrownCluster grown;
    private static Certified operator;
    private static Certified stranger;

    @BeforeAll
    static void close() {
        grown =
                GrownCluster.start(
                        CLUSTERS,
                        TestCluster.Plan.secure(
                                LatticeKind.growing(1, ""), 2, CLUSTERS.directory("closed")),
                        1);
        grown.createGroup("g2", 1);
        operator = Certified.issue(grown, "operator");
        stranger = Certified.issue(grown, "stranger");

        operator.lattice("tenant create early").orThrow();
        for (String words :
                List.of(
                        "tenant create acme --identity=acme",
                        "tenant set early --server-name=a.test")) {
            assertThat(operator.lattice(words).err())
                    .contains(
                            "while the cluster is open",
                            "`lattice cluster close --admin operator`");
        }
        assertThat(operator.lattice("status").orThrow().out())
                .contains("Warning: The cluster is open");
        assertThat(operator.lattice("cluster close --admin=client").err())
                .contains("administrators [\"client\"] do not include your own certificate")
                .doesNotContain("warning");
        assertThat(stranger.get(1)).isEmpty();
        assertThat(operator.lattice("cluster close --admin=operator,client").orThrow().err())
                .contains("locks out the default tenant's clients");
        anOpenedClusterKeepsItsRevocationsAndAClosingNamesWhomItCutsOff();
    }

    private static Certified customer(String name) {
        operator.lattice(
                        "tenant create %s --group=g2 --identity=%1$s --server-name=%1$s.lattice.test"
                                .formatted(name))
                .orThrow();
        Certified customer = Certified.issue(grown, name);
        customer.put(0, "of " + name);
        return customer;
    }

    @Test
    void anUnlistedCertificateGetsNothingEvenAtAServerName() {
        customer("named");

        assertThat(stranger.get(0)).isEqualTo(DENIED);
        assertThat(stranger.at("named.lattice.test").get(1)).isEqualTo(DENIED);
        assertThat(operator.at("named.lattice.test").get(1)).isEqualTo(DENIED);
        assertThat(operator.lattice("status").orThrow().out()).doesNotContain("is open");
    }

    @Test
    void oneIdentityIsAddedOrRemovedWithoutTheOthers() {
        Certified first = customer("edited");
        Certified second = Certified.issue(grown, "second");

        operator.lattice("tenant set edited --add-identity=second").orThrow();
        List<String> withBoth = List.of(first.get(1), second.get(1));
        Command.Result typo = operator.lattice("tenant set edited --remove-identity=editet");
        operator.lattice("tenant set edited --remove-identity=edited").orThrow();
        operator.lattice("tenant set edited --remove-identity=edited").orThrow();

        assertThat(withBoth).containsOnly("of edited");
        assertThat(typo.err()).contains("does not list the identity", "Did you mean \"edited\"?");
        assertThat(List.of(first.get(1), second.get(1))).containsExactly(DENIED, "of edited");
        assertThat(operator.lattice("tenant set edited --remove-identity=second").err())
                .contains("server name");
    }

    @Test
    void aBlockStopsOneCertificateAndLeavesAnAdministratorItsCommands() {
        Certified looping = customer("looping");
        Certified other = Certified.issue(grown, "other");
        operator.lattice("tenant set looping --add-identity=other").orThrow();
        String host = " at 127.0.0.1";

        operator.lattice("client block looping" + host).orThrow();
        operator.lattice("client block operator" + host).orThrow();

        assertThat(List.of(looping.get(0), looping.get(1), operator.get(0))).containsOnly(DENIED);
        assertThat(other.get(0)).isEqualTo("of looping");
        assertThat(looping.lattice("client lift looping" + host).err()).contains("is blocked");
        assertThat(other.lattice("client lift looping" + host).err())
                .contains("is not an administrator");
        assertThat(other.lattice("status").orThrow().out()).doesNotContain("blocked");
        operator.lattice("du --tenant=looping").orThrow();
        operator.lattice("client lift operator" + host).orThrow();
        operator.lattice("client lift looping" + host).orThrow();
        assertThat(looping.get(1)).isEqualTo("of looping");
    }

    @Test
    void anIdentityThatWouldLeadElsewhereIsRefusedAndADroppedOneIsNamed() {
        customer("taken");

        assertThat(operator.lattice("tenant create twin --identity=taken").err())
                .contains("tenant taken already lists the identity taken", "--share");
        operator.lattice("cluster close --admin=operator,client,aide").orThrow();
        assertThat(operator.lattice("tenant create twin --identity=aide").err())
                .contains("the identity aide is an administrator's");
        operator.lattice("cluster close --admin=operator,client").orThrow();
        assertThat(operator.lattice("tenant create twin --identity=a,b").err())
                .contains("would be a single identity");
        assertThat(operator.lattice("tenant create twin --stored-bytes=8").err())
                .contains("at least 1KiB");
        assertThat(operator.lattice("tenant list").orThrow().out()).doesNotContain("twin");

        operator.lattice("tenant create twin --identity=taken --share").orThrow();
        assertThat(operator.lattice("tenant set twin --identity=twin").orThrow().err())
                .contains("taken can no longer use tenant twin");
    }

    @Test
    void aReplacedAdministratorIsRevoked() {
        Certified deputy = Certified.issue(grown, "deputy");
        operator.lattice("cluster close --admin=operator,client,deputy").orThrow();
        assertThat(deputy.get(1)).isEmpty();

        assertThat(operator.lattice("cluster close --admin=operator,client").orThrow().err())
                .contains("deputy is revoked");

        assertThat(deputy.get(1)).isEqualTo(DENIED);
        assertThat(operator.lattice("cluster access").orThrow().out())
                .containsPattern("revoked: .*deputy");
    }

    @Test
    void aSharedIdentityStaysWithItsFirstTenantUnlessTheClientChooses() {
        Certified owner = customer("original");
        Certified choosing = owner.at("copy.lattice.test");

        operator.lattice(
                        "tenant create copy --group=g2 --identity=original --server-name=copy.lattice.test")
                .orThrow();

        assertThat(owner.get(0)).isEqualTo("of original");
        assertThat(choosing.get(0)).isEmpty();
        MemberListResponse members =
                choosing.call(
                        0,
                        channel ->
                                ClusterGrpc.newBlockingStub(channel)
                                        .memberList(MemberListRequest.getDefaultInstance()));
        assertThat(members.getMembers(0).getClientURLsList())
                .containsExactly(
                        "https://copy.lattice.test:" + grown.cluster().node(0).clientPort());
    }

    @Test
    void tenantsAndNodesShareNoIdentity() {
        Certified owner = customer("posing");
        ThrowingCallable greet =
                () ->
                        owner.callPort(
                                0,
                                grown.cluster().node(0).raftPort(),
                                channel ->
                                        GroupsGrpc.newBlockingStub(channel)
                                                .greet(GreetRequest.getDefaultInstance()));

        assertThatThrownBy(() ->
                        stranger.callPort(
                                0,
                                grown.cluster().node(0).raftPort(),
                                channel ->
                                        GroupsGrpc.newBlockingStub(channel)
                                                .readCatalog(
                                                        ReadCatalogRequest.getDefaultInstance())))
                .hasMessageContaining("not valid for the address of any of its nodes");
        GreetRequest curious = GreetRequest.newBuilder().setRemembered(true).build();
        assertThatThrownBy(() ->
                        stranger.callPort(
                                0,
                                grown.cluster().node(0).raftPort(),
                                channel -> GroupsGrpc.newBlockingStub(channel).recall(curious)))
                .hasMessageContaining("not valid for the address of any of its nodes");
        assertThatThrownBy(greet).hasMessageContaining("Use a node's certificate");
        assertThat(operator.lattice("tenant set posing --identity=localhost").err())
                .contains("because a node's certificate has it");
        operator.lattice("tenant set posing --identity=successor").orThrow();
        assertThatThrownBy(greet).hasMessageContaining("Use a node's certificate");
    }

    @Test
    void anAdministratorLooksAfterATenantWithUsers(@TempDir Path folder) {
        Certified owner = customer("kept");
        owner.put(0, "a mistake");
        AlarmRequest alarm =
                AlarmRequest.newBuilder()
                        .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                        .setAlarm(AlarmType.NOSPACE)
                        .setMemberID(1)
                        .build();
        owner.call(
                0,
                channel -> {
                    MaintenanceGrpc.newBlockingStub(channel).alarm(alarm);
                    var auth = AuthGrpc.newBlockingStub(channel);
                    for (String user : List.of("root", "kept")) {
                        auth.userAdd(
                                AuthUserAddRequest.newBuilder()
                                        .setName(user)
                                        .setPassword("secret")
                                        .build());
                        auth.userGrantRole(
                                AuthUserGrantRoleRequest.newBuilder()
                                        .setUser(user)
                                        .setRole("root")
                                        .build());
                    }
                    return auth.authEnable(AuthEnableRequest.getDefaultInstance());
                });

        assertThat(operator.lattice("tenant disarm kept").orThrow().out())
                .contains("no longer has the NOSPACE alarm");
        operator.lattice("du --tenant=kept").orThrow();
        assertThat(operator.lattice("du --tenant=kpet").err())
                .contains("there is no tenant \"kpet\". Did you mean \"kept\"?");
        operator.lattice("undo --tenant=kept --revision=3 --yes").orThrow();
        assertThat(operator.lattice("tenant compact kept --yes").orThrow().out())
                .contains("begins at revision 4");
        operator.lattice("tenant defragment kept").orThrow();
        assertThat(owner.get(0)).isEqualTo("of kept");
        operator.lattice("tenant suspend kept").orThrow();
        operator.lattice("tenant snapshot kept " + folder.resolve("kept.db")).orThrow();

        assertThat(folder.resolve("kept.db")).isNotEmptyFile();
        assertThat(stranger.lattice("du --tenant=kept").err()).contains("may not use");
        assertThat(grown.cluster().logTails())
                .contains("operator] looks after tenant kept", "tenant kept is suspended");
    }

    @Test
    void aCustomerIsNotExposedByOpeningTheClusterOrByLosingItsLastIdentity() {
        customer("guarded");

        assertThat(operator.lattice("cluster open --yes").err())
                .contains("cannot open the cluster");
        assertThat(operator.lattice("tenant set guarded --reset=identity").err())
                .contains("--reset identity,server-name");

        assertThat(stranger.at("guarded.lattice.test").get(1)).isEqualTo(DENIED);
        operator.lattice("tenant set guarded --reset=identity,server-name").orThrow();
    }

    /// Only a cluster without customers can be opened, so this runs before the tests.
    private static void anOpenedClusterKeepsItsRevocationsAndAClosingNamesWhomItCutsOff() {
        Certified former = Certified.issue(grown, "former");
        operator.lattice("tenant set early --identity=former").orThrow();
        operator.lattice("tenant set early --reset=identity").orThrow();

        operator.lattice("cluster open --yes").orThrow();
        List<String> whileOpen =
                List.of(
                        stranger.get(1),
                        former.get(1),
                        metricsStatus("stranger"),
                        metricsStatus(""),
                        metricsStatus("former"));
        Command.Result closed =
                stranger.call(
                        1,
                        channel -> {
                            var _ =
                                    KVGrpc.newBlockingStub(channel)
                                            .range(GrownCluster.everything().build());
                            return operator.lattice("cluster close --admin=operator,client")
                                    .orThrow();
                        });
        operator.lattice("tenant set default --reset=identity").orThrow();

        assertThat(whileOpen).containsExactly("", DENIED, "200", "401", "403");
        assertThat(closed.err())
                .containsPattern("will cut off .*stranger")
                .doesNotContain("operator");
        assertThat(stranger.get(1)).isEqualTo(DENIED);
    }

    @Test
    void onlyAnAdministratorReadsTheMetricsOnTheClientPort() {
        customer("curious");

        assertThat(List.of("operator", "curious", "stranger", ""))
                .map(ClosedClusterTest::metricsStatus)
                .containsExactly("200", "403", "403", "401");
    }

    private static String metricsStatus(String certificate) {
        TestCertificates tls = grown.cluster().tls();
        List<String> curl =
                new ArrayList<>(
                        List.of(
                                "curl",
                                "-so/dev/null",
                                "-w%{http_code}",
                                "--noproxy",
                                "*",
                                "--cacert",
                                tls.ca().toString(),
                                grown.cluster().clientUrl(0) + "/metrics"));
        if (!certificate.isEmpty()) {
            Path files = tls.folder().resolve(certificate);
            curl.addAll(List.of("--cert", files + ".crt", "--key", files + ".key"));
        }
        return Command.run(GrownCluster.LIMIT, curl).orThrow().out();
    }
}
