package io.lattice.gateway.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.gateway.admission.Administration;
import io.lattice.gateway.auth.TestTenants;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.inspect.LoadRequest;
import io.lattice.proto.inspect.LoadResponse;
import io.lattice.proto.inspect.LoadRow;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LoadMeterTest {
    private static final Viewer OWNER = new Viewer(TestTenants.of(1), Administration.Rank.CLIENT);
    private static final String TENANT = OWNER.tenant().name();

    private long nanos;
    private final LoadMeter meter = new LoadMeter("n1", () -> nanos);

    private LoadResponse since(Viewer viewer, LoadResponse before) {
        nanos += 1_000_000_000;
        return meter.read(viewer, LoadRequest.newBuilder().setFrom(before.getNext()).build());
    }

    private void count(String tenant, String address, String prefix) {
        meter.table()
                .row(
                        new LoadTable.Label(
                                tenant, "", "", address, "Put", ByteString.copyFromUtf8(prefix)))
                .addRequest(10);
    }

    @Test
    void nothingIsKeptWhileNobodyLooks() {
        assertThat(meter.table()).isNull();
        LoadResponse first = meter.read(OWNER, LoadRequest.getDefaultInstance());
        count(TENANT, "a", "/p/");

        nanos += 11_000_000_000L;

        assertThat(meter.table()).isNull();
        assertThat(since(OWNER, first).getNanos()).isZero();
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
