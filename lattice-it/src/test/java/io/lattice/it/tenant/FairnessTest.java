package io.lattice.it.tenant;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.lattice.it.Clusters;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TenantChannels;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// What a tenant sends beyond its quota costs others nothing: it doesn't get into the log. Prints how the flood shows in another's
/// latency: windows with and without it alternate, and each is compared with the one before it.
@Tag("faults")
class FairnessTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final int WINDOWS = Integer.getInteger("lattice.fairness.windows", 3);
    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final int FLOODERS = 4;

    /// Together the flooders call some times as often as their quota lets them. Without a pause it would be their own CPU, on
    /// the same machine, that shows in the other's latency.
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private static final int QUOTA = 10;

    private static final String TENANTS =
            """
            [tenants.tenant.flood]
            qps_limit = %d
            """
                    .formatted(QUOTA);

    @Test
    void whatIsBeyondATenantsQuotaDoesNotReachTheLog() throws Exception {
        TestCluster lattice = CLUSTERS.plain("lattice", new LatticeKind(TENANTS), 3);
        int leader = lattice.awaitLeader();
        QuietTenant quiet = new QuietTenant(lattice.client(leader).channel());
        ManagedChannel floodChannel =
                NettyChannelBuilder.forAddress(
                                lattice.node(leader).host(), lattice.node(leader).clientPort())
                        .usePlaintext()
                        .build();
        List<Double> calm = new ArrayList<>();
        List<Double> flooded = new ArrayList<>();
        List<Double> ratios = new ArrayList<>();
        Answers answers = new Answers();
        long began = System.nanoTime();
        try {
            Channel flooding = TenantChannels.naming(floodChannel, "flood");
            for (int i = 0; i < WINDOWS; i++) {
                double before = quiet.p99Millis();
                try (Flood _ = new Flood(flooding, answers)) {
                    double during = quiet.p99Millis();
                    calm.add(before);
                    flooded.add(during);
                    ratios.add(during / before);
                }
            }
        } finally {
            floodChannel.shutdownNow();
        }
        long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - began) + 1;
        long served = answers.served.sum();
        long refused = answers.refused.sum();
        System.out.printf(
                "FairnessTest: p99 in ms, calm %s, flooded %s, median of ratios %.2f, served %d, refused %d%n",
                calm, flooded, median(ratios), served, refused);

        assertThat(refused).isPositive();
        assertThat(served).isBetween(1L, QUOTA * (seconds + 1));
        assertThat(answers.revision.get())
                .as("of the tenant, whose store begins at 1")
                .isBetween(1 + served, 1 + served + answers.unknown.sum());
    }

    private static double median(List<Double> values) {
        return values.stream().sorted().skip(values.size() / 2).findFirst().orElseThrow();
    }

    /// Puts and reads, one after the other.
    private static final class QuietTenant {
        private final KVGrpc.KVBlockingStub kv;

        QuietTenant(Channel channel) {
            this.kv = KVGrpc.newBlockingStub(channel);
        }

        double p99Millis() {
            List<Long> nanos = new ArrayList<>();
            long end = System.nanoTime() + WINDOW_NANOS;
            for (long now = System.nanoTime(); now < end; now = System.nanoTime()) {
                if (nanos.size() % 2 == 0) {
                    var _ = kv.put(put("quiet"));
                } else {
                    var _ =
                            kv.range(
                                    RangeRequest.newBuilder()
                                            .setKey(put("quiet").getKey())
                                            .build());
                }
                nanos.add(System.nanoTime() - now);
            }
            nanos.sort(null);
            return nanos.get(nanos.size() * 99 / 100) / 1e6;
        }
    }

    private static PutRequest put(String key) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFrom(new byte[256]))
                .build();
    }

    private static final class Answers {
        private final LongAdder served = new LongAdder();
        private final LongAdder refused = new LongAdder();

        /// Failed for another reason, which an election is.
        private final LongAdder unknown = new LongAdder();

        private final LongAccumulator revision = new LongAccumulator(Math::max, 0);

        void put(KVGrpc.KVBlockingStub kv, String key) {
            try {
                revision.accumulate(kv.put(FairnessTest.put(key)).getHeader().getRevision());
                served.increment();
            } catch (StatusRuntimeException e) {
                boolean overQuota = e.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED;
                (overQuota ? refused : unknown).increment();
            }
        }
    }

    /// Threads that go on calling whatever they are answered.
    private static final class Flood implements AutoCloseable {
        private final List<Thread> threads = new ArrayList<>();
        private volatile boolean over;

        Flood(Channel channel, Answers answers) {
            KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
            for (int i = 0; i < FLOODERS; i++) {
                String key = "flood/" + i;
                threads.add(Thread.ofPlatform().start(() -> flood(kv, key, answers)));
            }
        }

        private void flood(KVGrpc.KVBlockingStub kv, String key, Answers answers) {
            while (!over) {
                answers.put(kv, key);
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }

        @Override
        public void close() throws InterruptedException {
            over = true;
            for (Thread thread : threads) {
                thread.join();
            }
        }
    }
}
