package org.apache.ratis.server.raftlog.segmented;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Compares Ratis' log, on Lattice's segments, with a list.
class LogSegmentTest {
    @TempDir Path root;
    private final List<LogEntryProto> expected = new ArrayList<>();
    private long term = 1;

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void entriesSurviveEvictionsTruncationsAndRestarts(long seed) throws Exception {
        Random random = new Random(seed);
        for (int start = 0; start < 4; start++) {
            try (SegmentedRaftLog log = open()) {
                assertHoldsExpected(log);
                for (int step = 0; step < 6; step++) {
                    if (!expected.isEmpty() && random.nextBoolean()) {
                        int kept = Math.max(0, expected.size() - 1 - random.nextInt(600));
                        expected.subList(kept, expected.size()).clear();
                        term++;
                    }
                    List<CompletableFuture<Long>> writes =
                            append(log, random, 1 + random.nextInt(600));
                    // The log writer is still truncating, renaming and writing the files.
                    assertHoldsExpected(log);
                    writes.forEach(CompletableFuture::join);
                    long evicted = Math.max(0, expected.size() - 1 - random.nextInt(300));
                    log.getRaftLogCache().getSegment(evicted).evictUpTo(evicted, 0);
                }
            }
        }
    }

    @Test
    void neitherAStartNorAReadCachesASegment() throws Exception {
        try (SegmentedRaftLog log = reopenedWith(2_000)) {
            assertHoldsExpected(log);

            assertThat(expected).allMatch(entry -> LogReader.cached(log, entry.getIndex()) == null);
        }
    }

    /// After a truncation, the flush index may count an entry that is not in the file yet.
    @Test
    void theNewestEntryStaysCachedHoweverLargeItIs() throws Exception {
        try (SegmentedRaftLog log = open()) {
            append(log, new Random(0), 2_000).forEach(CompletableFuture::join);
            LogEntryProto.Builder large =
                    LogEntryProto.newBuilder().setTerm(term).setIndex(expected.size());
            large.getStateMachineLogEntryBuilder()
                    .setLogData(ByteString.copyFrom(new byte[17 << 20]));
            log.appendEntry(large.build()).join();

            AppliedEntries applied = new AppliedEntries();
            for (LogEntryProto entry : expected) {
                applied.add(entry, () -> log);
            }

            assertThat(LogReader.cached(log, 0)).isNull();
            assertThat(LogReader.cached(log, large.getIndex())).isNotNull();
        }
    }

    @Test
    void aDamagedEntryIsNotReturned() throws Exception {
        try (SegmentedRaftLog log = reopenedWith(1)) {
            Path file = log.getRaftLogCache().getSegment(0).getFile().toPath();
            byte[] bytes = Files.readAllBytes(file);
            bytes[12] ^= 1;
            Files.write(file, bytes);

            assertThatThrownBy(() -> log.get(0)).rootCause().hasMessageContaining("is damaged");
        }
    }

    @Test
    void aMissingFileIsTakenForPurgedOnlyOnce() throws Exception {
        try (SegmentedRaftLog log = reopenedWith(1)) {
            Files.delete(log.getRaftLogCache().getSegment(0).getFile().toPath());

            assertThat(log.get(0)).isNull();
            assertThatThrownBy(() -> log.get(0)).hasMessageContaining("cannot be read");
        }
    }

    @Test
    void aTruncationThatWasInterruptedBeforeItsRenameIsCompleted() throws Exception {
        Path renamed;
        try (SegmentedRaftLog log = reopenedWith(10)) {
            log.truncate(5).join();
            expected.subList(5, 10).clear();
            renamed = log.getRaftLogCache().getSegment(0).getFile().toPath();
        }
        Path former = Files.move(renamed, renamed.resolveSibling("log_0-9"));

        try (SegmentedRaftLog log = open()) {
            assertHoldsExpected(log);
            assertThat(log.getRaftLogCache().getSegment(0).getFile()).exists();
            assertThat(former).doesNotExist();
        }
    }

    private SegmentedRaftLog reopenedWith(int entries) throws IOException {
        try (SegmentedRaftLog log = open()) {
            append(log, new Random(0), entries).forEach(CompletableFuture::join);
        }
        return open();
    }

    private SegmentedRaftLog open() throws IOException {
        RaftProperties properties = new RaftProperties();
        RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SizeInBytes.valueOf(300_000));
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, Integer.MAX_VALUE);
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(
                properties, SizeInBytes.valueOf(32 << 20));
        RaftStorage storage =
                RaftStorage.newBuilder()
                        .setDirectory(root.toFile())
                        .setOption(RaftStorage.StartupOption.RECOVER)
                        .setStorageFreeSpaceMin(SizeInBytes.valueOf(0))
                        .build();
        storage.initialize();
        SegmentedRaftLog log =
                SegmentedRaftLog.newBuilder()
                        .setMemberId(
                                RaftGroupMemberId.valueOf(
                                        RaftPeerId.valueOf("n1"), RaftGroupId.randomId()))
                        .setStorage(storage)
                        .setProperties(properties)
                        .build();
        log.open(RaftLog.INVALID_LOG_INDEX, null);
        return log;
    }

    private List<CompletableFuture<Long>> append(RaftLog log, Random random, int count) {
        int first = expected.size();
        for (int i = 0; i < count; i++) {
            LogEntryProto.Builder entry =
                    LogEntryProto.newBuilder().setTerm(term).setIndex(first + i);
            if (random.nextInt(200) == 0) {
                entry.setConfigurationEntry(RaftConfigurationProto.getDefaultInstance());
            } else {
                byte[] data = new byte[random.nextInt(random.nextInt(100) == 0 ? 100_000 : 300)];
                random.nextBytes(data);
                entry.getStateMachineLogEntryBuilder().setLogData(ByteString.copyFrom(data));
            }
            expected.add(entry.build());
        }
        return log.append(List.copyOf(expected.subList(first, expected.size())));
    }

    private void assertHoldsExpected(RaftLog log) throws IOException {
        assertThat(log.getNextIndex()).isEqualTo(expected.size());
        assertThat(log.getTermIndex(expected.size())).isNull();
        int next = 0;
        while (next < expected.size()) {
            List<LogEntryProto> entries = LogReader.read(log, next, 100, 50_000);
            assertThat(entries).hasSizeBetween(1, 100);
            for (LogEntryProto entry : entries) {
                assertThat(entry).isEqualTo(expected.get(next)).isEqualTo(log.get(next));
                assertThat(LogReader.header(log, next++)).isEqualTo(LogEntryHeader.valueOf(entry));
            }
        }
    }
}
