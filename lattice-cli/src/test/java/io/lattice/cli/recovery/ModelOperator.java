package io.lattice.cli.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.lattice.proto.recovery.GroupLayout;
import io.lattice.proto.recovery.NodeSurvey;
import io.lattice.proto.recovery.RecoveryAdvice;
import io.lattice.proto.recovery.RecoveryAdvice.Choice;
import io.lattice.server.node.JoinSettings;
import io.lattice.server.node.SurveyedCluster;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// Follows the first feasible choice of `lattice recover` on a [ModelSite], until there is nothing to recover.
record ModelOperator(ModelSite site) {
    private static final int CHOICES_MAX = 4;
    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final NodeCommands COMMANDS =
            new NodeCommands(
                    "--config FILE",
                    "--config FILE",
                    new JoinSettings(false, "http"),
                    false,
                    "",
                    ".old");

    void recover() throws Exception {
        for (int choices = 0; ; choices++) {
            if (site.nodes() > 1 && !site.isEntitled()) {
                // A real node finds out within seconds whether it may use the backup.
                site.backUp(false);
            }
            RecoveryAdvice advice = new Advisor(survey(), site.points(), COMMANDS).advise();
            String text = String.join("\n", AdviceText.lines(advice));
            assertThat(text).doesNotContainPattern(" (life|timeline|owner)");
            if (text.contains("There is nothing to recover")) {
                break;
            }
            assertThat(choices).as(text).isLessThan(CHOICES_MAX);
            // The lost nodes cannot be started with their data.
            follow(
                    advice.getChoicesList().stream()
                            .filter(choice -> choice.getKind() != Choice.Kind.START)
                            .findFirst()
                            .orElseThrow(() -> new AssertionError(text)),
                    text);
        }
        assertThat(site.nodes()).isEqualTo(NODES.size());
        assertThat(SurveyedGroup.refusals(site.copy())).isEmpty();
    }

    private void follow(Choice choice, String text) throws Exception {
        String command =
                choice.getStepsList().stream()
                        .flatMap(step -> step.getCommandsList().stream())
                        .filter(line -> line.startsWith("lattice "))
                        .findFirst()
                        .orElse("");
        switch (choice.getKind()) {
            case REPLACE_DISK -> site.replaceNodes();
            case RESTORE ->
                    assertThat(site.restore(command.replaceAll("^.*FILE| --data-dir \\S+", "")))
                            .as(text)
                            .matches(ModelMachine.Result::succeeded);
            case FORCE -> site.forceCurrent(Long.parseLong(command.replaceAll("\\D", "")));
            case TAKE_OVER -> {
                assertThat(site.hasAllSaved()).as(text).isTrue();
                site.backUp(true);
            }
            default -> throw new AssertionError(text);
        }
        assertThat(site.hasAllSaved()).as(text).isTrue();
    }

    private SurveyedCluster survey() {
        GroupLayout layout =
                GroupLayout.newBuilder()
                        .addAllVoters(NODES)
                        .putAllAddresses(Maps.toMap(NODES, id -> id + ":2380"))
                        .build();
        SortedMap<String, NodeSurvey> nodes = new TreeMap<>();
        for (String id : NODES.subList(0, Math.max(1, site.nodes()))) {
            NodeSurvey.Builder node =
                    NodeSurvey.newBuilder()
                            .setNodeId(id)
                            .setRaftAddress(id + ":2380")
                            .setDataDir("/data")
                            .setWalDir("/wal")
                            .putGroups("g1", layout);
            if (site.nodes() > 0) {
                node.setRunning(true)
                        .putCopies(
                                "g1",
                                site.copy().toBuilder()
                                        .setLeads(site.nodes() > 1 && nodes.isEmpty())
                                        .build());
            }
            nodes.put(id, node.build());
        }
        return new SurveyedCluster("n1", nodes, Map.of(), List.of());
    }
}
