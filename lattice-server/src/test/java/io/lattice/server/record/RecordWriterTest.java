package io.lattice.server.record;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.google.protobuf.ByteString;
import io.lattice.gateway.inspect.LoadSummary;
import io.lattice.proto.inspect.DiagnosticsResponse;
import io.lattice.proto.inspect.Interval;
import io.lattice.proto.inspect.LoadRow;
import io.lattice.proto.inspect.LoggedLine;
import io.lattice.proto.inspect.RecordEntry;
import io.lattice.proto.inspect.RecordEvent;
import io.lattice.proto.inspect.RecordRequest;
import io.lattice.proto.inspect.RecordResponse;
import io.lattice.proto.inspect.TenantLoad;
import io.lattice.server.record.RecordFolder.Lines;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecordWriterTest {
    private static final long START = 500_000L * RecordFolder.HOUR_SECONDS;

    private RecordFolder folder;
    private RecordWriter writer;
    private Optional<Set<Long>> tenants = Optional.of(Set.of(1L, 2L));

    @BeforeEach
    void start(@TempDir Path data) {
        folder = new RecordFolder(data);
        restart();
    }

    private void restart() {
        writer = new RecordWriter(folder, () -> tenants);
    }

    private static Interval.Builder interval(long second) {
        return Interval.newBuilder()
                .setFirstSecond(second)
                .setEndSecond(second + 10)
                .setMillis(10_000);
    }

    private static TenantLoad load(String tenant, long id, String method) {
        LoadRow total =
                LoadRow.newBuilder()
                        .setCalls(5_000_000)
                        .setNanos(1L << 50)
                        .setSentBytes(1L << 40)
                        .build();
        LoadRow row = total.toBuilder().setMethod(method).build();
        return TenantLoad.newBuilder()
                .setName(tenant)
                .setId(id)
                .setTotal(total)
                .addMethods(row)
                .addClients(row.toBuilder().setClient(tenant + "-client"))
                .addPrefixes(
                        row.toBuilder().setPrefix(ByteString.copyFromUtf8("/" + tenant + "-keys/")))
                .putErrors("etcdserver: " + "e".repeat(60) + method, 1)
                .build();
    }

    private void write(Interval.Builder interval) {
        writer.write(RecordEntry.newBuilder().setInterval(interval).build().toByteArray());
    }

    private void warn(String text) {
        writer.write(
                RecordEntry.newBuilder()
                        .setWarning(LoggedLine.newBuilder().setText(text))
                        .build()
                        .toByteArray());
    }

    private List<Interval> read(int stepSeconds) throws IOException {
        List<Interval> all = new ArrayList<>();
        RecordRequest.Builder request =
                RecordRequest.newBuilder()
                        .setEndSecond(Long.MAX_VALUE)
                        .setNames(true)
                        .setStepSeconds(stepSeconds);
        do {
            RecordResponse page = folder.page(request.build(), UnaryOperator.identity()).build();
            assertThat(page.getSerializedSize()).isLessThan(2_500_000);
            all.addAll(page.getIntervalsList());
            request.setFrom(page.getNext());
        } while (request.getFrom() != 0);
        return all;
    }

    private String allBytes() throws IOException {
        StringBuilder bytes = new StringBuilder();
        for (Path file : FileTrees.list(folder.path())) {
            bytes.append(Files.readString(file, StandardCharsets.ISO_8859_1));
        }
        return bytes.toString();
    }

    @Test
    void afterACrashAtAnyByteTheEarlierIntervalsStayAndLaterOnesFollow() throws IOException {
        write(interval(START));
        Path file = folder.intervals(START / RecordFolder.HOUR_SECONDS).path();
        int first = (int) Files.size(file);
        write(interval(START + 10));
        byte[] whole = Files.readAllBytes(file);

        for (int length = first; length < whole.length; length++) {
            Files.write(file, Arrays.copyOf(whole, length));
            restart();
            write(interval(START + 20));

            assertThat(read(0)).map(Interval::getFirstSecond).containsExactly(START, START + 20);
        }
    }

    @Test
    void theBusiestRecordStaysBelowAHundredMegabytesAndKeepsThreeDays() throws IOException {
        LoadSummary load = new LoadSummary();
        for (int i = 0; i < 10_000; i++) {
            load.add(
                    load(
                            "t".repeat(59) + i % 1_000,
                            3 + i % 1_000,
                            "UserRevokePermission" + i % 71));
        }
        IntervalMeter meter = new IntervalMeter();
        for (int i = 0; i < 100; i++) {
            meter.noteRoundTrip("n".repeat(61) + i, Duration.ofHours(1));
            meter.note(
                    RecordEvent.newBuilder().setText("e".repeat(EventFinder.TEXT_CHARS_MAX)),
                    START);
        }
        Interval busiest = meter.finish(interval(START), load);
        tenants = Optional.empty();

        for (long second = START; second < START + Duration.ofHours(76).toSeconds(); second += 10) {
            write(busiest.toBuilder().setFirstSecond(second).setEndSecond(second + 10));
        }
        for (int i = 0; i < 500; i++) {
            warn("w".repeat(4_000));
        }

        assertThat(busiest.getSerializedSize())
                .isLessThanOrEqualTo(RecordWriter.INTERVAL_BYTES_MAX);
        assertThat(
                        FileTrees.list(folder.path()).stream()
                                .mapToLong(file -> file.toFile().length())
                                .sum())
                .isLessThan(100_000_000);
        assertThat(
                        (long) RecordWriter.HOURS_MAX * RecordWriter.HOUR_BYTES_MAX
                                + 4 * RecordWriter.LINES_BYTES_MAX)
                .isLessThan(97_000_000);
        assertThat(read(RecordFolder.HOUR_SECONDS))
                .hasSize(RecordWriter.HOURS_MAX)
                .allMatch(hour -> hour.getMillis() == 3_600_000);
    }

    @Test
    void aClockThatJumpsDeletesNothing() throws IOException {
        write(interval(START));

        write(interval(START + Duration.ofDays(365).toSeconds()));
        write(interval(START + 10));

        assertThat(read(0)).hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anErasedTenantLeavesItsSumsAndNoName(boolean whileStopped) throws IOException {
        write(
                interval(START)
                        .addTenants(load("acme", 1, "Put"))
                        .addTenants(load("other", 2, "Put"))
                        .addEvents(
                                RecordEvent.newBuilder()
                                        .setText("tenant acme was compacted")
                                        .setTenant("acme")
                                        .setTenantId(1)));
        warn("slow request of acme");
        assertThat(allBytes()).contains("acme-client", "/acme-keys/", "of acme");

        tenants = Optional.of(Set.of(2L));
        if (whileStopped) {
            restart();
        }
        write(interval(START + RecordFolder.HOUR_SECONDS));
        warn("slow erasure of acme");

        assertThat(allBytes()).doesNotContain("acme").contains("other-client");
        assertThat(read(0).getFirst().getTenantsList())
                .map(load -> load.getTotal().getCalls())
                .containsExactly(5_000_000L, 5_000_000L);
    }

    @Test
    void anErasedTenantLeavesNoNameAlsoIfTheListOfTenantsIsLost() throws IOException {
        write(interval(START).addTenants(load("acme", 1, "Put")));
        warn("slow request of acme");
        Files.write(folder.tenants().path(), new byte[0]);

        tenants = Optional.of(Set.of(2L));
        restart();
        write(interval(START + RecordFolder.HOUR_SECONDS));

        assertThat(allBytes()).doesNotContain("acme");
    }

    @Test
    void damageCostsOnlyTheIntervalThatItHits() throws IOException {
        write(interval(START));
        write(interval(START + 10));
        Path file = folder.intervals(START / RecordFolder.HOUR_SECONDS).path();
        byte[] bytes = Files.readAllBytes(file);
        bytes[EntryFile.HEAD_BYTES] ^= 1;
        Files.write(file, bytes);

        restart();
        write(interval(START + 20));

        assertThat(read(0)).map(Interval::getFirstSecond).containsExactly(START + 10, START + 20);
    }

    @Test
    void aDeletedFolderGetsTheConfigurationAgain() throws IOException {
        DiagnosticsResponse started = DiagnosticsResponse.newBuilder().setNode("n1").build();
        writer.write(RecordEntry.newBuilder().setConfiguration(started).build().toByteArray());
        MoreFiles.deleteRecursively(folder.path());

        write(interval(START));

        assertThat(folder.configuration()).contains(started);
    }

    @Test
    void aFolderThatCannotBeWrittenThrowsNothingAndIsUsedAgainLater() throws IOException {
        Files.writeString(folder.path(), "in the way");
        write(interval(START));
        warn("lost");

        Files.delete(folder.path());
        write(interval(START + 10));
        warn("kept");

        assertThat(read(0)).map(Interval::getFirstSecond).containsExactly(START + 10);
        assertThat(folder.text(Lines.WARNINGS, false)).contains("kept").doesNotContain("lost");
    }
}
