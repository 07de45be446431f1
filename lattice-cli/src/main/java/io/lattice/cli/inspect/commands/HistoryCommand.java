package io.lattice.cli.inspect.commands;

import com.google.common.base.Strings;
import com.google.protobuf.ByteString;
import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.inspect.KeyReads;
import io.lattice.cli.inspect.KeyVersions;
import io.lattice.cli.inspect.RecentChanges;
import io.lattice.cli.inspect.RevisionTimes;
import io.lattice.cli.terminal.OutputFormat;
import io.lattice.proto.console.ChangesQuery;
import io.lattice.proto.console.ChangesView;
import io.lattice.proto.console.VersionsQuery;
import io.lattice.proto.console.VersionsView;
import io.lattice.proto.inspect.ChangeFilter;
import io.lattice.proto.inspect.ChangedKey;
import io.lattice.proto.inspect.RevisionChanges;
import io.lattice.proto.inspect.ScanRevisions;
import io.lattice.server.time.LocalZone;
import io.lattice.server.time.Moments;
import java.io.IOException;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/// Implements `lattice history`.
@Command(
        name = "history",
        sortOptions = false,
        description = {
            "Show the versions of a key or the changes under a prefix, with deletions, times and diffs, newest first.",
            "The history does not record who made a change. The audit log does."
        })
final class HistoryCommand extends InspectCommand {
    private static final int LIMIT_MAX = 10_000;

    @Parameters(paramLabel = "KEY", arity = "0..1", description = "The key, or the prefix.")
    private @Nullable String key;

    @Option(
            names = "--prefix",
            arity = "0..1",
            paramLabel = "PREFIX",
            description = "Show the changes of all keys with this prefix, or with the prefix KEY.")
    private @Nullable String prefix;

    @Option(
            names = "--only",
            paramLabel = "KIND",
            description = "With --prefix, show only keys that were created, updated or deleted.")
    private @Nullable String only;

    @Option(
            names = "--exclude",
            paramLabel = "PREFIX",
            description = "With --prefix, leave out the keys with this prefix. It may be repeated.")
    private List<String> excluded = new ArrayList<>();

