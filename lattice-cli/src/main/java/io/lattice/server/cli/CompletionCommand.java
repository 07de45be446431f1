package io.lattice.server.cli;

import java.util.Set;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// Implements `lattice completion`.
@Command(
        name = "completion",
        description = {
            "Print the shell completion script for bash and zsh.",
            "Use it with: source <(lattice completion)"
        })
final class CompletionCommand implements Runnable {
    @Spec private CommandSpec spec = CommandSpec.create();

    @Parameters(
            arity = "0..1",
            paramLabel = "SHELL",
            description = "Either bash or zsh. The script is the same for both.")
    private String shell = "bash";

    @Override
    public void run() {
        if (!Set.of("bash", "zsh").contains(shell)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid value \"%s\" for SHELL: expected bash or zsh".formatted(shell));
        }
        String script = AutoComplete.bash(spec.root().name(), spec.root().commandLine());
        spec.commandLine().getOut().println(script.stripTrailing());
    }
}
