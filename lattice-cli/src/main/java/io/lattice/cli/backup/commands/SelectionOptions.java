package io.lattice.cli.backup.commands;

import io.lattice.cli.backup.restore.Selection;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options that make a [Selection].
final class SelectionOptions {

    @Option(
            names = "--life",
            paramLabel = "ID",
            description =
                    "The incarnation of the cluster whose data to use, as lattice backup list shows it. Each restore or forced recovery of a cluster starts a new incarnation (default: the one that owns the backup location).")
    private @Nullable String life;

    @Option(
            names = "--skip-timeline",
            paramLabel = "ID",
            split = ",",
            description = "Ignore these timelines.")
    private List<String> skipped = new ArrayList<>();

    @Option(
            names = "--former-owner",
            description =
                    "Allow a tenant to receive the data of an erased or earlier tenant with the same name.")
    private boolean formerOwner;

    Selection selection() {
        return new Selection(life, Set.copyOf(skipped), formerOwner);
    }
}
