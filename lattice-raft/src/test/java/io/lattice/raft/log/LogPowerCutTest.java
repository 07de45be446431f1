package io.lattice.raft.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.lattice.raft.powercut.Choices;
import io.lattice.raft.powercut.PowerCut;
import io.lattice.statemachine.raft.LogExtent;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Power cuts while Ratis' own writer writes the log: whatever part of the last write reached the disk, the log opens with all that
/// was synced before.
class LogPowerCutTest {
    private static final int STATES_MAX = 200;

    @TempDir Path root;
    private Path log = Path.of("");
    private Path notes = Path.of("");

    @BeforeEach
    void makeFolders() throws IOException {
        log = Files.createDirectory(root.resolve("log"));
        notes = root.resolve("notes");
    }

    private static LogEntryProto entry(long index, int dataBytes) {
        byte[] data = new byte[dataBytes];
        new Random(index).nextBytes(data);
        return LogEntryProto.newBuilder()
                .setTerm(3)
                .setIndex(index)
                .setStateMachineLogEntry(
                        StateMachineLogEntryProto.newBuilder()
                                .setLogData(ByteString.copyFrom(data)))
                .build();
    }

    private static List<LogEntryProto> entries(long first, int... dataBytes) {
        return IntStream.range(0, dataBytes.length)
                .mapToObj(i -> entry(first + i, dataBytes[i]))
                .toList();
    }

    private SegmentedRaftLogOutputStream open(String segment) throws IOException {
        return new SegmentedRaftLogOutputStream(
                log.resolve(segment).toFile(),
                false,
                1 << 20,
                1 << 16,
                ByteBuffer.allocateDirect(1 << 17));
    }

    private static void write(SegmentedRaftLogOutputStream out, List<LogEntryProto> entries)
            throws IOException {
        for (LogEntryProto entry : entries) {
            out.write(entry);
        }
        out.flush();
    }

    /// All entries, as Ratis reads them when it opens the log.
    private static List<LogEntryProto> read(Path folder) throws IOException {
        List<LogSegmentPath> segments;
        try (Stream<Path> files = Files.list(folder)) {
            segments =
                    files.filter(file -> file.getFileName().toString().startsWith("log_"))
                            .map(LogSegmentPath::matchLogSegment)
                            .filter(Objects::nonNull)
                            .sorted(Comparator.comparing(LogSegmentPath::getStartEnd))
                            .toList();
        }
        List<LogEntryProto> read = new ArrayList<>();
        for (LogSegmentPath segment : segments) {
            LogSegment.readSegmentFile(
                    segment.getPath().toFile(),
                    segment.getStartEnd(),
                    SizeInBytes.valueOf("8MB"),
                    CorruptionPolicy.EXCEPTION,
                    null,
                    read::add);
        }
        return read;
    }

    /// Looks at every state, or at many if there are too many.
    ///
    /// @return how many
    private int assertEachOpens(List<LogEntryProto> synced, List<LogEntryProto> all, long covered)
            throws IOException {
        PowerCut cut = new PowerCut(log, notes);
        Choices.All every = new Choices.All();
        int states = 0;
        boolean more = true;
        while (more) {
            Choices choices = states < STATES_MAX ? every : Choices.random(states);
            Path left = root.resolve("left" + states);
            cut.leave(left, choices);

            LogExtent extent = LogRepair.run(left, covered);

            List<LogEntryProto> found = read(left);
            assertThat(found).as("state %d", states).isEqualTo(all.subList(0, found.size()));
            assertThat(found.size()).as("state %d", states).isGreaterThanOrEqualTo(synced.size());
            assertThat(extent.last()).isEqualTo(found.size() - 1L);
            FileTrees.delete(left);
            states++;
            more = states < STATES_MAX ? every.advance() : states < 2 * STATES_MAX;
        }
        return states;
    }

