package io.lattice.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.statemachine.storage.DamagedFile;
import java.io.File;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import javax.management.ObjectName;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogReader;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogInputStream;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the patches in `docs/upstream.md` that no test of a fault depends on.
class RatisPatchesTest {
    @TempDir Path root;
    private final List<PeerAddress> addresses = TestNode.addresses(1);

    private TestNodes nodesIn(Path folder) {
        return new TestNodes(nodeId -> TestNode.settings(folder, nodeId, addresses));
    }

    @Test
    void aDirectoryNameIsNeitherSplitNorExpanded() throws Exception {
        Path folder = root.resolve("a,b ${java.version}");

        try (TestNodes nodes = nodesIn(folder)) {
            nodes.start(addresses);
            nodes.awaitLeader();
        }

        try (Stream<Path> files = Files.walk(root)) {
            assertThat(files.filter(file -> file.endsWith("raft-meta")))
                    .singleElement()
                    .matches(file -> file.startsWith(folder));
        }
    }

    @Test
    void aGroupRegistersNoJmxBean() throws Exception {
        try (TestNodes nodes = nodesIn(root)) {
            nodes.start(addresses);
            nodes.awaitLeader();

            assertThat(
                            ManagementFactory.getPlatformMBeanServer()
                                    .queryNames(new ObjectName("Ratis:*"), null))
                    .isEmpty();
        }
    }

    @Test
    void theLogIsChecksummedByTheJdk() throws Exception {
        try (InputStream bytecode =
                SegmentedRaftLogInputStream.class.getResourceAsStream(
                        "SegmentedRaftLogReader.class")) {
            assertThat(new String(bytecode.readAllBytes(), StandardCharsets.ISO_8859_1))
                    .contains("java/util/zip/CRC32C")
                    .doesNotContain("PureJavaCrc32C");
        }
    }

    /// Ratis alone wakes that thread at least once for each entry.
    @Test
    void theLeadersEventThreadSleepsThroughOrdinaryEntries() throws Exception {
        int entries = 300;
        List<PeerAddress> three = TestNode.addresses(3);
        try (TestNodes nodes =
                new TestNodes(nodeId -> TestNode.settings(root.resolve(nodeId), nodeId, three))) {
            nodes.start(three);
            nodes.awaitLeader().fill(entries);

            List<String> members =
                    nodes.all().stream().map(node -> node.handle().view().raftId()).toList();
            assertThat(ManagementFactory.getThreadMXBean().dumpAllThreads(false, false, 0))
                    .filteredOn(thread ->
                            thread.getThreadName().endsWith("LeaderStateImpl")
                                    && members.stream()
                                            .anyMatch(thread.getThreadName()::startsWith))
                    .isNotEmpty()
                    .allSatisfy(
                            thread -> assertThat(thread.getWaitedCount()).isLessThan(entries / 2));
        }
    }

    @Test
    void appliedEntriesLeaveTheCacheAndAreReadFromTheFile() throws Exception {
        String value = "v".repeat(100_000);
        // Ratis itself evicts closed segments.
        try (TestNodes nodes =
                new TestNodes(nodeId ->
                        TestNode.settings(root, nodeId, addresses)
                                .withLongElectionTimeoutsAndSegmentsOf(8 << 20))) {
            nodes.start(addresses);
            TestNode node = nodes.awaitLeader();
            node.put("first", value);
            RaftLog log = node.handle().view().division().getRaftLog();
            long first = log.getLastCommittedIndex();
            for (int i = 0; i < 10; i++) {
                node.put("k" + i, value);
            }

            assertThat(LogReader.cached(log, first)).isNull();
            assertThat(LogReader.cached(log, log.getLastCommittedIndex())).isNotNull();
            assertThat(LogReader.read(log, first, 1, 1))
                    .singleElement()
                    .extracting(LogEntryProto::getIndex)
                    .isEqualTo(first);
        }
    }

