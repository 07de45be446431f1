package io.lattice.it.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.MemberList;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

/// What etcd's operators do to members on a bad day works, or the log says what to do instead.
@Tag("faults")
class RunbooksTest {
    private static final String EXISTING = "--initial-cluster-state=existing";
    private static final String FORCE = "--force-new-cluster";

    private EtcdMembers members;

    @BeforeEach
    void prepare(TestInfo test) throws IOException {
        members = new EtcdMembers("RunbooksTest-" + test.getTestMethod().orElseThrow().getName());
    }

    @AfterEach
    void stop() {
        members.close();
    }

    private String cluster(String first, String second) {
        return "%s=%s,%s=%s".formatted(first, members.peer(0), second, members.peer(1));
    }

    @Test
    void aRenamedMemberIsJoinedByOneWithItsFormerNameWhichSurvivesItAsALearner() {
        members.start(0, "default", "default=" + members.peer(0));
        members.await(0, "put", "k", "kept");
        var clusterId = members.header(0).get("cluster_id");
        members.start(0, "first", "first=" + members.peer(0));
        members.await(0, "member", "add", "default", "--learner", "--peer-urls=" + members.peer(1));

        members.start(1, "default", cluster("first", "default"), EXISTING);

        assertThat(members.header(1).get("cluster_id")).isEqualTo(clusterId);
        assertThat(MemberList.complete(() -> members.etcdctl(0).run("member", "list")))
                .contains(", first, " + members.peer(0), ", default, " + members.peer(1));

        members.start(0, "first", cluster("first", "default"));
        members.await(0, "put", "k", "kept too");
        members.kill(0);
        members.start(1, "default", cluster("first", "default"), EXISTING, FORCE);

        members.await(1, "put", "after", "1");
        assertThat(members.await(1, "get", "k", "--rev=2", "--print-value-only"))
                .isEqualTo("kept\n");
        assertThat(members.header(1).get("cluster_id"))
                .as("the terms start again")
                .isNotEqualTo(clusterId);
    }

    @Test
    void aForgottenForceIsRefusedOnceOthersHaveJoined() {
        members.start(0, "a", cluster("a", "b"), FORCE);
        members.await(0, "put", "k", "forced");
        members.start(1, "b", cluster("a", "b"), EXISTING);
        members.await(1, "put", "k", "joined");
        members.await(0, "get", "k");
        members.kill(1);

        members.start(0, "a", cluster("a", "b"), FORCE);
        members.awaitLog(0, "cluster.allow_repeated_force");

        members.start(0, "a", cluster("a", "b"));
        members.start(1, "b", cluster("a", "b"), EXISTING);
        assertThat(members.await(0, "get", "k", "--print-value-only")).isEqualTo("joined\n");
        members.kill(1);
        members.start(0, "a", cluster("a", "b"), FORCE);
        members.await(0, "put", "k", "forced again");

        TestCluster.deleteTree(members.data(1));
        members.start(1, "b", cluster("a", "b"), EXISTING);
        members.await(1, "put", "k", "joined again");
        members.kill(1);
        List<String> agent =
                new ArrayList<>(List.of("env", "LATTICE_CLUSTER_ALLOW_REPEATED_FORCE=true"));
        agent.addAll(Tools.lattice());
        agent.add("etcd");
        members.start(agent, 0, "a", cluster("a", "b"), FORCE);
        assertThat(members.await(0, "get", "k", "--print-value-only")).isEqualTo("joined again\n");
    }

    @Test
    void aMemberThatIsRemovedAndAddedAgainAtOnceGetsAVote() {
        String all = cluster("a", "b") + ",c=" + members.peer(2);
        IntStream.range(0, 3)
                .forEach(member -> members.start(member, "abc".substring(member, member + 1), all));
        String lost = members.id(2);
        members.kill(2);
        TestCluster.deleteTree(members.data(2));
        members.await(0, "member", "remove", lost);
        members.await(0, "member", "add", "c", "--learner", "--peer-urls=" + members.peer(2));
        members.start(2, "c", all, EXISTING);

        String added = members.id(2);
        Await.until(
                "the learner is promoted",
                EtcdMembers.LIMIT,
                () -> {
                    // A promotion that has timed out may still take effect.
                    var _ = members.etcdctl(0).run("member", "promote", added);
                    return !members.await(0, "member", "list").contains("true");
                },
                members::logTails);
        members.kill(1);
        members.await(0, "put", "k", "with the new vote");
    }