    private static List<LogEntryProto> join(List<LogEntryProto> one, List<LogEntryProto> other) {
        return Stream.concat(one.stream(), other.stream()).toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"3000", "10000", "24000", "1500 4000 2500", "100 100 9000 100 3900"})
    void anyPartOfTheLastWriteMayBeThere(String sizes) throws IOException {
        List<LogEntryProto> synced = entries(0, 40, 2_000, 300);
        List<LogEntryProto> last =
                entries(3, Arrays.stream(sizes.split(" ")).mapToInt(Integer::parseInt).toArray());
        try (SegmentedRaftLogOutputStream out = open("log_inprogress_0")) {
            write(out, synced);
            PowerCut.noteAllSynced(log, notes);
            write(out, last);

            assertThat(assertEachOpens(synced, join(synced, last), -1)).isGreaterThan(1);
        }
    }

    @Test
    void theFirstWriteOfASegmentMayBeThereInParts() throws IOException {
        PowerCut.noteAllSynced(log, notes);
        List<LogEntryProto> entries = entries(0, 3_000, 6_000);
        try (SegmentedRaftLogOutputStream out = open("log_inprogress_0")) {
            PowerCut.noteAllSynced(log, notes);
            write(out, entries);

            assertThat(assertEachOpens(List.of(), entries, -1)).isGreaterThan(4);
        }
    }

    @Test
    void aSegmentThatWasJustClosedMayHaveItsOldName() throws IOException {
        List<LogEntryProto> synced = entries(0, 3_000, 300);
        List<LogEntryProto> next = entries(2, 200);
        try (SegmentedRaftLogOutputStream out = open("log_inprogress_0")) {
            write(out, synced);
            PowerCut.noteAllSynced(log, notes);
        }
        Files.move(log.resolve("log_inprogress_0"), log.resolve("log_0-1"));
        try (SegmentedRaftLogOutputStream out = open("log_inprogress_2")) {
            write(out, next);

            assertThat(assertEachOpens(synced, join(synced, next), -1)).isGreaterThan(8);
        }
    }

    @Test
    void deletedSegmentsMayComeBack() throws IOException {
        for (int i = 0; i < 4; i++) {
            try (SegmentedRaftLogOutputStream out = open("log_%d-%d".formatted(2 * i, 2 * i + 1))) {
                write(out, entries(2L * i, 50, 50));
            }
        }
        try (SegmentedRaftLogOutputStream out = open("log_inprogress_8")) {
            write(out, entries(8, 50));
        }
        PowerCut.noteAllSynced(log, notes);
        for (int i = 0; i < 3; i++) {
            Files.delete(log.resolve("log_%d-%d".formatted(2 * i, 2 * i + 1)));
        }
        PowerCut cut = new PowerCut(log, notes);
        Choices.All every = new Choices.All();
        int states = 0;
        do {
            Path left = root.resolve("left" + states++);
            cut.leave(left, every);

            LogExtent extent = LogRepair.run(left, 6);

            assertThat(extent.last()).isEqualTo(8);
            assertThat(extent.first()).isLessThanOrEqualTo(6);
            assertThat(read(left).getFirst().getIndex()).isEqualTo(extent.first());
            assertThat(read(left)).hasSize((int) (9 - extent.first()));
        } while (every.advance());
        assertThat(states).isEqualTo(8);

        Path damaged = root.resolve("left0");
        assertThat(damaged.resolve("log_6-7")).exists();
        Files.delete(damaged.resolve("log_6-7"));
        assertThatThrownBy(() -> LogRepair.run(damaged, 6))
                .isInstanceOf(DirectoryException.class)
                .hasMessageContaining("lacks the entries from 6 to 7");
    }

    private void know(long index) {
        try (KnownIndex known = new KnownIndex(log)) {
            await().until(() -> {
                known.advance(System.nanoTime(), index);
                return KnownIndex.read(log) == index;
            });
        }
    }

    /// In an entry that is known to have been synced, a lost sector is damage, though it looks like a write that was cut short.
    @ParameterizedTest
    @CsvSource({"0,true", "1,true", "2,false"})
    void aSectorThatIsGoneIsDamageWhereEntriesAreKnown(long damaged, boolean refused)
            throws IOException {
        List<LogEntryProto> entries = entries(0, 3_000, 3_000, 3_000);
        try (SegmentedRaftLogOutputStream out = open("log_inprogress_0")) {
            write(out, entries);
        }
        know(1);
        Path segment = log.resolve("log_inprogress_0");
        byte[] bytes = Files.readAllBytes(segment);
        int sector = (int) (3_000 * damaged + 1_500) / 512 * 512;
        Arrays.fill(bytes, sector, sector + 512, (byte) 0);
        Files.write(segment, bytes);

        if (refused) {
            assertThatThrownBy(() -> LogRepair.run(log, -1))
                    .isInstanceOf(DirectoryException.class)
                    .hasMessageContaining("is damaged");
            assertThat(Files.readAllBytes(segment)).isEqualTo(bytes);
        } else {
            assertThat(LogRepair.run(log, -1))
                    .extracting(LogExtent::first, LogExtent::last)
                    .containsExactly(0L, 1L);
        }
    }

    @Test
    void aLogWithoutItsKnownEndIsRefusedUnlessACheckpointHasIt() throws IOException {
        try (SegmentedRaftLogOutputStream out = open("log_inprogress_0")) {
            write(out, entries(0, 50, 50));
        }
        know(TimeUnit.SECONDS.toMillis(1));

        assertThatThrownBy(() -> LogRepair.run(log, 999))
                .isInstanceOf(DirectoryException.class)
                .hasMessageContaining("ends at entry 1, although it once reached entry 1000");
        assertThat(LogRepair.run(log, 1_000))
                .extracting(LogExtent::first, LogExtent::last)
                .containsExactly(0L, 1L);
    }
}
