package io.lattice.cli.terminal;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The options that raise the revision, which `etcdutl snapshot restore` has too.
public final class BumpOptions {
    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--bump-revision",
            paramLabel = "N",
            description =
                    "Raise the revision by N, so that it does not go backwards for clients that have seen later revisions. Requires --mark-compacted.")
    private long bump;

    @Option(names = "--mark-compacted", description = "Compact the history at the raised revision.")
    private boolean markCompacted;

    /// Checks the options, and returns the amount or 0.
    public long amount() {
        if (bump < 0 || markCompacted != bump > 0) {
            throw new ParameterException(
                    spec.commandLine(),
                    bump < 0
                            ? "invalid value \"%d\" for --bump-revision: expected a number above 0"
                                    .formatted(bump)
                            : markCompacted
                                    ? "--mark-compacted requires --bump-revision with a number above 0"
                                    : "--bump-revision requires --mark-compacted");
        }
        return bump;
    }
}
