package io.lattice.it.failover;

import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Puts keys on one node by running one etcdctl process per put. It always uses the tenant of calls
/// without a tenant header. Only one thread may use it.
final class EtcdctlClient implements PutClient {
    private static final Pattern REVISION = Pattern.compile("\"revision\":(\\d+)");

    /// Bounds etcdctl's retries with growing backoff against a closed port, because the round waits
    /// for its result.
    private static final String LIMIT = "--command-timeout=5s";

    private final Etcdctl etcdctl;

    EtcdctlClient(Target target) {
        etcdctl = new Etcdctl(target.url(), target.tls());
    }

    @Override
    public Result put(String key, long number) {
        Command.Result result =
                etcdctl.run("put", key, Long.toString(number), "--write-out=json", LIMIT);
        Matcher revision = REVISION.matcher(result.out());
        if (result.exit() == 0 && revision.find()) {
            return Result.acknowledged(Long.parseLong(revision.group(1)));
        }
        // etcdctl's messages do not distinguish a refused connection from a broken one, so every
        // error that is not from the server is ambiguous.
        String error = result.err().lines().reduce("", (before, line) -> line);
        return Result.error(error.replace("Connection refused", "connection refused"));
    }

    @Override
    public void close() {}
}
