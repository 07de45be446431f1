package io.lattice.cli.recovery;

import io.lattice.proto.recovery.RecoveryAdvice.Choice;
import io.lattice.proto.recovery.RecoveryAdvice.Step;
import io.lattice.proto.recovery.RecoveryAdviceOrBuilder;
import java.util.ArrayList;
import java.util.List;

/// Lays the advice of `lattice recover` out for a terminal.
final class AdviceText {
    private AdviceText() {}

    static List<String> lines(RecoveryAdviceOrBuilder advice) {
        List<String> lines = new ArrayList<>(advice.getFindingsList());
        for (int index = 0; index < advice.getChoicesCount(); index++) {
            lines.addAll(lines(index + 1, advice.getChoices(index)));
        }
        if (advice.getChoicesCount() > 0) {
            lines.add("");
            lines.add(
                    "Nothing was changed. Follow one choice, and finish each step on all its nodes before the next.");
            lines.add(
                    "Adapt the commands for a node whose paths differ from this one's, or that runs without systemd.");
            lines.add("Then run this command again, until there is nothing to recover.");
        }
        return lines;
    }

    private static List<String> lines(int number, Choice choice) {
        List<String> lines =
                new ArrayList<>(List.of("", "Choice %d: %s.".formatted(number, choice.getTitle())));
        if (!choice.getCondition().isEmpty()) {
            lines.add("  Choose it only if " + choice.getCondition() + ".");
        }
        if (choice.getLossesCount() == 0) {
            lines.add("  It loses nothing.");
        }
        choice.getLossesList().forEach(loss -> lines.add("  It loses " + loss + "."));
        for (int index = 0; index < choice.getStepsCount(); index++) {
            Step step = choice.getSteps(index);
            String where =
                    step.getNodesCount() == 0
                            ? "As an administrator"
                            : "On " + Phrases.list(step.getNodesList());
            lines.add("  %d. %s, %s:".formatted(index + 1, where, step.getText()));
            step.getCommandsList().forEach(command -> lines.add("       " + command));
        }
        return lines;
    }
}