    @Test
    void statusWarnsOfAnAddedMemberUntilItIsRemovedOrHasJoined() {
        members.start(0, "a", "a=" + members.peer(0));
        members.await(0, "member", "add", "b", "--learner", "--peer-urls=" + members.peer(1));
        String warning = "A member was added at " + members.peer(1);
        assertThat(status()).contains(warning);

        String advisedId = status().replaceFirst("(?s).*`etcdctl member remove (\\w+)`.*", "$1");
        members.await(0, "member", "remove", advisedId);
        assertThat(status()).doesNotContain(warning);

        members.await(0, "member", "add", "b", "--learner", "--peer-urls=" + members.peer(1));
        assertThat(status()).contains(warning);
        members.start(1, "b", cluster("a", "b"), EXISTING);
        Await.until(
                "the warning ends",
                EtcdMembers.LIMIT,
                () -> {
                    String status = status();
                    return status.contains("g1 learner") && !status.contains(warning);
                },
                this::status);
    }

    private String status() {
        return Command.lattice(
                        EtcdMembers.LIMIT, List.of("status", "--endpoints=" + members.client(0)))
                .out();
    }

    @Test
    void aRestoredMemberSaysHowToServeAloneAndDoes() {
        members.start(0, "a", cluster("a", "b"), FORCE);
        members.await(0, "put", "k", "saved");
        String snapshot = members.path("backup.db").toString();
        members.await(0, "snapshot", "save", snapshot);
        members.kill(0);
        TestCluster.deleteTree(members.data(0));
        List<String> restore = new ArrayList<>(Tools.lattice());
        restore.addAll(List.of("snapshot", "restore", snapshot, "--data-dir=" + members.data(0)));
        var _ = Command.run(EtcdMembers.LIMIT, restore).orThrow();

        members.start(0, "a", cluster("a", "b"));
        members.awaitLog(0, "A restored snapshot is waiting here");
        members.awaitLog(0, "it is down or unreachable");
        members.start(0, "a", cluster("a", "b"), FORCE);

        assertThat(members.await(0, "get", "k", "--print-value-only")).isEqualTo("saved\n");
    }

    @Test
    void peersMoveToTlsOneAtATime() {
        TestCertificates tls = TestCertificates.create(members.path("tls"), List.of("127.0.0.1"));
        String[] files = {
            "--peer-cert-file=" + tls.serverCertificate(),
            "--peer-key-file=" + tls.serverKey(),
            "--peer-trusted-ca-file=" + tls.ca()
        };
        members.start(0, "a", cluster("a", "b"), files);
        members.start(1, "b", cluster("a", "b"), files);
        members.await(0, "put", "k", "plain");

        for (int member = 0; member < 2; member++) {
            String url = members.peer("https", member);
            updatePeerUrl(member, url);
            String[] options =
                    Stream.concat(
                                    Stream.of(files),
                                    Stream.of(
                                            "--listen-peer-urls=" + url,
                                            "--initial-advertise-peer-urls=" + url))
                            .toArray(String[]::new);
            // The list of the first start stays, as it does in most unit files.
            members.start(member, member == 0 ? "a" : "b", cluster("a", "b"), options);

            members.await(member, "put", "k", url);
            assertThat(members.await(1 - member, "get", "k", "--print-value-only")).contains(url);
        }
        assertThat(members.await(0, "member", "list"))
                .contains(members.peer("https", 0), members.peer("https", 1));
    }

    /// The members dial the new URL at once, so the response may not arrive. A member's list shows
    /// whether the change was made; the request is repeated if an election has dropped it.
    private void updatePeerUrl(int member, String url) {
        String id = members.id(member);
        Await.until(
                "a member lists " + url,
                Duration.ofMinutes(2),
                () ->
                        members.etcdctl(1 - member)
                                                .run("member", "update", id, "--peer-urls=" + url)
                                                .exit()
                                        == 0
                                || IntStream.range(0, 2)
                                        .anyMatch(asked ->
                                                members.etcdctl(asked)
                                                        .run("member", "list", "--consistency=s")
                                                        .out()
                                                        .contains(url)),
                members::logTails);
    }

    @Test
    void aMemberThatIsToJoinAnEtcdSaysSo() {
        members.start(List.of(Tools.pinned("etcd").toString()), 0, "a", "a=" + members.peer(0));
        members.await(0, "member", "add", "b", "--learner", "--peer-urls=" + members.peer(1));

        members.start(1, "b", cluster("a", "b"), EXISTING);

        members.awaitLog(1, "it is an etcd");
        assertThat(members.logTails()).contains("lattice migrate");
    }
}
