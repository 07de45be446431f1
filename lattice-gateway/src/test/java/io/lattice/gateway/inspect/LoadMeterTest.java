package io.lattice.gateway.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import io.lattice.gateway.admission.Administration;
import io.lattice.gateway.audit.RequestIds;
import io.lattice.gateway.auth.TestTenants;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.inspect.Interval;
import io.lattice.proto.inspect.LoadRequest;
import io.lattice.proto.inspect.LoadResponse;
import io.lattice.proto.inspect.LoadRow;
import io.lattice.proto.inspect.TenantLoad;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LoadMeterTest {
    private static final Viewer OWNER = new Viewer(TestTenants.of(1), Administration.Rank.CLIENT);
    private static final String TENANT = OWNER.tenant().name();

    private long nanos;
    private final LoadMeter meter =
            new LoadMeter("n1", new SlowRequests(Duration.ZERO, new RequestIds()), () -> nanos);

    private LoadResponse since(Viewer viewer, LoadResponse before) {
        nanos += 1_000_000_000;
        return meter.read(viewer, LoadRequest.newBuilder().setFrom(before.getNext()).build());
    }

    private void count(String tenant, String address, String prefix) {
        count(tenant, address, prefix, 10);
    }

    private void count(String tenant, String address, String prefix, int bytes) {
        meter.table()
                .row(
                        new LoadTable.Label(
                                tenant,
                                "",
                                "",
                                "",
                                address,
                                "Put",
                                ByteString.copyFromUtf8(prefix)),
                        bytes)
                .addRequest(bytes);
    }

    @Test
    void theRecordGetsEveryCallOnceWhetherOrNotSomebodyLooks() {
        count(TENANT, "a:1", "/p/");
        LoadResponse first = meter.read(OWNER, LoadRequest.getDefaultInstance());
        count(TENANT, "a:2", "/p/");

        TenantLoad recorded = meter.takeForRecord().heaviest(3_000).getFirst();
        count(TENANT, "a:2", "/p/");

        assertThat(recorded.getClientsList())
                .extracting(LoadRow::getAddress, LoadRow::getCalls)
                .containsExactly(tuple("a", 2L));
        assertThat(since(OWNER, first).getRows(0).getCalls()).isEqualTo(2);
        assertThat(meter.takeForRecord().heaviest(3_000).getFirst().getTotal().getCalls())
                .isEqualTo(1);
    }

    @Test
    void amongAThousandTenantsTheRecordKeepsItsSizeItsSumsAndARareLargeClient() {
        IntStream.range(0, 10_000)
                .forEach(i -> count("tenant-" + i % 1_000, "host-" + i + ":1", "/" + i + "/"));
        count("tenant-7", "lister:1", "/large/", 5_000_000);

        List<TenantLoad> recorded = meter.takeForRecord().heaviest(3_000);

        assertThat(Interval.newBuilder().addAllTenants(recorded).build().getSerializedSize())
                .isBetween(2_000, 3_000);
        assertThat(recorded.stream().mapToLong(load -> load.getTotal().getCalls()).sum())
                .isEqualTo(10_001);
        assertThat(recorded.getFirst().getName()).isEqualTo("tenant-7");
        assertThat(recorded.getFirst().getClients(0).getAddress()).isEqualTo("lister");
        assertThat(recorded.getFirst().getPrefixes(0).getPrefix().toStringUtf8())
                .isEqualTo("/large/");
    }

    @Test
    void aTenantDoesNotSeeTheClientsOfAnEarlierOneWithItsName() {
        LoadResponse first = meter.read(OWNER, LoadRequest.getDefaultInstance());

        meter.table()
                .row(new LoadTable.Label(TENANT, "erased", "", "", "a:1", "Put", null))
                .addRequest(1);

        assertThat(since(OWNER, first).getRowsList()).isEmpty();
    }

    @Test
    void eachOfTwoViewersGetsEveryCallOnce() {
        LoadResponse one = meter.read(OWNER, LoadRequest.getDefaultInstance());
        count(TENANT, "a", "/p/");
        LoadResponse other = since(OWNER, one);
        count(TENANT, "a", "/p/");

        assertThat(since(OWNER, other).getRows(0).getCalls()).isEqualTo(1);
        LoadResponse both = since(OWNER, one);
        assertThat(both.getRows(0).getCalls()).isEqualTo(2);
        assertThat(both.getNanos()).isEqualTo(3_000_000_000L);
    }

    @Test
    void randomKeysAndAddressesFillNoMoreThanTheBoundAndKeepTheSums() {
        LoadResponse first = meter.read(OWNER, LoadRequest.getDefaultInstance());
        IntStream.range(0, 5_000).forEach(i -> count(TENANT, "runaway", "/" + i + "/"));
        IntStream.range(0, 5_000).forEach(i -> count(TENANT, "port " + i, "/p/"));
        count(TENANT, "runaway", "/last/");

        List<LoadRow> rows = since(OWNER, first).getRowsList();

        assertThat(rows).hasSizeLessThanOrEqualTo(1_001);
        assertThat(rows.stream().mapToLong(LoadRow::getCalls).sum()).isEqualTo(10_001);
        assertThat(
                        rows.stream()
                                .filter(row -> row.getAddress().equals("runaway"))
                                .mapToLong(LoadRow::getCalls)
                                .sum())
                .isEqualTo(5_001);
    }

    @Test
    void onlyAListedAdministratorSeesTheClientsAndPrefixesOfOtherTenants() {
        LoadResponse first = meter.read(OWNER, LoadRequest.getDefaultInstance());
        count("other", "a", "/p/");

        assertThat(since(OWNER, first).getRowsList()).isEmpty();
        assertThat(
                        since(new Viewer(OWNER.tenant(), Administration.Rank.ADMINISTRATOR), first)
                                .getRowsList())
                .containsExactly(
                        LoadRow.newBuilder()
                                .setTenant("other")
                                .setCalls(1)
                                .setReceivedBytes(10)
                                .build());
        assertThat(
                        since(new Viewer(OWNER.tenant(), Administration.Rank.LISTED), first)
                                .getRows(0)
                                .getPrefix()
                                .toStringUtf8())
                .isEqualTo("/p/");
    }

    @ParameterizedTest
    @CsvSource({
        "/registry/pods/default/web, /registry/pods/",
        "a/b/c/d/e, a/b/c/",
        "/a/b, /a/",
        "session:eu:1, session:eu:",
        "/a/host:80, /a/",
        "flat, ''"
    })
    void aPrefixEndsAtTheThirdSlashOrTheLast(String key, String prefix) {
        assertThat(
                        RequestPrefixes.with(
                                        null,
                                        PutRequest.newBuilder()
                                                .setKey(ByteString.copyFromUtf8(key))
                                                .build())
                                .toStringUtf8())
                .isEqualTo(prefix);
    }
}
