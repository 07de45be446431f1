package io.lattice.it.etcdctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.lattice.it.Clusters;
import io.lattice.it.EtcdVersions;
import io.lattice.it.Http;
import io.lattice.it.MemberList;
import io.lattice.it.Needs;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.ClusterGrpc;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.WatchGrpc;
import io.lattice.proto.v3electionpb.ElectionGrpc;
import io.lattice.proto.v3lockpb.LockGrpc;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The tables of docs/interop.md. Each call and each command of etcdctl stands in them once. What they say is served answers as
/// a real etcd; what they say isn't says so itself. So a row is switched on by moving its name to the other column.
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag(Needs.GO)
class InteropTablesTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final List<ServiceDescriptor> SERVICES =
            List.of(
                    KVGrpc.getServiceDescriptor(),
                    WatchGrpc.getServiceDescriptor(),
                    LeaseGrpc.getServiceDescriptor(),
                    ClusterGrpc.getServiceDescriptor(),
                    MaintenanceGrpc.getServiceDescriptor(),
                    LockGrpc.getServiceDescriptor(),
                    ElectionGrpc.getServiceDescriptor(),
                    // Last: it has everybody say who they are.
                    AuthGrpc.getServiceDescriptor());

    private static final Pattern NAME = Pattern.compile("`([^`]+)`");

    private static TestCluster lattice;
    private static TestCluster etcd;

    @BeforeAll
    static void startServers() {
        lattice = CLUSTERS.plain("lattice", new LatticeKind(), 1);
        etcd = CLUSTERS.plain("etcd", new EtcdKind(false), 1);
        MemberList.awaitComplete(() -> Etcdctl.of(lattice, 0).run("member", "list"));
        EtcdVersions.awaitDecided(() -> Http.get(etcd.clientUrl(0) + "/version").body());
    }

    /// The names in a table, and whether they are in its column of what is served.
    ///
    /// @param withGroup whether the first column is part of the names
    private static Map<String, Boolean> table(String firstColumn, boolean withGroup)
            throws IOException {
        Map<String, Boolean> names = new TreeMap<>();
        List<String> lines = Files.readAllLines(Tools.root().resolve("docs/interop.md"));
        int head = 0;
        while (!lines.get(head).startsWith("| " + firstColumn + " | served | not served |")) {
            head++;
        }
        for (String line : lines.subList(head + 2, lines.size())) {
            if (!line.startsWith("|")) {
                break;
            }
            String[] cells = line.split("\\|", -1);
            for (int column = 2; column <= 3; column++) {
                boolean served = column == 2;
                String group = withGroup ? cells[1].strip() + "/" : "";
                NAME.matcher(cells[column])
                        .results()
                        .map(name -> group + name.group(1))
                        .forEach(name ->
                                assertThat(names.put(name, served)).as("%s again", name).isNull());
            }
        }
        return names;
    }

    private static String name(MethodDescriptor<?, ?> method) {
        return method.getFullMethodName().replaceFirst(".*\\.", "");
    }

    @TestFactory
    @Order(2)
    Stream<DynamicTest> calls() throws IOException {
        Map<String, Boolean> table = table("service", true);
        List<MethodDescriptor<?, ?>> methods = new ArrayList<>();
        SERVICES.forEach(service -> methods.addAll(service.getMethods()));
        assertThat(table.keySet())
                .containsExactlyInAnyOrderElementsOf(
                        methods.stream().map(InteropTablesTest::name).toList());
        return methods.stream()
                .map(method ->
                        DynamicTest.dynamicTest(
                                name(method),
                                () -> assertAnswers(method, table.get(name(method)))));
    }

    private static void assertAnswers(MethodDescriptor<?, ?> method, boolean served) {
        String answer = FirstAnswer.of(lattice.client(0).channel(), method);

        if (served) {
            assertThat(answer).isEqualTo(FirstAnswer.of(etcd.client(0).channel(), method));
        } else {
            assertThat(answer).startsWith("UNIMPLEMENTED");
        }
    }

    @Test
    void everyCommandOfEtcdctlStandsInTheTable() throws IOException {
        assertThat(table("commands", false).keySet())
                .containsExactlyInAnyOrderElementsOf(EtcdctlCommands.ofEtcdctl())
                .containsExactlyInAnyOrderElementsOf(EtcdctlCommands.TRIED.keySet());
    }

    /// First, since they compare what is stored.
    @TestFactory
    @Order(1)
    Stream<DynamicTest> commands() throws IOException {
        Map<String, Boolean> table = table("commands", false);
        EtcdctlCommands onLattice =
                new EtcdctlCommands(lattice, etcd, CLUSTERS.directory("lattice-files"));
        EtcdctlCommands onEtcd =
                new EtcdctlCommands(etcd, lattice, CLUSTERS.directory("etcd-files"));
        return EtcdctlCommands.TRIED.keySet().stream()
                .map(command ->
                        DynamicTest.dynamicTest(
                                command,
                                () -> {
                                    List<EtcdctlCommands.Printed> actual = onLattice.run(command);
                                    if (table.get(command)) {
                                        assertThat(actual).isEqualTo(onEtcd.run(command));
                                    } else {
                                        assertThat(actual.getLast().exit()).isNotZero();
                                        assertThat(actual.getLast().error())
                                                .containsAnyOf("Unimplemented", "lattice: ");
                                    }
                                }));
    }
}
