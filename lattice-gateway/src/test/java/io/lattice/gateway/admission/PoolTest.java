package io.lattice.gateway.admission;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.ref.WeakReference;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// How a node's limit is divided among its tenants.
class PoolTest {
    private static Pool pool(Map<String, Long> given, String... tenants) {
        Pool pool = new Pool(Limit.LEASES, new Capacity(0, given));
        pool.divide(
                IntStream.range(0, tenants.length)
                        .boxed()
                        .collect(Collectors.toMap(i -> i + 1, i -> tenants[i])));
        return pool;
    }

    private static int takeAll(Share share) {
        int taken = 0;
        while (share.tryTake(1)) {
            taken++;
        }
        return taken;
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 100})
    void theOnlyTenantGetsTheWholeLimit(long limit) {
        assertThat(takeAll(pool(Map.of("limits.leases_max", limit), "a").of(1))).isEqualTo(limit);
    }

    private static Share client(Pool pool, int keyspace, int number) {
        return pool.of(keyspace).of(new ClientId("client" + number, "host"));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 10, 1000})
    void aLoneClientGetsTheLimitAndAnotherIsStillServed(long limit) {
        Pool pool = pool(Map.of("limits.leases_max", limit), "a");
        Share busy = client(pool, 1, 1);

        assertThat(takeAll(busy)).isEqualTo(limit);
        boolean served = client(pool, 1, 2).tryTake(1);

        assertThat(served).isEqualTo(limit > 1);
        assertThat(busy.tryTake(1)).isFalse();
    }

    @Test
    void severalBusyClientsStopAtEqualAmountsAndLeaveRoomWithinTheReserve() {
        Pool pool = pool(Map.of("limits.leases_max", 8000L), "a");
        List<Share> busy = IntStream.range(0, 10).mapToObj(i -> client(pool, 1, i)).toList();

        for (int turn = 0; turn < 1000; turn++) {
            busy.forEach(share -> share.tryTake(1));
        }

        assertThat(busy).allMatch(share -> share.usedByClient() / 10 == 87);
        assertThat(takeAll(client(pool, 1, 10))).isGreaterThan(150);
        List<Share> further = IntStream.range(11, 100).mapToObj(i -> client(pool, 1, i)).toList();
        further.forEach(PoolTest::takeAll);
        assertThat(pool.of(1).used()).isLessThanOrEqualTo(9000);
    }

    @Test
    void theClientsOfOneTenantLeaveTheOtherTenantItsReserve() {
        Pool pool = pool(Map.of("limits.leases_max", 1000L), "a", "b");
        Share busy = client(pool, 1, 1);

        assertThat(takeAll(busy)).isEqualTo(750);
        assertThat(takeAll(client(pool, 1, 2))).isEqualTo(49);
        assertThat(takeAll(client(pool, 2, 1))).isEqualTo(250);
    }

    @Test
    void aClientThatHoldsNothingIsForgotten() {
        Pool pool = pool(Map.of("limits.leases_max", 100L), "a");
        WeakReference<Share> idle = new WeakReference<>(client(pool, 1, 1));

        System.gc();

        assertThat(idle.get()).isNull();
    }

    @Test
    void eachTenantKeepsItsReserveAndTheSharedHalfGoesToTheFirst() {
        Pool pool = pool(Map.of("limits.leases_max", 100L), "a", "b");

        assertThat(takeAll(pool.of(1))).isEqualTo(75);
        assertThat(takeAll(pool.of(2))).isEqualTo(25);
        pool.of(1).release(10);
        assertThat(takeAll(pool.of(2))).isEqualTo(10);
        assertThat(pool.of(2).takeOrRefuse(1).getDescription())
                .endsWith(
                        "would have 36 leases, which exceeds its share of the node's limit of 100 (set by limits.leases_max). Try again when the tenant uses fewer, or raise that limit.");
    }

    @Test
    void aTenantBelowItsReserveIsServedEvenIfTheAmountIsLarger() {
        Pool pool = pool(Map.of("limits.leases_max", 100L), "a", "b");
        takeAll(pool.of(1));

        assertThat(pool.of(2).tryTake(40)).isTrue();
        assertThat(pool.of(2).tryTake(1)).isFalse();
    }

    @Test
    void onlyTheUnusedShareOfATenantThatHasLeftIsForgotten() {
        Pool pool = pool(Map.of("limits.leases_max", 100L), "stays", "unused", "holds", "returns");
        WeakReference<Share> unused = new WeakReference<>(pool.of(2));
        pool.of(3).add(7);
        Share referred = pool.of(4);

        pool.divide(Map.of(1, "stays"));

        System.gc();
        assertThat(unused.get()).isNull();
        assertThat(pool.of(3).used()).isEqualTo(7);
        assertThat(pool.of(4)).isSameAs(referred);
    }

    @Test
    void aTenantsOwnKeyBeatsThatOfAllTenants() {
        Pool pool =
                pool(
                        Map.of(
                                "limits.leases_max",
                                100L,
                                "tenants.leases_max",
                                5L,
                                "tenants.tenant.b.leases_max",
                                7L),
                        "a",
                        "b");

        assertThat(takeAll(pool.of(1))).isEqualTo(5);
        assertThat(takeAll(pool.of(2))).isEqualTo(7);
        assertThat(pool.of(1).takeOrRefuse(1).getDescription())
                .endsWith(
                        "5 (set by tenants.leases_max). Try again when the tenant uses fewer, or raise that limit.");
    }

    @Test
    void whatIsStoredCountsWithWhatIsInFlight() {
        Pool pool = pool(Map.of("limits.leases_max", 100L), "a", "b");
        pool.countStored(keyspace -> keyspace == 1 ? 70 : 0);

        assertThat(takeAll(pool.of(2))).isEqualTo(30);
        assertThat(takeAll(pool.of(1))).isZero();
    }

    @Test
    void theDefaultsAllowTheSizesInTheManual() {
        for (Limit limit : List.of(Limit.LEASES, Limit.WATCHERS)) {
            assertThat(limit.defaultFor(1L << 30)).isGreaterThan(1_000_000);
            assertThat(limit.defaultFor(6L << 30)).isGreaterThan(5_000_000);
        }
        assertThat(Limit.STREAMS.defaultFor(1L << 30)).isGreaterThan(15_000);
        assertThat(Limit.connectionsFor(256L << 20)).isEqualTo(10_000);
    }

    /// The sizes are those of the live heap of a node whose pools were filled one after another.
    @ParameterizedTest
    @ValueSource(longs = {96 << 20, 128 << 20})
    void allDefaultsFitASmallHeapTogether(long heap) {
        Map<Limit, Integer> bytesOfOne =
                Map.of(
                        Limit.CALLS, 7_000,
                        Limit.STREAMS, 5_000,
                        Limit.WATCHERS, 450,
                        Limit.LEASES, 120,
                        Limit.KEEPALIVES, 310,
                        Limit.WAITERS, 7_000,
                        Limit.AUTH_BYTES, 1,
                        Limit.TOKENS, 300);
        long ofClients = Limit.connectionsFor(heap) * 15_000L;
        for (var each : bytesOfOne.entrySet()) {
            ofClients += each.getKey().defaultFor(heap) * each.getValue();
        }
        long node = 25 << 20;
        long requests = heap / 4 * 3 / 4;

        assertThat(node + (ofClients + requests) * 9 / 8).isLessThan(heap * 7 / 8);
    }
}
