package io.lattice.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.lattice.cli.terminal.Subcommand;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/// The rules that hold for every command.
final class CommandRulesTest {
    private static final List<String> TIMEOUTS = List.of("--command-timeout", "--dial-timeout");
    private static final List<String> TRANSPORT =
            List.of(
                    "--keepalive-time",
                    "--keepalive-timeout",
                    "--insecure-transport",
                    "--insecure-skip-tls-verify",
                    "--tls-server-name");
    private static final NodeRunner RUNNER = new NodeRunner(new NodeStarter(), new FakeProcess());
    private static final Subcommand COMMANDS = LatticeCommand.commands(Map.of(), RUNNER);
    private static final CommandLine LATTICE =
            LatticeCommand.commandLine(
                    new PrintWriter(Writer.nullWriter()),
                    new PrintWriter(Writer.nullWriter()),
                    COMMANDS,
                    List.of());

    private record Run(int exit, String out, String err) {}

    private static List<String> words(String line) {
        return Splitter.on(' ').omitEmptyStrings().splitToList(line.replaceFirst("^lattice", ""));
    }

    private static Run run(String line) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exit =
                Main.run(
                        new PrintWriter(out, true),
                        new PrintWriter(err, true),
                        Map.of(),
                        RUNNER,
                        words(line).toArray(String[]::new));
        return new Run(exit, out.toString(), err.toString());
    }

    private static Stream<CommandSpec> leaves(CommandLine command) {
        return command.getSubcommands().isEmpty()
                ? Stream.of(command.getCommandSpec())
                : command.getSubcommands().values().stream().flatMap(CommandRulesTest::leaves);
    }

    static Stream<CommandSpec> commands() {
        return leaves(LATTICE).filter(command -> !command.helpCommand());
    }

    private static CommandSpec parse(String line) {
        return LATTICE.parseArgs(
                        ArgumentOrder.commandFirst(COMMANDS, words(line)).toArray(String[]::new))
                .asCommandLineList()
                .getLast()
                .getCommandSpec();
    }

    @ParameterizedTest
    @MethodSource("commands")
    void theHelpHasExamplesThatParse(CommandSpec command) {
        List<String> examples = HelpPages.examples(command);

        assertThat(examples).isNotEmpty().map(CommandRulesTest::parse).containsOnly(command);
        assertThat(run(command.qualifiedName() + " --help").out())
                .startsWith("Usage: " + command.qualifiedName())
                .contains("Examples:", examples.getFirst());
    }

    @ParameterizedTest
    @MethodSource("commands")
    void theOptionsAreEtcdctlsAndMayStandBeforeTheCommand(CommandSpec command) {
        Set<String> options = command.optionsMap().keySet();
        String before = LatticeCommand.hasResult(command.commandLine()) ? "-w json --json" : "";
        if (options.contains("--endpoints") || options.contains("--from-cacert")) {
            before += " --command-timeout 5s --dial-timeout=2s";
            assertThat(options).containsAll(TIMEOUTS);
            // These commands connect as a node does to its control plane.
            if (!command.parent().name().equals("cp")) {
                assertThat(options).containsAll(TRANSPORT).containsAnyOf("--user", "--from-user");
            }
        }

        assertThat(parse(HelpPages.examples(command).getFirst().replaceFirst("lattice", before)))
                .isSameAs(command);
        assertThat(options.contains("--rev")).isEqualTo(options.contains("--revision"));
        assertThat(options.contains("-y")).isEqualTo(options.contains("--yes"));
        assertThat(command.options())
                .filteredOn(option -> List.of("FILE", "DIR").contains(option.paramLabel()))
                .as("options whose values the shell completes")
                .map(OptionSpec::type)
                .allMatch(Path.class::equals);
    }

    @ParameterizedTest
    @MethodSource("commands")
    void aMistakeTakesOneLineAndRepeatsNoPassword(CommandSpec command) {
        Run run =
                run(
                        HelpPages.examples(command)
                                .getFirst()
                                .replace(
                                        command.qualifiedName(),
                                        command.qualifiedName() + " --pasword=hunter2"));

        assertThat(run.exit()).isEqualTo(2);
        assertThat(run.out()).isEmpty();
        assertThat(run.err())
                .hasLineCount(1)
                .contains("--pasword", command.qualifiedName() + " --help")
                .doesNotContain("hunter2");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                            statsu                      | unknown command "statsu". Did you mean "status"? See `lattice --help`.
                            stauts                      | unknown command "stauts". Did you mean "status"? See `lattice --help`.
                            help stauts                 | unknown command "stauts". Did you mean "status"? See `lattice --help`.
                            --endpoints a:1 tenant lisst | unknown command "lisst". Did you mean "list"? See `lattice tenant --help`.
                            member list                 | unknown command "member". Use `etcdctl member`, which works with Lattice. See `lattice --help`.
                    snapshot save               | unknown command "save". Use `etcdctl snapshot save`, which works with Lattice. See `lattice snapshot --help`.
                    zz --help                   | unknown command "zz". See `lattice --help`.
                            password=hunter2            | unknown command "password". See `lattice --help`.
                            status --endpoint a:1       | unknown option "--endpoint". Did you mean "--endpoints"? See `lattice status --help`.
                            completion fish             | invalid value "fish" for SHELL: expected bash or zsh. See `lattice completion --help`.
                            status now                  | unexpected argument "now". See `lattice status --help`.
                    """)
    void aMistypedWordGetsTheNearestName(String line, String message) {
        assertThat(run(line)).isEqualTo(new Run(2, "", "lattice: " + message + "\n"));
    }

    @Test
    void onlyTheNamedCommandsParserIsBuilt() {
        assertThat(leaves(COMMANDS.parser(words("tenant list --json"))))
                .map(CommandSpec::qualifiedName)
                .containsExactly("lattice tenant list");
    }

    @Test
    void theCommandHelpPrintsTheSamePagesAsTheOption() {
        for (String command : List.of("start", "status", "tenant create", "snapshot restore")) {
            assertThat(run("help " + command)).isEqualTo(run(command + " --help"));
        }
    }

    @Test
    void theMainHelpPutsEveryCommandIntoOneGroup() {
        assertThat(HelpPages.GROUPS)
                .flatMap(HelpPages.Group::commands)
                .containsExactlyInAnyOrderElementsOf(LATTICE.getSubcommands().keySet());
        assertThat(run("--help").out())
                .containsSubsequence("Inspect a cluster:", "status", "Examples:");
    }

    @Test
    void withJsonTheOutputIsOneDocumentThatIncludesFalse() {
        Run run = run("config -wjson check missing.toml");

        assertThat(run.out()).isEqualTo("{\"succeeded\":false}\n");
        assertThat(run.err()).contains("the configuration file does not exist");
        assertThat(run("version --json").out()).hasLineCount(1).contains("\"etcd_api\":\"3.7");
    }
}
