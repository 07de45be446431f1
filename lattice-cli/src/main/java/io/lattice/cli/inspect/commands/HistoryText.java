package io.lattice.cli.inspect.commands;

import io.lattice.cli.terminal.KeyText;
import io.lattice.cli.terminal.Table;
import io.lattice.cli.terminal.Terminals;
import io.lattice.cli.terminal.TextWidth;
import io.lattice.proto.console.VersionView;
import io.lattice.proto.inspect.ChangedKey;
import io.lattice.proto.inspect.KeyVersion;
import io.lattice.proto.inspect.RevisionChanges;
import io.lattice.proto.inspect.ScanRevisions;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.server.time.Moments;
import io.lattice.statemachine.keyspace.Revision;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Prints versions and changes for `lattice history`. Values are indented, so none can pose as a
/// heading.
final class HistoryText {
    private static final int LINES_MAX = 20;
    private static final int COLUMNS_MAX = 300;
    private static final String INDENT = "    ";

    private final PrintWriter out;
    private final int columns;
    private final boolean full;

    /// Creates a printer.
    ///
    /// @param full whether long values are printed whole
    HistoryText(PrintWriter out, int columns, boolean full) {
        this.out = out;
        this.columns = full ? Terminals.UNLIMITED : Math.min(columns, COLUMNS_MAX);
        this.full = full;
    }

    void version(VersionView view) {
        KeyVersion version = view.getVersion();
        KeyValue kv = version.getKv();
        List<String> facts = new ArrayList<>();
        if (version.hasKv()) {
            facts.add(kv.getVersion() == 1 ? "created" : "version " + kv.getVersion());
            facts.add(Table.bytes(view.getValueBytes()));
        } else {
            facts.add("deleted");
        }
        if (kv.getLease() != 0) {
            facts.add("lease %016x".formatted(kv.getLease()));
        }
        heading(version.getRevision(), version.getSecond(), facts);
        value(view);
    }

    void revision(RevisionChanges changes) {
        List<String> facts = new ArrayList<>();
        count(facts, "created", changes.getCreated());
        count(facts, "updated", changes.getUpdated());
        count(facts, "deleted", changes.getDeleted());
        heading(changes.getRevision(), changes.getSecond(), facts);
    }

    private static void count(List<String> facts, String verb, long keys) {
        if (keys > 0) {
            facts.add("%s %s %s".formatted(verb, Table.count(keys), keys == 1 ? "key" : "keys"));
        }
    }

    private void heading(long revision, long second, List<String> facts) {
        out.printf(
                "revision %d  %s%s%n",
                revision,
                second == 0 ? "" : Moments.format(second) + "  ",
                String.join(", ", facts));
    }

    void key(ChangedKey changed) {
        line(
                "  "
                        + changed.getKind().name().toLowerCase(Locale.ROOT)
                        + " "
                        + KeyText.of(changed.getKey()));
    }

    void unlisted(RevisionChanges changes) {
        long more =
                changes.getCreated()
                        + changes.getUpdated()
                        + changes.getDeleted()
                        - changes.getKeysCount();
        if (more > 0) {
            out.println("  and " + Table.count(more) + " more");
        }
    }

    /// Prints a version's diff, or its value if there is no earlier one.
    void value(VersionView view) {
        if (view.getFormat() == VersionView.Format.HIDDEN) {
            out.println(INDENT + "(a Secret or a private key is hidden: --show-secrets shows it)");
            return;
        }
        List<String> lines =
                view.getDiffCount() > 0 ? view.getDiffList() : view.getText().lines().toList();
        lines = lines.stream().map(line -> line.replace("\t", INDENT)).toList();
        if (view.getDiffCount() > 0 && !full) {
            lines = DiffExcerpts.of(lines, Math.max(1, columns - INDENT.length()));
        }
        int shown = full ? lines.size() : Math.min(lines.size(), LINES_MAX);
        lines.subList(0, shown).forEach(line -> line(INDENT + line));
        if (shown < lines.size()) {
            out.printf(
                    "%s(%s more lines: --full shows them)%n",
                    INDENT, Table.count((long) lines.size() - shown));
        } else if (view.getCut() && view.getDiffCount() == 0) {
            out.println(INDENT + "(the value is truncated: --json has the whole value)");
        }
    }

    private void line(String text) {
        out.println(TextWidth.shortened(text, columns));
    }

    /// Says why the list ends.
    ///
    /// @param older the revision at which it continues, or 0
    void end(int listed, long older, ScanRevisions revisions) {
        if (older != 0) {
            out.println("lattice: --revision " + older + " shows older changes");
        } else if (revisions.getOldest() > Revision.EMPTY) {
            out.println(
                    "lattice: "
                            + (listed == 0 ? "nothing was found; " : "")
                            + "the history up to revision "
                            + revisions.getOldest()
                            + " is compacted");
        } else if (listed == 0) {
            out.println("lattice: nothing was found in the history");
        }
    }
}
