package io.lattice.it.members;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.lattice.it.Clusters;
import io.lattice.it.MemberList;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.proto.etcdserverpb.Member;
import io.lattice.proto.etcdserverpb.MemberAddRequest;
import io.lattice.proto.etcdserverpb.MemberListRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.mvccpb.KeyValue;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A lone node grows to three and moves to other machines by `etcdctl member`, while a client writes. What it refuses is what an etcd
/// refuses.
@Tag("faults")
class MembersTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Pattern ID = Pattern.compile("\\b[0-9a-f]{12,16}\\b");
    private static final Pattern PORT = Pattern.compile("127\\.0\\.0\\.1:\\d+");

    /// Where no member is.
    private static final String NOWHERE = "https://127.0.0.1:1";

    private static final String UNHEALTHY = "etcdserver: unhealthy cluster";

    private final TestCertificates tls =
            TestCertificates.create(CLUSTERS.directory("tls"), List.of());

    /// A change of members may wait for two elections on a busy machine.
    private final Machines lattice =
            new Machines(
                    new LatticeKind("[limits]\nrequest_timeout_ms = 50000\n"),
                    5,
                    CLUSTERS.directory("lattice"),
                    tls);

    private final Machines etcd = Machines.etcd(CLUSTERS.directory("etcd"), tls);

    @AfterEach
    void stop() {
        lattice.close();
        etcd.close();
    }

    private static String anonymous(String output) {
        // etcdctl fills up short ids with spaces.
        String text = ID.matcher(output).replaceAll("ID").replaceAll(" +", " ");
        return PORT.matcher(text)
                .replaceAll("HOST:PORT")
                .lines()
                .filter(line -> !line.startsWith("{"))
                // Its members are in the order of their ids.
                .filter(line -> !line.startsWith("ETCD_INITIAL_CLUSTER="))
                .collect(Collectors.joining("\n"));
    }

    /// Gives both the same command, in which @1 is the id of the first member, and @2 the one of the other.
    private void compare(String command) {
        List<Command.Result> results =
                List.of(lattice, etcd).stream()
                        .map(machines ->
                                machines.etcdctl(0)
                                        .run(
                                                command.replace("@1", idOf(machines, "n1"))
                                                        .replace("@2", idOf(machines, ""))
                                                        .split(" ")))
                        .toList();
        Command.Result actual = results.get(0);
        Command.Result expected = results.get(1);
        assertThat(anonymous(actual.out()))
                .as("output of " + command)
                .isEqualTo(anonymous(expected.out()));
        assertThat(anonymous(actual.err()))
                .as("error of " + command)
                .isEqualTo(anonymous(expected.err()));
        assertThat(actual.exit()).as("exit code of " + command).isEqualTo(expected.exit());
    }

    private static String idOf(Machines machines, String name) {
        return members(machines, 0, false).stream()
                .filter(member -> member.getName().equals(name))
                .findFirst()
                .map(member -> Long.toHexString(member.getID()))
                .orElse("abcdef");
    }

    private static List<Member> members(Machines machines, int index, boolean linearizable) {
        return machines.client(index)
                .cluster(10)
                .memberList(MemberListRequest.newBuilder().setLinearizable(linearizable).build())
                .getMembersList();
    }

    /// A node that has just started refuses for a while.
    private void add(int from, int added, String... flags) {
        String[] command =
                concat(
                        List.of(
                                "member",
                                "add",
                                lattice.node(added).name(),
                                "--peer-urls=" + lattice.peerUrl(added)),
                        flags);
        Await.until(
                lattice.node(added).name() + " is added",
                Machines.LIMIT,
                () -> {
                    Command.Result result = lattice.etcdctl(from).run(command);
                    if (result.err().contains(UNHEALTHY)) {
                        return false;
                    }
                    assertThat(result.exit()).as(result.err()).isZero();
                    return true;
                },
                lattice::logTails);
    }

    private static String[] concat(List<String> first, String... more) {
        return java.util.stream.Stream.concat(first.stream(), java.util.Arrays.stream(more))
                .toArray(String[]::new);
    }

    @Test
    void aLoneNodeGrowsToThreeAndMovesWhileAClientWrites() throws Exception {
        lattice.found(0);
        etcd.found(0);
        lattice.awaitReady(0);
        etcd.awaitReady(0);
        MemberList.awaitComplete(() -> lattice.etcdctl(0).run("member", "list"));

        refusesWhatEtcdRefuses();
        try (LightLoad load = new LightLoad(lattice.client(0))) {
            aNodeThatIsKilledWhileItJoinsIsTakenIn();
            aYoungNodeChangesNoMembers();
            aMemberWithAnotherUrlStaysWhereItIs();
            aLearnerServesLittleUntilItVotes();
            theFirstMachineIsReplaced(load);
            nothingIsLost(load);
        }
    }

    @Test
    void aMemberOfTwoThatIsKilledWhileItLeavesCompletesItsRemoval() throws Exception {
        lattice.found(0, 1);
        lattice.awaitReady(0);
        lattice.awaitReady(1);
        MemberList.awaitComplete(() -> lattice.etcdctl(0).run("member", "list"));
        Await.until(
                "n2 is removed",
                Machines.LIMIT,
                () -> lattice.etcdctl(0).run("member", "remove", idOf(lattice, "n2")).exit() == 0,
                lattice::logTails);
        Await.until(
                "n2 knows of its removal",
                Machines.LIMIT,
                () -> lattice.process(1).logText().contains("leaving group"),
                lattice::logTails);
        lattice.process(1).kill();

        lattice.restart(1);

        var _ = lattice.process(1).awaitExit(Machines.LIMIT);
        assertThat(lattice.process(1).logText()).contains("was removed from the cluster");
        lattice.awaitReady(0);
        assertThat(lattice.etcdctl(0).run("put", "k", "alone").exit()).isZero();
        aMachineStaysRemovedWhenAnotherHasItsName();
    }

    private void aMachineStaysRemovedWhenAnotherHasItsName() {
        lattice.nameAfter(2, 1);
        add(0, 2, "--learner");
        lattice.join(2, 0);
        lattice.awaitStatus(2);
        MemberList.awaitComplete(() -> lattice.etcdctl(0).run("member", "list"));

        lattice.restart(1);

        assertThat(lattice.process(1).awaitExit(Machines.LIMIT)).isEqualTo(1);
        assertThat(lattice.process(1).logText()).doesNotContain("its former data is in");
    }

    private void refusesWhatEtcdRefuses() {
        compare("member list");
        compare("member remove @1");
        compare("member remove abcdef");
        compare("member promote abcdef");
        compare("member promote @1");
        compare("member update abcdef --peer-urls=http://127.0.0.1:1");
        compare("member add n2 --peer-urls=http://127.0.0.1:1/path");
        compare("member add n2 --learner --peer-urls=http://127.0.0.1:1");
        compare("member add n3 --learner --peer-urls=http://127.0.0.1:2");
        compare("member add n3 --peer-urls=http://127.0.0.1:1,http://127.0.0.1:3");
        compare("member promote @2");
        compare("member update @2 --peer-urls=http://127.0.0.1:4");
        compare("member remove @2");
        compare("member remove @2");
        // Not by etcdctl, which lists the members after it: etcd counts the new one at once, and
        // has no majority any more.
        MemberAddRequest second =
                MemberAddRequest.newBuilder().addPeerURLs("http://127.0.0.1:5").build();
        for (Machines machines : List.of(lattice, etcd)) {
            assertThat(machines.client(0).cluster(10).memberAdd(second).getMembersCount())
                    .isEqualTo(2);
        }
        compare("member add n3 --peer-urls=http://127.0.0.1:2");
        assertThat(lattice.etcdctl(0).run("member", "remove", idOf(lattice, "")).exit()).isZero();
    }

    private void aNodeThatIsKilledWhileItJoinsIsTakenIn() {
        add(0, 1);
        lattice.join(1, 0);
        Await.until(
                "n2 begins to join",
                Machines.LIMIT,
                () -> lattice.process(1).logText().contains("joining"),
                lattice::logTails);
        lattice.process(1).kill();

        lattice.restart(1);

        lattice.awaitReady(1);
        assertThat(members(lattice, 1, true))
                .extracting(Member::getName)
                .containsExactlyInAnyOrder("n1", "n2");
    }

    /// As etcd. The URL is taken, so that nothing happens if the machine was so slow that the node isn't young any more.
    private void aYoungNodeChangesNoMembers() {
        Await.until(
                "n2 refuses to add a member right after its start",
                Machines.LIMIT,
                () -> {
                    // A checkpoint spares the replay, which could outlast the node's youth.
                    lattice.etcdctl(1).run("defrag").orThrow();
                    lattice.process(1).kill();
                    assertThat(
                                    lattice.etcdctl(0)
                                            .run("member", "add", "n3", "--peer-urls=" + NOWHERE)
                                            .err())
                            .as("without a majority")
                            .contains(UNHEALTHY);
                    assertThat(lattice.etcdctl(0).run("defrag").exit()).isZero();
                    lattice.restart(1);
                    lattice.awaitReady(1);
                    return lattice.etcdctl(1)
                            .run("member", "add", "n3", "--peer-urls=" + lattice.peerUrl(0))
                            .err()
                            .contains(UNHEALTHY);
                },
                lattice::logTails);
    }

    private void aMemberWithAnotherUrlStaysWhereItIs() {
        String urls = "--peer-urls=" + NOWHERE + "," + lattice.peerUrl(1);
        Command.Result updated =
                lattice.etcdctl(0).run("member", "update", idOf(lattice, "n2"), urls);
        assertThat(updated.exit()).as(updated.err()).isZero();
        assertThat(members(lattice, 1, true))
                .anySatisfy(member ->
                        assertThat(member.getPeerURLsList())
                                .containsExactly(lattice.peerUrl(1), NOWHERE));
        lattice.process(0).kill();
        lattice.restart(0);
        lattice.awaitReady(0);
    }

    private void aLearnerServesLittleUntilItVotes() {
        add(0, 2, "--learner");
        lattice.join(2, 0, 1);
        lattice.awaitStatus(2);
        assertThat(lattice.client(2).status().getIsLearner()).isTrue();
        assertThat(lattice.etcdctl(2).run("get", "k", "--consistency=s").exit()).isZero();
        assertThat(lattice.etcdctl(2).run("get", "k").err())
                .contains("etcdserver: rpc not supported for learner");

        theCertificatesUserAdministers();
        assertThat(
                        lattice.etcdctl(1)
                                .run("--user=ann:pw", "member", "promote", idOf(lattice, "n3"))
                                .err())
                .contains("etcdserver: permission denied");
        // A follower finds out from the learner how far it is.
        Await.until(
                "n3 is promoted",
                Machines.LIMIT,
                () -> lattice.etcdctl(1).run("member", "promote", idOf(lattice, "n3")).exit() == 0,
                lattice::logTails);

        lattice.awaitReady(2);
        assertThat(members(lattice, 2, true)).noneMatch(Member::getIsLearner);
    }

    /// From here on there are users.
    private void theCertificatesUserAdministers() {
        for (String command :
                List.of(
                        "user add root:pw",
                        "user add ann:pw",
                        "user add client --no-password",
                        "role add root",
                        "user grant-role root root",
                        "user grant-role client root",
                        "auth enable")) {
            Command.Result result = lattice.etcdctl(0).run(command.split(" "));
            assertThat(result.exit()).as(command + ": " + result.err()).isZero();
        }
    }

    private void theFirstMachineIsReplaced(LightLoad load) throws InterruptedException {
        load.goTo(lattice.client(1));
        add(0, 3);
        lattice.join(3, 0, 1, 2);
        lattice.awaitReady(3);
        changesGoOnWithOneOfFourAway();

        Command.Result removed = lattice.etcdctl(0).run("member", "remove", idOf(lattice, "n1"));

        assertThat(removed.exit()).as(removed.err()).isZero();
        assertThat(lattice.process(0).awaitExit(Machines.LIMIT)).isZero();
        List<Member> left = members(lattice, 1, true);
        assertThat(left).extracting(Member::getName).containsExactlyInAnyOrder("n2", "n3", "n4");
        assertThat(members(lattice, 2, true)).isEqualTo(left);
        assertThat(members(lattice, 3, true)).isEqualTo(left);
        assertThat(lattice.process(0).logText()).contains("cluster.peers lists no other node");
        lattice.restart(0);
        assertThat(lattice.process(0).awaitExit(Machines.LIMIT)).isEqualTo(1);
        assertThat(lattice.process(0).logText()).contains("was removed from the cluster");
    }

    /// Also: there was a learner before, and changes follow each other at once.
    private void changesGoOnWithOneOfFourAway() {
        lattice.process(3).signal("STOP");
        add(0, 4, "--learner");
        assertThat(lattice.etcdctl(0).run("member", "remove", idOf(lattice, "")).exit()).isZero();
        lattice.process(3).signal("CONT");
    }

    private void nothingIsLost(LightLoad load) throws InterruptedException {
        int before = load.count();
        Await.until("the client goes on", Machines.LIMIT, () -> load.count() > before);
        Set<String> acknowledged = new HashSet<>();
        load.end().forEach(acknowledged::add);

        Set<String> stored = new HashSet<>();
        RangeResponse response = range();
        for (KeyValue kv : response.getKvsList()) {
            stored.add(kv.getKey().toStringUtf8());
        }
        assertThat(stored).containsAll(acknowledged);
        int hash = lattice.client(1).hashKv(response.getHeader().getRevision()).getHash();
        for (int i : List.of(2, 3)) {
            lattice.awaitReady(i);
            assertThat(lattice.client(i).hashKv(response.getHeader().getRevision()).getHash())
                    .isEqualTo(hash);
        }
    }

    private RangeResponse range() throws StatusRuntimeException {
        return lattice.client(3)
                .kv(20)
                .range(
                        RangeRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("load/"))
                                .setRangeEnd(ByteString.copyFromUtf8("load0"))
                                .build());
    }
}