    /// The appender finds a segment in the log and no file, as it does in the middle of a purge.
    @Test
    void anAppenderOutlivesAFileThatDisappears() throws Exception {
        List<PeerAddress> two = TestNode.addresses(2);
        try (TestNodes nodes =
                        new TestNodes(id ->
                                TestNode.settings(
                                        root.resolve(id),
                                        id,
                                        two.subList(0, 1),
                                        two.subList(1, 2)));
                LogLines lines = LogLines.of("io.lattice.raft.ratis.PushingAppender")) {
            nodes.start(two);
            TestNode leader = nodes.awaitLeader();
            nodes.get("n2").put("before", "1");
            String listener = nodes.get("n2").handle().view().raftId();
            LogAppender appender = leader.member().appenders().get(listener);
            nodes.stop(nodes.get("n2"));
            for (int i = 0; i < 12; i++) {
                leader.put("large", "v".repeat(100_000));
            }
            leader.put("last", "2");
            // Each large entry has a segment of its own.
            long index = leader.handle().view().lastIndex() - 10;
            Path file = leader.settings().groupLog().resolve("current/log_" + index + "-" + index);
            Path hidden = Files.move(file, root.resolve("hidden"));

            TestNode.Beginning returning = nodes.begin("n2");
            await().atMost(TestNodes.LIMIT)
                    .until(() -> lines.countWith("from the Raft log to send it to") > 0);
            Files.move(hidden, file);

            assertThat(nodes.started(returning).get("last")).isEqualTo("2");
            assertThat(appender.isRunning()).isTrue();
        }
    }

    @Test
    void aLeaderEndsIfAnEntryThatAFollowerNeedsIsDamaged() throws Exception {
        List<PeerAddress> two = TestNode.addresses(2);
        try (TestNodes nodes =
                new TestNodes(id ->
                        TestNode.settings(
                                root.resolve(id), id, two.subList(0, 1), two.subList(1, 2)))) {
            nodes.start(two);
            TestNode leader = nodes.awaitLeader();
            nodes.stop(nodes.get("n2"));
            for (int i = 0; i < 12; i++) {
                leader.put("large", "v".repeat(100_000));
            }
            // Each large entry has a segment of its own.
            long index = leader.handle().view().lastIndex() - 9;
            Path file = leader.settings().groupLog().resolve("current/log_" + index + "-" + index);
            byte[] whole = Files.readAllBytes(file);
            byte[] flipped = whole.clone();
            flipped[whole.length / 2] ^= 1;
            Files.write(file, flipped);

            TestNode.Beginning returning = nodes.begin("n2");

            await().atMost(TestNodes.LIMIT).until(() -> !leader.fatal().isEmpty());
            assertThat(leader.fatal().getFirst())
                    .contains(file + " is damaged", DamagedFile.PROCEDURE);
            // A test node outlives its end, so it can be repaired and closed.
            Files.write(file, whole);
            assertThat(nodes.started(returning).get("large")).hasSize(100_000);
            leader.fatal().clear();
        }
    }

    @Test
    void onlySmallEntriesAreWrittenOverZeros() throws Exception {
        int step = 64 << 10;
        File file = root.resolve("segment").toFile();
        try (var segment =
                new SegmentedRaftLogOutputStream(
                        file, false, 8 << 20, step, ByteBuffer.allocate(1_024))) {
            segment.write(entryOf(1 << 20));
            segment.flush();
            long end = file.length();
            assertThat(end).isBetween(1L << 20, (1L << 20) + 100);

            segment.write(entryOf(10));
            segment.flush();
            assertThat(file.length())
                    .as("one small entry among large ones")
                    .isBetween(end, end + 100);

            for (int i = 0; i < 20; i++) {
                segment.write(entryOf(10));
            }
            segment.flush();
            assertThat(file.length()).isBetween(end + step, end + step + 1_000);
        }
    }

    private static LogEntryProto entryOf(int bytes) {
        return LogEntryProto.newBuilder()
                .setStateMachineLogEntry(
                        StateMachineLogEntryProto.newBuilder()
                                .setLogData(ByteString.copyFrom(new byte[bytes])))
                .build();
    }
}
