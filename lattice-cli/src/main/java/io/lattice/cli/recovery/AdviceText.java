package io.lattice.cli.recovery;

import io.lattice.proto.recovery.RecoveryAdvice.Choice;
import io.lattice.proto.recovery.RecoveryAdvice.Step;
import io.lattice.proto.recovery.RecoveryAdviceOrBuilder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/// Lays the advice of `lattice recover` out for a terminal.
final class AdviceText {
    private AdviceText() {}

    /// Returns "a", "a and b" or "a, b and c".
    static String list(Collection<String> items) {
        return String.join(", ", items).replaceFirst(", ([^,]*)$", " and $1");
    }

    static List<String> lines(RecoveryAdviceOrBuilder advice) {
        List<String> lines = new ArrayList<>(CopyTable.lines(advice.getCopiesList()));
        lines.add("");
        lines.addAll(advice.getFindingsList());
        for (int index = 0; index < advice.getChoicesCount(); index++) {
            add(lines, index + 1, advice.getChoices(index));
        }
        if (advice.getChoicesCount() > 0) {
            lines.add("");
            lines.add(
                    "Nothing was changed. Follow one choice, and finish each step on all its nodes before the next.");
            lines.add(
                    "Adapt the commands where a node differs from this one. Then run this command again, until there is nothing to recover.");
        }
        return lines;
    }

    private static void add(List<String> lines, int number, Choice choice) {
        lines.add("");
        lines.add("Choice %d: %s.".formatted(number, choice.getTitle()));
        if (!choice.getCondition().isEmpty()) {
            lines.add("  Choose it only if " + choice.getCondition() + ".");
        }
        if (choice.getLossesCount() == 0
                && choice.getKind() != Choice.Kind.START
                && choice.getKind() != Choice.Kind.NEW_ADDRESS) {
            lines.add("  It loses nothing that a copy in the table has.");
        }
        choice.getLossesList().forEach(loss -> lines.add("  It loses " + loss + "."));
        for (int index = 0; index < choice.getStepsCount(); index++) {
            Step step = choice.getSteps(index);
            List<String> nodes = step.getNodesList();
            String where = nodes.isEmpty() ? "As an administrator" : "On " + list(nodes);
            lines.add("  %d. %s, %s:".formatted(index + 1, where, step.getText()));
            step.getCommandsList().forEach(command -> lines.add("       " + command));
        }
    }
}
