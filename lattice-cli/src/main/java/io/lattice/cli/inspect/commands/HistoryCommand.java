package io.lattice.cli.inspect.commands;

import com.google.protobuf.ByteString;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.inspect.KeyVersions;
import io.lattice.cli.inspect.RecentChanges;
import io.lattice.gateway.wire.JsonText;
import io.lattice.proto.console.ChangesQuery;
import io.lattice.proto.console.ChangesView;
import io.lattice.proto.console.VersionsQuery;
import io.lattice.proto.console.VersionsView;
import io.lattice.proto.inspect.ChangedKey;
import io.lattice.proto.inspect.RevisionChanges;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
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

    @Parameters(paramLabel = "KEY", description = "The key, or the prefix.")
    private String key = "";

    @Option(names = "--prefix", description = "Show the changes of all keys with this prefix.")
    private boolean prefix;

    @Option(
            names = {"--revision", "--rev"},
            paramLabel = "N",
            description = "Begin at this revision (default: the latest).")
    private long revision;

    @Option(
            names = "--limit",
            paramLabel = "N",
            defaultValue = "20",
            description = "The most revisions (default: ${DEFAULT-VALUE}).")
    private int limit;

    @Option(names = "--full", description = "Do not shorten long values and diffs.")
    private boolean full;

    @Option(names = "--show-secrets", description = "Show the values of Kubernetes' Secrets.")
    private boolean reveal;

    @Option(names = "--hex", description = "The key is given in hexadecimal.")
    private boolean hex;

    HistoryCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    protected int run() throws IOException, InterruptedException {
        requireWithin("--limit", limit, 1, LIMIT_MAX);
        requireWithin("--revision", revision, 0, Long.MAX_VALUE);
        ByteString named = bytes(key, hex);
        if (named.isEmpty() && !prefix) {
            throw misused("KEY: found nothing; allowed a key, or --prefix for all keys");
        }
        try (EtcdClient cluster = new EtcdClient(address())) {
            if (prefix) {
                showChanges(cluster, named);
            } else {
                showVersions(cluster, named);
            }
        }
        return ExitCode.OK;
    }

    private VersionsView versions(EtcdClient cluster, ByteString named, long at, int most)
            throws IOException, InterruptedException {
        return KeyVersions.of(
                cluster,
                VersionsQuery.newBuilder().setKey(named).setRevision(at).setReveal(reveal).build(),
                most);
    }

    private void showVersions(EtcdClient cluster, ByteString named)
            throws IOException, InterruptedException {
        VersionsView view = versions(cluster, named, revision, limit);
        print(
                view,
                out -> {
                    HistoryText text = new HistoryText(out, columns(), full);
                    view.getVersionsList().forEach(text::version);
                    text.end(view.getVersionsCount(), view.getOlder(), view.getRevisions());
                });
    }

    private void showChanges(EtcdClient cluster, ByteString named)
            throws IOException, InterruptedException {
        ChangesView.Builder view = ChangesView.newBuilder().setOlder(revision);
        do {
            ChangesQuery query =
                    ChangesQuery.newBuilder()
                            .setPrefix(named)
                            .setLastRevision(view.getOlder())
                            .build();
            ChangesView page = RecentChanges.of(cluster, query, limit - view.getChangesCount());
            view.addAllChanges(page.getChangesList())
                    .setOlder(page.getOlder())
                    .setRevisions(view.hasRevisions() ? view.getRevisions() : page.getRevisions());
        } while (view.getOlder() != 0 && view.getChangesCount() < limit);
        if (printsJson()) {
            out().println(JsonText.of(view));
            return;
        }
        HistoryText text = new HistoryText(out(), columns(), full);
        for (RevisionChanges changes : view.getChangesList()) {
            text.revision(changes);
            for (ChangedKey changed : changes.getKeysList()) {
                text.key(changed);
                if (changed.getKind() != ChangedKey.Kind.DELETED) {
                    versions(cluster, changed.getKey(), changes.getRevision(), 1)
                            .getVersionsList()
                            .forEach(text::value);
                }
            }
            text.unlisted(changes);
        }
        text.end(view.getChangesCount(), view.getOlder(), view.getRevisions());
    }
}
