package io.lattice.cli.terminal;

import java.io.BufferedReader;
import java.io.Console;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Set;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// The option `--yes`, and the question that is asked without it.
public final class Confirmation {

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = {"--yes", "-y"},
            description = "Do not ask before changing anything.")
    private boolean yes;

    /// Asks like [#require], but takes no answer from a pipe or a file.
    public void requireAtTerminal(String question) throws IOException {
        if (!yes && !isAtTerminal()) {
            throw new IOException(
                    "nothing was changed, because there is no terminal to ask for confirmation. Run the command in a terminal, or pass --yes.");
        }
        require(question);
    }

    /// Asks for a name to be typed, unless `--yes` is given.
    ///
    /// @throws IOException unless the answer is that name
    public void requireName(String question, String name) throws IOException {
        if (!yes && !ask(question + " ", "the name").equals(name)) {
            throw new IOException(
                    "nothing was changed, because the name that you typed is not \"%s\""
                            .formatted(name));
        }
    }

    /// Asks a question on the standard input, unless `--yes` is given.
    ///
    /// @throws IOException unless the answer is yes
    public void require(String question) throws IOException {
        if (!yes
                && !Set.of("y", "yes")
                        .contains(ask(question + " [y/N] ", "y").toLowerCase(Locale.ROOT))) {
            throw new IOException("nothing was changed, because you did not confirm");
        }
    }

    private String ask(String prompt, String expected) throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        out.print(prompt);
        out.flush();
        String answer =
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
                        .readLine();
        if (answer == null) {
            out.println();
            throw new IOException(
                    "nothing was changed, because the input ended without a confirmation. Type %s to confirm, or pass --yes."
                            .formatted(expected));
        }
        return answer.strip();
    }

    /// Returns whether the command's input and output are a terminal.
    @SuppressWarnings("SystemConsoleNull") // Since Java 25, there is again none without a terminal.
    public static boolean isAtTerminal() {
        Console console = System.console();
        return console != null && console.isTerminal();
    }
}
