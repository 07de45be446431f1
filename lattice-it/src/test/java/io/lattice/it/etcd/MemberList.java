package io.lattice.it.etcd;

import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import java.time.Duration;
import java.util.function.Supplier;

/// What `etcdctl member list` prints.
final class MemberList {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final String EMPTY_COLUMN = ", , ";

    private MemberList() {}

    /// Once all members have told their names and client URLs: the first ones answer before that. Without the ids, which no two
    /// clusters share, and sorted by the rest.
    static String complete(Supplier<Command.Result> list) {
        Await.until(
                "all members have told of themselves",
                LIMIT,
                () -> !list.get().orThrow().out().contains(EMPTY_COLUMN),
                () -> list.get().out());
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
