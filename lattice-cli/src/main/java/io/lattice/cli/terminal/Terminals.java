package io.lattice.cli.terminal;

import com.google.common.primitives.Ints;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Gives access to the terminal in which a command runs.
public final class Terminals {
    private static final Logger LOG = LoggerFactory.getLogger(Terminals.class);

    /// The width of output that does not go to a terminal.
    public static final int UNLIMITED = Integer.MAX_VALUE;

    private static final int COLUMNS_MIN = 20;

    private Terminals() {}

    /// Opens the terminal, whose writer does not escape anything.
    public static Terminal open() throws IOException {
        return builder().build();
    }

    private static TerminalBuilder builder() {
        return TerminalBuilder.builder()
                .system(true)
                .provider("ffm")
                .dumb(false)
                .graphemeCluster(false)
                .encoding(StandardCharsets.UTF_8);
    }

    /// Asks for a password without echo, also if the output goes to a pipe. Returns null if the input is no terminal.
    static @Nullable String askPassword(String prompt) {
        try (Terminal terminal =
                builder().systemOutput(TerminalBuilder.SystemOutput.SysErrOrSysOut).build()) {
            boolean echoed = terminal.echo(false);
            try {
                terminal.writer().print(prompt);
                terminal.flush();
                return new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
                        .readLine();
            } finally {
                terminal.echo(echoed);
                terminal.writer().println();
                terminal.flush();
            }
        } catch (IOException | IllegalStateException e) {
            LOG.debug("there is no terminal", e);
            return null;
        }
    }

    /// Returns the variable `COLUMNS`, or else the terminal's width, or else [#UNLIMITED].
    static int columns(Map<String, String> environment) {
        Integer given = Ints.tryParse(environment.getOrDefault("COLUMNS", ""));
        if (given != null) {
            return Math.max(COLUMNS_MIN, given);
        }
        if (!Confirmation.isAtTerminal()) {
            return UNLIMITED;
        }
        try (Terminal terminal = open()) {
            return columns(terminal);
        } catch (IOException | IllegalStateException e) {
            LOG.debug("the terminal's width is not known", e);
            return UNLIMITED;
        }
    }

    /// Returns a terminal's width, or [#UNLIMITED] if it has none.
    public static int columns(Terminal terminal) {
        int columns = terminal.getSize().getColumns();
        return columns == 0 ? UNLIMITED : Math.max(COLUMNS_MIN, columns);
    }
}
