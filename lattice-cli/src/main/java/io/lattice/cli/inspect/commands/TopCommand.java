package io.lattice.cli.inspect.commands;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.inspect.LoadDimension;
import io.lattice.cli.inspect.LoadRates;
import io.lattice.cli.inspect.LoadSampler;
import io.lattice.cli.inspect.NodeCalls;
import io.lattice.cli.inspect.Nodes;
import io.lattice.cli.past.PastLoad;
import io.lattice.cli.past.Records;
import io.lattice.cli.terminal.Confirmation;
import io.lattice.proto.console.LoadView;
import io.lattice.server.record.RecordFolder;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;

/// Implements `lattice top`.
@Command(
        name = "top",
        sortOptions = false,
        description = {
            "Show which clients put load on the cluster, across all its nodes.",
            "In a terminal, the table is updated every second. Otherwise, or with --seconds or --json, the command measures once and exits. With --at, it shows the heaviest clients of a past time."
        })
final class TopCommand extends InspectCommand {
    private static final int SECONDS_DEFAULT = 3;
    private static final int SECONDS_MAX = 600;
    private static final int ROWS_MAX = 1_000;

    /// Nodes stop counting after ten seconds without a call, so a slow one cannot be waited for longer.
    private static final Duration SAMPLE_WAIT = Duration.ofSeconds(5);

    private static final Duration SAMPLE_PAUSE = Duration.ofSeconds(1);

    @Option(
            names = "--by",
            paramLabel = "WHAT",
            description =
                    "Group the rows by client, connection, user, prefix, tenant or method (default: client).")
    private LoadDimension by = LoadDimension.CLIENT;

    @Option(
            names = "--seconds",
            paramLabel = "N",
            description =
                    "Measure once, for this many seconds (default: "
                            + SECONDS_DEFAULT
                            + ", or 10 with --at).")
    private @Nullable Integer seconds;

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description =
                    "Show the load from a time in the last three days, such as 03:10 or \"2027-01-09 03:10:20\".")
    private @Nullable String at;

    @Option(
            names = "--limit",
            paramLabel = "N",
            defaultValue = "20",
            description =
                    "Show at most this many rows when measuring once (default: ${DEFAULT-VALUE}).")
    private int limit;

    TopCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    protected int run() throws IOException, InterruptedException {
        int measured = Objects.requireNonNullElse(seconds, SECONDS_DEFAULT);
        requireWithin("--limit", limit, 1, ROWS_MAX);
        if (at != null) {
            return showPast(second("--at", at));
        }
        requireWithin("--seconds", measured, 1, SECONDS_MAX);
        try (EtcdClient cluster = new EtcdClient(address())) {
            cluster.requireOneCluster();
        }
        try (Nodes nodes = new Nodes(address())) {
            LoadSampler sampler = new LoadSampler(nodes);
            LoadSampler.Sample first = sampler.sample(SAMPLE_WAIT);
            if (first.responses().isEmpty()) {
                throw new IOException(
                        "no endpoint responds: " + String.join("; ", first.missing()));
            }
            if (seconds == null && !printsJson() && Confirmation.isAtTerminal()) {
                TopScreen.show(sampler, by);
            } else {
                show(measure(sampler, Duration.ofSeconds(measured)));
            }
        }
        return ExitCode.OK;
    }

    private int showPast(long second) throws IOException {
        int length = Objects.requireNonNullElse(seconds, RecordFolder.INTERVAL_SECONDS);
        requireWithin("--seconds", length, 1, Duration.ofDays(3).toSeconds());
        if (by == LoadDimension.CONNECTION) {
            throw misused(PastLoad.NO_CONNECTIONS);
        }
        try (Nodes nodes = new Nodes(address())) {
            show(PastLoad.of(Records.of(new NodeCalls(nodes)), second, length, by));
        }
        return ExitCode.OK;
    }

    private void show(LoadView view) {
        print(view, out -> LoadText.lines(view, by, limit, columns()).forEach(out::println));
    }

    private LoadView measure(LoadSampler sampler, Duration time)
            throws IOException, InterruptedException {
        List<LoadSampler.Sample> samples = new ArrayList<>();
        long end = System.nanoTime() + time.toNanos();
        do {
            Thread.sleep(
                    Duration.ofNanos(
                            Math.clamp(end - System.nanoTime(), 0, SAMPLE_PAUSE.toNanos())));
            samples.add(sampler.sample(SAMPLE_WAIT));
        } while (System.nanoTime() - end < 0);
        return LoadRates.of(samples, by);
    }
}
