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
                    "The life of a cluster whose data is wanted, as lattice backup list shows it (default: the location's owner).")
    private @Nullable String life;

    @Option(
            names = "--skip-timeline",
            paramLabel = "ID",
            split = ",",
            description = "Disregard these timelines.")
    private List<String> skipped = new ArrayList<>();

    @Option(
            names = "--former-owner",
            description = "Give a tenant the data of an erased or earlier tenant of the same name.")
    private boolean formerOwner;

    Selection selection() {
        return new Selection(life, Set.copyOf(skipped), formerOwner);
    }
}