    @Option(
            names = {"--revision", "--rev"},
            paramLabel = "N",
            description = "List backwards from this revision (default: the latest).")
    private long revision;

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description =
                    "List backwards from this time, such as 2026-12-26T14:05:00Z or \"10m ago\".")
    private @Nullable String at;

    @Option(
            names = "--limit",
            paramLabel = "N",
            defaultValue = "20",
            description = "Show at most this many revisions (default: ${DEFAULT-VALUE}).")
    private int limit;

    @Option(names = "--full", description = "Do not shorten long values and diffs.")
    private boolean full;

    @Option(names = "--show-secrets", description = "Show Kubernetes' Secrets and private keys.")
    private boolean reveal;

    @Option(
            names = "--show-managed-fields",
            description = "Show the managedFields of Kubernetes' objects.")
    private boolean managedFields;

    @Option(names = "--hex", description = "Keys and prefixes are given in hexadecimal.")
    private boolean hex;

    HistoryCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    protected int run() throws IOException, InterruptedException {
        requireWithin("--limit", limit, 1, LIMIT_MAX);
        requireWithin("--revision", revision, 0, Long.MAX_VALUE);
        ByteString named = bytes(keyOrPrefix(), hex);
        if (named.isEmpty() && !listsPrefix()) {
            throw misused(
                    "no key was given. Name a key, or pass --prefix to see the changes of all keys.");
        }
        ChangeFilter filter = filter();
        Long second = at == null ? null : second(at);
        ClusterAddress address = address();
        try (EtcdClient cluster = new EtcdClient(address)) {
            if (second != null) {
                revision = RevisionTimes.revisionAt(cluster, second);
            }
            KeyReads reads = new KeyReads(cluster, address);
            if (listsPrefix()) {
                showChanges(reads, named, filter);
            } else {
                showVersions(reads, named);
            }
        }
        return ExitCode.OK;
    }

    /// Beside KEY, `--prefix` is a flag as in etcdctl, and may have the value true or false.
    private String keyOrPrefix() {
        if (key == null) {
            return Strings.nullToEmpty(prefix);
        }
        if (prefix != null && !prefix.matches("(?i)|true|false")) {
            throw misused(
                    "the key %s and --prefix %s cannot be used together. Give only one of them."
                            .formatted(key, prefix));
        }
        return key;
    }

    private boolean listsPrefix() {
        return prefix != null && (key == null || !prefix.equalsIgnoreCase("false"));
    }

    private ChangeFilter filter() {
        if (!listsPrefix() && (only != null || !excluded.isEmpty())) {
            throw misused("--only and --exclude can only be used with --prefix");
        }
        if (excluded.contains("")) {
            throw misused(
                    "--exclude needs a prefix that is not empty, because an empty one would hide all keys");
        }
        ChangeFilter.Builder filter = ChangeFilter.newBuilder();
        excluded.forEach(each -> filter.addExcludedPrefixes(bytes(each, hex)));
        if (only != null) {
            if (!only.matches("created|updated|deleted")) {
                throw misused(
                        "invalid value \"%s\" for --only: expected created, updated or deleted"
                                .formatted(only));
            }
            filter.setKind(ChangedKey.Kind.valueOf(only.toUpperCase(Locale.ROOT)));
        }
        return filter.build();
    }

    private long second(String time) {
        if (revision != 0) {
            throw misused("--at and --revision cannot be used together");
        }
        try {
            return Moments.parse(time, ZonedDateTime.now(LocalZone.of(environment())));
        } catch (IllegalArgumentException e) {
            ParameterException misuse = misused("--at: " + e.getMessage());
            misuse.initCause(e);
            throw misuse;
        }
    }

    private VersionsView versions(KeyReads reads, ByteString named, long newest, int most)
            throws IOException, InterruptedException {
        VersionsQuery query =
                VersionsQuery.newBuilder()
                        .setKey(named)
                        .setRevision(newest)
                        .setReveal(reveal)
                        .setManagedFields(managedFields)
                        .build();
        return KeyVersions.of(reads, query, most);
    }

    private void warnIfStale(ScanRevisions revisions) {
        if (revisions.getPossiblyStale()) {
            err().printf(
                            "lattice: warning: this history is possibly stale. It was read from one node without the confirmation of a majority, and that node's data ends at revision %d. Run `lattice status` to check the cluster.%n",
                            revisions.getLatest());
        }
    }

    private void showVersions(KeyReads reads, ByteString named)
            throws IOException, InterruptedException {
        VersionsView view = versions(reads, named, revision, limit);
        warnIfStale(view.getRevisions());
        print(
                view,
                out -> {
                    HistoryText text = new HistoryText(out, columns(), full);
                    view.getVersionsList().forEach(text::version);
                    text.end(view.getVersionsCount(), view.getOlder(), view.getRevisions());
                });
        if (view.getVersionsCount() == 0 && !printsJson()) {
            out().println("lattice: to see the keys that begin with this text, add --prefix");
        }
    }

    private void showChanges(KeyReads reads, ByteString named, ChangeFilter filter)
            throws IOException, InterruptedException {
        ChangesView.Builder view = ChangesView.newBuilder().setOlder(revision);
        do {
            ChangesQuery query =
                    ChangesQuery.newBuilder()
                            .setPrefix(named)
                            .setFilter(filter)
                            .setLastRevision(view.getOlder())
                            .build();
            ChangesView page = RecentChanges.of(reads, query, limit - view.getChangesCount());
            view.addAllChanges(page.getChangesList())
                    .setOlder(page.getOlder())
                    .setRevisions(view.hasRevisions() ? view.getRevisions() : page.getRevisions());
        } while (view.getOlder() != 0 && view.getChangesCount() < limit);
        warnIfStale(view.getRevisions());
        if (printsJson()) {
            OutputFormat.of(spec()).printJson(view);
            return;
        }
        HistoryText text = new HistoryText(out(), columns(), full);
        for (RevisionChanges changes : view.getChangesList()) {
            text.revision(changes);
            for (ChangedKey changed : changes.getKeysList()) {
                text.key(changed);
                if (changed.getKind() != ChangedKey.Kind.DELETED) {
                    versions(reads, changed.getKey(), changes.getRevision(), 1)
                            .getVersionsList()
                            .forEach(text::value);
                }
            }
            text.unlisted(changes);
        }
        text.end(view.getChangesCount(), view.getOlder(), view.getRevisions());
    }
}
