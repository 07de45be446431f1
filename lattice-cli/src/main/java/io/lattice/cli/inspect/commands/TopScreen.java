package io.lattice.cli.inspect.commands;

import io.lattice.cli.inspect.LoadDimension;
import io.lattice.cli.inspect.LoadRates;
import io.lattice.cli.inspect.LoadSampler;
import io.lattice.cli.terminal.Terminals;
import io.lattice.cli.terminal.TextWidth;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jline.terminal.Attributes;
import org.jline.terminal.Terminal;
import org.jline.utils.InfoCmp.Capability;
import org.jline.utils.NonBlockingReader;

/// Redraws the load every second on the terminal's alternate screen, until the user quits.
final class TopScreen {
    private static final Duration REDRAW_PAUSE = Duration.ofSeconds(1);

    /// The rates are those of the last few samples, so that the rows do not jump.
    private static final int SAMPLES_MAX = 3;

    private static final int ROWS_DEFAULT = 24;
    private static final int CONTROL_C = 3;
    private static final String KEYS =
            "By: c client  n connection  u user  p prefix  t tenant  m method    q quit";

    private final Terminal terminal;
    private final LoadSampler sampler;
    private final Deque<LoadSampler.Sample> samples = new ArrayDeque<>();
    private LoadDimension by;

    private TopScreen(Terminal terminal, LoadSampler sampler, LoadDimension by) {
        this.terminal = terminal;
        this.sampler = sampler;
        this.by = by;
    }

    static void show(LoadSampler sampler, LoadDimension by)
            throws IOException, InterruptedException {
        try (Terminal terminal = Terminals.open()) {
            var _ = terminal.enterRawMode();
            // Control-C arrives as a key, so that the screen is restored.
            Attributes raw = terminal.getAttributes();
            raw.setLocalFlag(Attributes.LocalFlag.ISIG, false);
            terminal.setAttributes(raw);
            terminal.puts(Capability.enter_ca_mode);
            terminal.puts(Capability.cursor_invisible);
            try {
                new TopScreen(terminal, sampler, by).run();
            } finally {
                terminal.puts(Capability.cursor_normal);
                terminal.puts(Capability.exit_ca_mode);
                terminal.flush();
            }
        }
    }

    private void run() throws IOException, InterruptedException {
        long due = System.nanoTime();
        while (true) {
            if (System.nanoTime() - due >= 0) {
                samples.addLast(sampler.sample(REDRAW_PAUSE));
                if (samples.size() > SAMPLES_MAX) {
                    samples.removeFirst();
                }
                due = System.nanoTime() + REDRAW_PAUSE.toNanos();
            }
            draw();
            int key =
                    terminal.reader()
                            .read(
                                    Math.max(
                                            1,
                                            TimeUnit.NANOSECONDS.toMillis(
                                                    due - System.nanoTime())));
            if (key == 'q' || key == CONTROL_C || key == NonBlockingReader.EOF) {
                return;
            }
            by =
                    switch (key) {
                        case 'c' -> LoadDimension.CLIENT;
                        case 'n' -> LoadDimension.CONNECTION;
                        case 'u' -> LoadDimension.USER;
                        case 'p' -> LoadDimension.PREFIX;
                        case 't' -> LoadDimension.TENANT;
                        case 'm' -> LoadDimension.METHOD;
                        default -> by;
                    };
        }
    }

    private void draw() {
        int height =
                terminal.getSize().getRows() == 0 ? ROWS_DEFAULT : terminal.getSize().getRows();
        // A line that fills the last column would lose its last character when the rest is cleared.
        int columns = Terminals.columns(terminal) - 1;
        List<String> lines = new ArrayList<>(List.of(TextWidth.shortened(KEYS, columns)));
        lines.addAll(LoadText.lines(LoadRates.of(List.copyOf(samples), by), by, height, columns));
        terminal.puts(Capability.cursor_home);
        for (String line : lines.subList(0, Math.min(lines.size(), height - 1))) {
            terminal.writer().print(line);
            terminal.puts(Capability.clr_eol);
            terminal.writer().print("\r\n");
        }
        terminal.puts(Capability.clr_eos);
        terminal.flush();
    }
}
