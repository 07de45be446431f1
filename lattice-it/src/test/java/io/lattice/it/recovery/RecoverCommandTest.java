package io.lattice.it.recovery;

import static io.lattice.proto.recovery.RecoveryAdvice.Choice.Kind.FORCE;
import static io.lattice.proto.recovery.RecoveryAdvice.Choice.Kind.GIVE_UP;
import static io.lattice.proto.recovery.RecoveryAdvice.Choice.Kind.NEW_ADDRESS;
import static io.lattice.proto.recovery.RecoveryAdvice.Choice.Kind.REPLACE_DISK;
import static io.lattice.proto.recovery.RecoveryAdvice.Choice.Kind.RESTORE;
import static io.lattice.proto.recovery.RecoveryAdvice.Choice.Kind.START;
import static io.lattice.proto.recovery.RecoveryAdvice.Choice.Kind.TAKE_OVER;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.protobuf.util.JsonFormat;
import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.recovery.RecoveryAdvice;
import io.lattice.proto.recovery.RecoveryAdvice.Choice;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Runs the commands that `lattice recover` prints, on real nodes.
@Tag("faults")
class RecoverCommandTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private final Map<Integer, Integer> raftPorts = new HashMap<>();
    private GrownCluster grown;
    private TestCluster cluster;

    /// Starts `g1`, and `g2` with the tenant acme if there are further nodes.
    private void start(String name, int founders, int nodes) {
        grown =
                GrownCluster.start(
                        CLUSTERS,
                        name,
                        founders,
                        nodes,
                        "[backup]\nto = \"%s\"\ninterval = \"1s\"\n"
                                .formatted(CLUSTERS.directory(name + "-backup")));
        cluster = grown.cluster();
        if (nodes > founders) {
            grown.createGroup("g2", IntStream.range(founders, nodes).toArray());
        }
        grown.createTenant("acme", nodes > founders ? "g2" : "g1");
        save("first");
    }

    private void save(String value) {
        grown.await("the write", () -> grown.put(0, "acme", "key", value) > 0);
        grown.lattice("backup", "now").orThrow();
    }

    private void awaitServed(String value) {
        for (int node : IntStream.range(0, cluster.size()).toArray()) {
            grown.await(
                    "node " + node + " serves " + value,
                    () -> grown.get(node, "acme", "key").equals(value));
        }
        grown.lattice("backup", "now").orThrow();
        assertThat(advice(0).getFindingsList()).last().asString().contains("nothing to recover");
    }

    private static Command.Result lattice(String line) {
        return Command.run(
                GrownCluster.LIMIT,
                Stream.concat(
                                Tools.lattice().stream(),
                                Splitter.on(' ').splitToStream(line).skip(1))
                        .toList(),
                "");
    }

    private static String shell(String line) {
        return Command.run(GrownCluster.LIMIT, List.of("sh", "-ec", line)).orThrow().out();
    }

    /// Waits until `lattice recover` on a node offers exactly these choices, and returns its advice. It names the nodes
    /// that could not be read.
    private RecoveryAdvice advice(int node, Choice.Kind... kinds) {
        return advice(node, "", kinds);
    }

    private RecoveryAdvice advice(int node, String options, Choice.Kind... kinds) {
        RecoveryAdvice.Builder advice = RecoveryAdvice.newBuilder();
        Await.until(
                "the choices are " + List.of(kinds),
                GrownCluster.LIMIT,
                () -> {
                    ask(node, options, advice);
                    if (advice.getUnreadNodesCount() > 0) {
                        assertThat(advice.getChoicesList())
                                .noneMatch(choice ->
                                        choice.toString().contains("mv -t")
                                                || choice.getKind() == GIVE_UP);
                        ask(
                                node,
                                options
                                        + "--without "
                                        + String.join(",", advice.getUnreadNodesList())
                                        + " ",
                                advice);
                    }
                    return advice.getChoicesList().stream()
                                    .map(Choice::getKind)
                                    .toList()
                                    .equals(List.of(kinds))
                            && (kinds.length > 0
                                    || advice.toString().contains("nothing to recover"));
                },
                advice::toString);
        return advice.build();
    }

    private void ask(int node, String options, RecoveryAdvice.Builder advice) throws IOException {
        String line =
                "lattice recover --json " + options + "--config " + cluster.node(node).config();
        JsonFormat.parser().merge(lattice(line).orThrow().out(), advice.clear());
    }

    private void follow(Choice choice) {
        for (RecoveryAdvice.Step step : choice.getStepsList()) {
            for (String command : step.getCommandsList()) {
                if (step.getNodesCount() == 0) {
                    administer(command);
                }
                step.getNodesList()
                        .forEach(name -> run(Integer.parseInt(name.substring(1)) - 1, command));
            }
        }
    }

    private void administer(String command) {
        if (command.startsWith("etcdctl")) {
            shell(
                    "export PATH=%s:$PATH ETCDCTL_ENDPOINTS=%s ETCDCTL_DIAL_TIMEOUT=20s ETCDCTL_COMMAND_TIMEOUT=30s; %s"
                            .formatted(
                                    Tools.pinned("etcdctl").getParent(),
                                    cluster.clientUrl(0),
                                    command));
        } else {
            grown.await(
                    command,
                    () ->
                            lattice(command + " --endpoints=" + cluster.endpoints())
                                            .orThrow()
                                            .exit()
                                    == 0);
        }
    }

    private void run(int node, String command) {
        Path directory = cluster.node(node).directory();
        String adapted =
                command.replaceAll(
                        Pattern.quote(directory.getParent().toString()) + "/n\\d",
                        directory.toString());
        if (command.equals(Host.STOP)) {
            cluster.takeDown(node);
        } else if (command.equals(Host.START)) {
            if (!cluster.process(node).isAlive()) {
                cluster.startNode(node);
            }
        } else if (command.startsWith("lattice recover")) {
            grown.await(
                    "the node leads",
                    () -> lattice(adapted).out().contains(cluster.node(node).name() + " leads it"));
        } else if (command.startsWith("lattice")) {
            assertThat(lattice(adapted).orThrow().out()).doesNotContain("DEBUG");
        } else {
            shell(adapted);
        }
    }

    private void lose(int... nodes) {
        IntStream.of(nodes).forEach(cluster::takeDown);
        IntStream.of(nodes).forEach(cluster::wipe);
    }

    /// Gives a stopped node another Raft port in all configurations.
    private void move(int node) {
        int former = raftPorts.getOrDefault(node, cluster.node(node).raftPort());
        raftPorts.put(node, Ports.free());
        shell(
                "sed -i 's/:%d\"/:%d\"/g' %s/n?/%s"
                        .formatted(
                                former,
                                raftPorts.get(node),
                                cluster.node(0).directory().getParent(),
                                cluster.node(0).config().getFileName()));
    }

    @Test
    @OwnProcesses(nodes = 0)
    void aLostDiskIsReplacedAndAKilledSurvivorIsForced() {
        start("majority", 3, 3);
        lose(2);
        follow(advice(2, REPLACE_DISK).getChoices(0));
        awaitServed("first");

        long revision = grown.put(0, "acme", "key", "last");
        lose(1, 2);
        cluster.takeDown(0);
        String fingerprint =
                "find %s -printf '%%p %%s %%T@\\n'".formatted(cluster.node(0).directory());
        String before = shell(fingerprint);
        assertThat(
                        lattice("lattice recover --without n2 --config " + cluster.node(0).config())
                                .orThrow()
                                .out())
                .contains("Choice 1: Start", "the data of n3 could not be read", "--without n2,n3")
                .doesNotContain("Choice 2");
        RecoveryAdvice advice = advice(0, START, FORCE);

        assertThat(shell(fingerprint)).isEqualTo(before);
        assertThat(advice.toString()).contains("n1 has all that the others have");
        assertThat(advice.getCopiesList())
                .map(row -> row.getName() + " " + row.getState())
                .containsExactly(
                        "n1 stopped", "n2 does not respond", "n3 does not respond", "backup saved");
        assertThat(advice.getCopies(0).getRevisionsMap()).containsEntry("acme", revision);
        follow(advice.getChoices(1));
        awaitServed("last");
        assertThat(grown.put(1, "acme", "key", "next")).isGreaterThan(1_000_000_000);
    }

    @Test
    void aSurvivorThatMissedOnlyAChangeOfUsersIsNotRecommended() {
        start("saved-again", 3, 3);
        awaitServed("first");
        cluster.takeDown(0);
        grown.await(
                "the role",
                () ->
                        new Etcdctl(cluster.clientUrl(1), null).run("role", "add", "reader").exit()
                                == 0);
        grown.await("a backup without n1", () -> grown.lattice("backup", "now").exit() == 0);
        lose(1, 2);

        advice(0, START, RESTORE);

        Choice force = advice(0, "--keep n1 ", START, FORCE).getChoices(1);
        assertThat(force.getLossesList())
                .contains(
                        "any changes that only the backup has in the users and roles of tenant default");
        follow(force);
        awaitServed("first");
    }

    @Test
    void theStepsForACorruptSurvivorAndForAnUnreadableBackupAreNotRefused() {
        start("corrupt", 3, 3);
        awaitServed("first");
        grown.put(0, "acme", "key", "last");
        var maintenance = MaintenanceGrpc.newBlockingStub(cluster.client(0).channel());
        var _ =
                maintenance.alarm(
                        AlarmRequest.newBuilder()
                                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                                .setAlarm(AlarmType.CORRUPT)
                                .setMemberID(
                                        cluster.client(0).statusProbe().getHeader().getMemberId())
                                .build());
        lose(1, 2);
        cluster.takeDown(0);

        assertThat(lattice("lattice recover --config " + cluster.node(0).config()).orThrow().out())
                .doesNotContain("n1 has all that the others have");
        Choice force = advice(0, "--keep n1 ", START, FORCE).getChoices(1);
        assertThat(force.getLossesList()).anyMatch(loss -> loss.contains("CORRUPT alarm"));
        force.getStepsList().stream()
                .flatMap(step -> step.getCommandsList().stream())
                .filter(command -> command.startsWith("lattice force"))
                .forEach(command -> run(0, command));
        assertThat(force.toString()).contains("--allow-corrupt");

        cluster.wipe(0);
        shell("rm -r %s; touch %<s".formatted(CLUSTERS.directory("corrupt-backup")));
        assertThat(advice(0, START, GIVE_UP).getChoices(1).getSteps(0).getText())
                .startsWith("set backup.to to an empty location");
    }

    @Test
    void olderDisksAndAnEmptyStartAreRestored() {
        start("older", 1, 1);
        cluster.takeAllDown();
        shell("cp -a %s %<s.image".formatted(cluster.node(0).directory()));
        cluster.startAll();
        save("newest");
        cluster.takeAllDown();
        shell("rm -r %s; mv %<s.image %<s".formatted(cluster.node(0).directory()));

        assertThat(advice(0, "--keep n1 ", START).toString())
                .contains("revision 3 of tenant acme, which the backup has");
        cluster.startAll();
        grown.lattice("backup", "now").orThrow();
        advice(0, TAKE_OVER, RESTORE);
        follow(advice(0, "--keep backup-1 ", RESTORE).getChoices(0));
        awaitServed("newest");

        lose(0);
        cluster.startAnew(0);
        assertThat(advice(0, "--keep n1 ", TAKE_OVER).getChoices(0).getLosses(0))
                .contains("of tenant acme", ", which the backup has");
        RecoveryAdvice advice = advice(0, RESTORE);
        grown.await("the problem", () -> grown.lattice("status").out().contains("PROBLEM"));
        follow(advice.getChoices(0));
        awaitServed("newest");
    }

    @Test
    void aMajorityThatBeganEmptyIsRestoredWhileTheThirdNodeIsDown() {
        start("empty-majority", 3, 3);
        cluster.takeDown(2);
        lose(0, 1);
        cluster.startAnew(0);
        cluster.startNode(1);
        cluster.awaitReady(1);

        RecoveryAdvice advice = advice(0, RESTORE);
        assertThat(advice.getChoices(0).getCondition()).contains("the data of n3 is lost");
        follow(advice.getChoices(0));
        awaitServed("first");
    }

    @Test
    void aLostGroupAndALostClusterAreRestored() {
        start("groups", 1, 2);
        lose(1);
        follow(advice(1, RESTORE, GIVE_UP).getChoices(0));
        awaitServed("first");

        save("second");
        lose(0, 1);
        follow(advice(0, RESTORE).getChoices(0));
        awaitServed("second");

        lose(1);
        follow(advice(0, START, RESTORE, GIVE_UP).getChoices(2));
        assertThat(grown.get(0, "acme", "key")).isEqualTo("second");
    }

    @Test
    void theFirstGroupFollowsNewAddresses() {
        start("moved-first", 3, 3);
        grown.createGroup("g2", 0, 1, 2);
        grown.move("acme", "g2");
        cluster.takeDown(2);
        move(2);
        follow(advice(2, NEW_ADDRESS).getChoices(0));
        awaitServed("first");

        String former = "127.0.0.1:" + raftPorts.get(2);
        cluster.takeAllDown();
        IntStream.range(0, 3).forEach(this::move);
        IntStream.range(0, 3).forEach(cluster::startNode);
        grown.await(
                "all copies are known",
                () -> {
                    Choice first = advice(0, FORCE).getChoices(0);
                    return first.getTitle().contains("group g2") && first.getCondition().isEmpty();
                });
        Choice force = advice(0, FORCE).getChoices(0);
        assertThat(force.getLossesList())
                .noneMatch(loss -> loss.contains("backup") || loss.contains("last writes"));
        int last = force.getStepsCount() - 2;
        follow(Choice.newBuilder().addAllSteps(force.getStepsList().subList(0, last)).build());
        // As a voter at its former address, n3 would cost g2 its majority.
        grown.await(
                "g2 turns n3 away until its address is announced",
                () -> cluster.process(0).sharedLogText().contains("nothing answers at " + former));
        follow(
                Choice.newBuilder()
                        .addAllSteps(force.getStepsList().subList(last, last + 2))
                        .build());
        awaitServed("first");
    }

    @Test
    void aFurtherGroupFollowsNewAddresses() {
        start("moved-further", 1, 4);
        cluster.takeAllDown();
        move(0);
        move(3);
        IntStream.range(0, 3).forEach(cluster::startNode);
        IntStream.range(0, 3).forEach(cluster::awaitReady);

        assertThat(grown.lattice("node", "add", "n4", "127.0.0.1:" + Ports.free()).err())
                .contains("node n4 is already registered at");
        follow(advice(3, NEW_ADDRESS).getChoices(0));
        awaitServed("first");
    }

    @Test
    void aHeldLevelThatKeepsARestoredTenantClosedIsReported() throws IOException {
        start("held", 1, 1);
        lose(0);
        Files.writeString(
                cluster.node(0).config(),
                "\n[upgrade]\nheld_level = 3\n",
                StandardOpenOption.APPEND);

        Choice restore = advice(0, RESTORE).getChoices(0);
        // The last step is a backup, which fails for the closed tenant.
        follow(restore.toBuilder().removeSteps(restore.getStepsCount() - 1).build());

        cluster.awaitReady();
        grown.await(
                "the status names the cause",
                () -> grown.lattice("status").out().matches("(?s).*PROBLEM.*acme.*held_level.*"));
    }
}
