package io.lattice.it.members;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.lattice.it.Pace;
import io.lattice.it.cluster.NodeClient;
import io.lattice.proto.etcdserverpb.PutRequest;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;

/// One client that puts key after key, and remembers what was acknowledged.
final class LightLoad implements AutoCloseable {
    private static final long SECONDS = 10;

    private final Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
    private final AtomicReference<NodeClient> node;
    private final Thread thread;
    private volatile boolean over;

    LightLoad(NodeClient first) {
        this.node = new AtomicReference<>(first);
        this.thread = Thread.ofPlatform().name("light-load").start(this::run);
    }

    private void run() {
        for (int i = 0; !over; i++) {
            String key = "load/%06d".formatted(i);
            try {
                var _ =
                        node.get()
                                .kv(SECONDS)
                                .put(
                                        PutRequest.newBuilder()
                                                .setKey(ByteString.copyFromUtf8(key))
                                                .build());
                acknowledged.add(key);
            } catch (StatusRuntimeException unknown) {
                // Applied or not: nobody was told that it was.
            }
            Pace.keep();
        }
    }

    /// From now on the client goes to another node.
    void goTo(NodeClient other) {
        node.set(other);
    }

    int count() {
        return acknowledged.size();
    }

    /// Ends it.
    ///
    /// @return the keys whose puts were acknowledged
    Iterable<String> end() throws InterruptedException {
        over = true;
        thread.join();
        return acknowledged;
    }

    @Override
    public void close() {
        over = true;
    }
}
