package io.lattice.it;

import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import java.time.Duration;
import java.util.function.Supplier;

/// What `etcdctl member list` prints. The first members of a cluster answer before all have told their names and client URLs.
public final class MemberList {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final String EMPTY_COLUMN = ", , ";

    private MemberList() {}

    /// Waits until all members have told of themselves.
    public static void awaitComplete(Supplier<Command.Result> list) {
        Await.until(
                "all members have told of themselves",
                LIMIT,
                () -> !list.get().orThrow().out().contains(EMPTY_COLUMN),
                () -> list.get().out());
    }

    /// The list once it is complete: without the ids, which no two clusters share, and sorted by the rest.
    public static String complete(Supplier<Command.Result> list) {
        awaitComplete(list);
        return list.get()
                .orThrow()
                .out()
                .lines()
                .map(line -> line.substring(line.indexOf(',')))
                .sorted()
                .toList()
                .toString();
    }
}
