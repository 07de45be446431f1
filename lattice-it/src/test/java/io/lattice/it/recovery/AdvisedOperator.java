package io.lattice.it.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.cluster.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Does what `lattice recover` prints, until there is nothing to recover. It knows only the members' addresses, the
/// service's variables, which disks are intact, and what the logs of stopped nodes say.
final class AdvisedOperator {
    private static final int CHOICES_MAX = 5;
    private static final String DONE = "There is nothing to recover";
    private static final Pattern STEP =
            Pattern.compile(
                    "(?m)^  \\d+\\. (?:On ((?:n\\d(?:, | and )?)+)|As an administrator), (.*):((?:\\n {7}.*)*)");

    private static final Pattern UNREAD =
            Pattern.compile("accept losing that data, run: .*(--without \\S+ )");
    private static final Pattern PASSING =
            Pattern.compile(
                    "serve by itself|should elect a leader|open its data soon|is rejoining|repairing itself");

    /// How long the operator waits if the advice says that the nodes may get on by themselves.
    private static final Duration PATIENCE = Duration.ofSeconds(15);

    /// The texts of the choices that were followed.
    final List<String> followed = new ArrayList<>();

    private final AdvisedMachines machines;
    private int asked;
    private final Set<Integer> intact;
    private final Random random;
    private String variables = "";
    private String members = "";
    private String without = "";

    AdvisedOperator(AdvisedMachines machines, int asked, Set<Integer> intact, long seed) {
        this.machines = machines;
        this.asked = asked;
        this.intact = new HashSet<>(intact);
        this.random = new Random(seed);
    }

    void recover() {
        for (String advice = ask(); !advice.contains(DONE); advice = ask()) {
            assertThat(followed).as(advice).hasSizeLessThan(CHOICES_MAX);
            Matcher unread = UNREAD.matcher(advice);
            if (choices(advice).stream().noneMatch(this::applies) && unread.find()) {
                without = unread.group(1);
                continue;
            }
            without = "";
            if (advice.contains("you have to choose one") && !unread.find(0)) {
                List<String> choices = choices(advice);
                String picked = choices.get(random.nextInt(choices.size()));
                advice =
                        machines.run(asked, variables + picked.lines().toList().getLast().strip())
                                .orThrow()
                                .out();
            }
            follow(choices(advice).stream().filter(this::applies).findFirst().orElseThrow());
        }
    }

    /// Repeats the command with what it asks for, until it has come to a result.
    private String ask() {
        long patientUntil = System.nanoTime() + PATIENCE.toNanos();
        String[] advice = {""};
        Await.until(
                "there is advice",
                AdvisedMachines.LIMIT,
                () -> {
                    asked = machines.callingForAdvice().orElse(asked);
                    advice[0] =
                            machines.run(
                                            asked,
                                            "%slattice recover %s%s"
                                                    .formatted(
                                                            variables,
                                                            members + without,
                                                            machines.options(asked)))
                                    .orThrow()
                                    .out();
                    String before = variables + members;
                    if (advice[0].contains("with --members")) {
                        members =
                                "--members " + machines.list(AdvisedMachines.NODES, "", ",") + " ";
                    }
                    if (advice[0].contains("set that here too")) {
                        variables = machines.variables();
                    }
                    boolean waits =
                            PASSING.matcher(advice[0]).find()
                                    && System.nanoTime() - patientUntil < 0;
                    return before.equals(variables + members)
                            && !waits
                            && (advice[0].contains(DONE)
                                    || UNREAD.matcher(advice[0]).find()
                                    || !choices(advice[0]).isEmpty());
                },
                () -> advice[0] + machines.logTails());
        return advice[0];
    }

    private static List<String> choices(String advice) {
        return Pattern.compile("\n\n")
                .splitAsStream(advice)
                .filter(part -> part.startsWith("Choice "))
                .toList();
    }

    private boolean applies(String choice) {
        String title = choice.lines().findFirst().orElseThrow();
        return !title.contains(": Start ")
                || !choice.contains("only if")
                || (choice.contains("not just refused to start") && !followed.contains(choice))
                || intact.containsAll(nodesIn(title));
    }

    static List<Integer> nodesIn(String text) {
        return Pattern.compile("\\bn(\\d)\\b")
                .matcher(text)
                .results()
                .map(found -> Integer.parseInt(found.group(1)))
                .toList();
    }

    private void follow(String choice) {
        followed.add(choice);
        for (MatchResult step : STEP.matcher(choice).results().toList()) {
            List<String> commands = step.group(3).lines().skip(1).map(String::strip).toList();
            if (step.group(1) == null) {
                commands.forEach(command -> machines.until(asked, command));
                continue;
            }
            for (int node : nodesIn(step.group(1))) {
                machines.configure(node, step.group(2));
                commands.forEach(command -> run(node, machines.adapted(command, node)));
            }
        }
    }

    private void run(int node, String command) {
        if (command.startsWith("systemctl stop")) {
            machines.stop(node);
        } else if (command.startsWith("systemctl start")) {
            machines.start(node);
            machines.awaitStarted(node);
            intact.add(node);
        } else if (command.startsWith("lattice recover")) {
            machines.until(node, "%s | grep 'n%d leads it'".formatted(command, node));
        } else {
            machines.run(node, command).orThrow();
        }
    }
}
