package io.lattice.server.cli;

import io.lattice.cli.terminal.OutputFormat;
import io.lattice.statemachine.backup.SnapshotFile;
import io.lattice.statemachine.backup.SnapshotSummary;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// Implements `lattice snapshot status FILE`, which reads and checks a whole snapshot file and
/// prints the same summary as etcdutl.
@Command(
        name = "status",
        description = {
            "Check the whole content of a snapshot file.",
            "It prints the hash, the revision, the number of keys, the size and the version."
        })
final class SnapshotStatusCommand implements Callable<Integer> {
    private static final String[] UNITS = {"B", "kB", "MB", "GB", "TB", "PB"};

    @Spec private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "FILE", description = "The snapshot file.")
    private Path path = Path.of("");

    @Override
    public Integer call() throws IOException {
        SnapshotSummary summary;
        try (SnapshotFile file = SnapshotFile.open(path)) {
            summary = SnapshotSummary.of(file);
        }
        OutputFormat format = OutputFormat.of(spec);
        if (!format.isJson()) {
            spec.commandLine()
                    .getOut()
                    .println(
                            "%x, %d, %d, %s, %s"
                                    .formatted(
                                            summary.hash(),
                                            summary.revision(),
                                            summary.keys(),
                                            size(summary.bytes()),
                                            summary.version()));
        }
        format.printJson(
                "{\"hash\":%d,\"revision\":%d,\"totalKey\":%d,\"totalSize\":%d,\"version\":\"%s\"}"
                        .formatted(
                                Integer.toUnsignedLong(summary.hash()),
                                summary.revision(),
                                summary.keys(),
                                summary.bytes(),
                                summary.version()));
        return Main.DONE;
    }

    /// Formats a byte count in powers of 1,000, with one decimal place below 10 kB, 10 MB and so
    /// on.
    static String size(long bytes) {
        double value = bytes;
        int unit = 0;
        while (value >= 1000) {
            value /= 1000;
            unit++;
        }
        boolean small = unit > 0 && value < 9.95;
        return String.format(Locale.ROOT, small ? "%.1f %s" : "%.0f %s", value, UNITS[unit]);
    }
}
