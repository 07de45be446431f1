package io.lattice.it;

import io.lattice.it.cluster.Await;
import java.time.Duration;
import java.util.concurrent.Callable;

/// etcd answers before it has decided on the versions of its cluster and its storage. For up to some seconds after a start it names
/// older ones, or none.
public final class EtcdVersions {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final String DECIDED = "\"etcdcluster\":\"3.7.0\",\"storage\":\"3.7.0\"";

    private EtcdVersions() {}

    /// @param page asks a member of etcd for `/version`
    public static void awaitDecided(Callable<String> page) {
        Await.until("etcd has decided on its versions", LIMIT, () -> page.call().contains(DECIDED));
    }
}
