package io.lattice.cli.inspect.commands;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.inspect.SpaceScan;
import io.lattice.cli.terminal.KeyText;
import io.lattice.cli.terminal.ProgressBar;
import io.lattice.cli.terminal.Table;
import io.lattice.proto.console.SpaceView;
import io.lattice.proto.inspect.KeyUsage;
import io.lattice.proto.inspect.PrefixUsage;
import io.lattice.proto.inspect.UsageRequest;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Implements `lattice du`.
@Command(
        name = "du",
        sortOptions = false,
        description = {
            "Show the number of keys, their current size and the size of their history by prefix, largest first.",
            "Each key is counted in only one row: that of its longest prefix within --depth."
        })
final class DuCommand extends InspectCommand {
    private static final int DEPTH_MAX = 32;
    private static final int ROWS_MAX = 100_000;
    private static final int KEYS_LISTED_MAX = 5;

    @Parameters(
            paramLabel = "PREFIX",
            arity = "0..1",
            description = "Only the keys with this prefix (default: all).")
    private String prefix = "";

    @Option(
            names = "--depth",
            paramLabel = "N",
            defaultValue = "2",
            description = "How many levels below the prefix to show (default: ${DEFAULT-VALUE}).")
    private int depth;

    @Option(
            names = "--separator",
            paramLabel = "CHAR",
            defaultValue = "/",
            description =
                    "The character that separates the levels of a key (default: ${DEFAULT-VALUE}).")
    private String separator = "";

    @Option(
            names = "--limit",
            paramLabel = "N",
            defaultValue = "20",
            description = "Show at most this many rows (default: ${DEFAULT-VALUE}).")
    private int limit;

    @Option(names = "--hex", description = "The prefix is given in hexadecimal.")
    private boolean hex;

    DuCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    protected int run() throws IOException, InterruptedException {
        requireWithin("--depth", depth, 0, DEPTH_MAX);
        requireWithin("--limit", limit, 1, ROWS_MAX);
        if (bytes(separator, false).size() != 1) {
            throw misused(
                    "invalid value \"%s\" for --separator: expected one ASCII character"
                            .formatted(separator));
        }
        UsageRequest request =
                UsageRequest.newBuilder()
                        .setPrefix(bytes(prefix, hex))
                        .setSeparator(bytes(separator, false))
                        .setDepth(depth)
                        .build();
        SpaceView view;
        try (EtcdClient cluster = new EtcdClient(address());
                ProgressBar progress = new ProgressBar(err())) {
            view = new SpaceScan(cluster, progress).run(request, limit);
        }
        print(view, out -> print(view, out));
        return ExitCode.OK;
    }

    private void print(SpaceView view, PrintWriter out) {
        int columns = columns();
        Table table =
                new Table("KEYS", "LIVE", "HISTORY", "CHANGES", "PREFIX")
                        .numbers(0, 3)
                        .labelledBy(4);
        view.getPrefixesList()
                .forEach(row ->
                        add(
                                table,
                                row.getUsage(),
                                row.getName().isEmpty() ? "(top level)" : row.getName()));
        if (view.hasRest()) {
            add(table, view.getRest(), "(other prefixes)");
        }
        add(table, view.getTotal(), "(total at revision %d)".formatted(view.getRevision()));
        table.lines(columns).forEach(out::println);
        printKeys(
                out,
                columns,
                new Table("SIZE", "LARGEST KEYS"),
                view.getLargestList(),
                Table::bytes);
        printKeys(
                out,
                columns,
                new Table("CHANGES", "MOST CHANGED KEYS"),
                view.getMostChangedList(),
                Table::count);
        out.println();
        out.println("The sizes are those that clients wrote. A compaction frees the history.");
        out.printf(
                "The whole tenant counts as %s against its quota, because its files are%n",
                Table.bytes(view.getStoredBytes()));
        out.println("compressed, and also hold headers, leases and space that is not yet freed.");
        out.printf(
                "Uncompressed, in a snapshot or in etcd, these keys need at least %s.%n",
                Table.bytes(view.getTotal().getLiveBytes() + view.getTotal().getHistoryBytes()));
        if (view.getApproximate()) {
            out.println("The sums are approximate, because of a compaction or very many prefixes.");
        }
    }

    private static void add(Table table, PrefixUsage row, String name) {
        table.add(
                Table.count(row.getKeys()),
                Table.bytes(row.getLiveBytes()),
                Table.bytes(row.getHistoryBytes()),
                Table.count(row.getChanges()),
                name);
    }

    private static void printKeys(
            PrintWriter out,
            int columns,
            Table table,
            List<KeyUsage> keys,
            LongFunction<String> amount) {
        if (!keys.isEmpty()) {
            keys.stream()
                    .limit(KEYS_LISTED_MAX)
                    .forEach(key ->
                            table.add(amount.apply(key.getAmount()), KeyText.of(key.getKey())));
            out.println();
            table.numbers(0, 0).labelledBy(1).lines(columns).forEach(out::println);
        }
    }
}
