package io.lattice.it.differential;

import com.google.protobuf.Message;
import io.lattice.it.cluster.TestCluster;
import java.util.concurrent.CompletableFuture;

/// Adapts a [TestCluster] to the [Store] interface of the differential tests.
public record ClusterStore(String name, TestCluster cluster) implements Store {
    @Override
    public int members() {
        return cluster.size();
    }

    @Override
    public CompletableFuture<StoreReply> send(int member, Call call, Message request) {
        return call.send(cluster.client(member).channel(), request);
    }

    @Override
    public String toString() {
        return name;
    }
}
