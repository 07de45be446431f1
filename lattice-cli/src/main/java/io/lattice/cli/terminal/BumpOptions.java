package io.lattice.cli.terminal;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The options that say by how much a command raises the revision of data that goes back in time.
/// `etcdutl snapshot restore` has them too, but raises nothing by default.
public final class BumpOptions {
    /// The number of revisions that clients may have seen beyond every surviving copy.
    public static final long MARGIN = 1_000_000_000;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--bump-revision",
            paramLabel = "N",
            description =
                    "Raise the revision by N and compact the history, so that clients which have seen later revisions read their keys again (default: "
                            + MARGIN
                            + "). 0 keeps the revision and the history.")
    private @Nullable Long bump;

    @Option(
            names = "--mark-compacted",
            description =
                    "Accepted for compatibility with etcdutl. Raising the revision always compacts the history.")
    private boolean markCompacted;

    /// Returns an amount that leads well above a revision which is known to lie ahead by a gap. It is rounded, so that
    /// nodes which restore from a growing backup get the same one.
    public static long above(long gap) {
        return (1 + (Math.max(0, gap) + MARGIN / 2) / MARGIN) * MARGIN;
    }

    /// Checks that an amount is 0, or leads above a tenant's highest known revision.
    public static void requireAbove(
            long bump, String tenant, long restored, long highest, String advice)
            throws IOException {
        long gap = highest - restored;
        if (bump > 0 && bump <= gap) {
            throw new IOException(
                    "--bump-revision %d is too small: it must be more than %d, because tenant %s is restored at revision %d but had already reached revision %d. To keep the same margin above that revision, pass --bump-revision %d%s."
                            .formatted(bump, gap, tenant, restored, highest, gap + bump, advice));
        }
    }

    /// Returns whether one of the options was passed.
    public boolean isGiven() {
        return bump != null || markCompacted;
    }

    /// Checks the options, and returns the amount.
    public long amount() {
        return amount(0);
    }

    /// Checks the options, and returns the given amount, or else one that leads [#above] a gap.
    public long amount(long gap) {
        if (bump == null) {
            return above(gap);
        }
        if (bump < 0 || (bump == 0 && markCompacted)) {
            throw new ParameterException(
                    spec.commandLine(),
                    bump < 0
                            ? "invalid value \"%d\" for --bump-revision: expected 0 or more"
                                    .formatted(bump)
                            : "--mark-compacted and --bump-revision 0 cannot be used together");
        }
        return bump;
    }
}
