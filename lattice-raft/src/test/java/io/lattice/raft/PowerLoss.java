package io.lattice.raft;

import com.google.protobuf.CodedOutputStream;
import io.lattice.raft.log.LogEntries;
import io.lattice.raft.member.NodeSettings;
import io.lattice.raft.ratis.RatisSettings;
import io.lattice.raft.write.Durability;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/// Machines that lose power while their nodes confirm what isn't synced.
final class PowerLoss {
    private static final String OPEN = "log_inprogress_";
    private static final long SEGMENT_BYTES = 1 << 22;
    private static final int HEADER_BYTES = 8;
    private static final int CHECKSUM_BYTES = 4;

    private PowerLoss() {}

    /// A node whose writes are confirmed from memory, and are synced after a pause.
    static TestNode.Plan unsynced(TestNode.Plan plan, Duration pause) {
        RatisSettings ratis = plan.raft().ratis();
        return new TestNode.Plan(
                        new RaftSettings(
                                plan.raft().node(),
                                new RatisSettings(
                                        ratis.alone(),
                                        ratis.bindHost(),
                                        ratis.bindPort(),
                                        ratis.moreBinds(),
                                        ratis.electionTimeoutMin(),
                                        ratis.electionTimeoutMax(),
                                        SEGMENT_BYTES,
                                        ratis.logRetainedEntries(),
                                        pause),
                                plan.raft().writes(),
                                plan.raft().tls()),
                        plan.group())
                .with(Durability.ASYNC, plan.raft().writes().requestTimeout());
    }

    /// The same node after its machine has started again.
    static TestNode.Plan rebooted(TestNode.Plan plan) {
        NodeSettings node = plan.raft().node();
        return new TestNode.Plan(
                new RaftSettings(
                        new NodeSettings(
                                node.nodeId(),
                                node.cluster(),
                                node.clusterId(),
                                node.dataDirectory(),
                                node.walDirectory(),
                                "after " + node.boot()),
                        plan.raft().ratis(),
                        plan.raft().writes(),
                        plan.raft().tls()),
                plan.group());
    }

    /// Whether a power cut would take the log's last entry.
    static boolean isLogUnsynced(TestNode node) {
        long last = node.handle().view().lastIndex();
        return node.member().log().syncs().onDisk(last) < last;
    }

    /// What a power cut leaves of a node.
    private record Remains(TestNode node, TestNode.Plan left, long last, long kept) {
        static Remains of(TestNode node, Path scratch) throws IOException {
            long last = node.handle().view().lastIndex();
            long kept = node.member().log().syncs().onDisk(last);
            return new Remains(node, node.copyAsKilled(scratch), last, kept);
        }

        void replaceFiles() throws IOException {
            TestNode.Plan plan = node.settings();
            // Term and vote are always synced, and may have changed since.
            Path promises = Path.of("current", "raft-meta");
            Files.copy(
                    plan.groupLog().resolve(promises),
                    left.groupLog().resolve(promises),
                    StandardCopyOption.REPLACE_EXISTING);
            forget(left.groupLog().resolve("current"), kept);
            replace(plan.walDirectory(), left.walDirectory());
            replace(plan.dataDirectory(), left.dataDirectory());
        }
    }

    /// Ends nodes that haven't synced since they began their last segments, as a power cut does, and puts what that leaves in the place of
    /// their files. None of them sees another one go.
    ///
    /// @return how many entries each has forgotten
    static List<Long> cut(TestNodes nodes, List<TestNode> all, Path scratch) throws IOException {
        List<Remains> remains = new ArrayList<>();
        for (TestNode node : all) {
            remains.add(Remains.of(node, scratch.resolve(node.settings().nodeId())));
        }
        for (TestNode node : all) {
            nodes.stop(node);
        }
        for (Remains of : remains) {
            of.replaceFiles();
        }
        return remains.stream().map(of -> of.last - of.kept).toList();
    }

    private static void replace(Path directory, Path by) throws IOException {
        FileTrees.delete(directory);
        Files.move(by, directory);
    }

    /// Cuts off what follows an entry in the open segment.
    private static void forget(Path log, long kept) throws IOException {
        try (Stream<Path> files = Files.list(log)) {
            for (Path file : files.toList()) {
                String name = file.getFileName().toString();
                if (!name.startsWith(OPEN)) {
                    continue;
                }
                long first = Long.parseLong(name.substring(OPEN.length()));
                AtomicLong end = new AtomicLong(HEADER_BYTES);
                LogEntries.read(
                        log,
                        entry -> {
                            if (entry.getIndex() >= first && entry.getIndex() <= kept) {
                                end.addAndGet(recordBytes(entry));
                            }
                        });
                try (FileChannel segment = FileChannel.open(file, StandardOpenOption.WRITE)) {
                    segment.truncate(end.get());
                }
            }
        }
    }

    private static int recordBytes(LogEntryProto entry) {
        int bytes = entry.getSerializedSize();
        return CodedOutputStream.computeUInt32SizeNoTag(bytes) + bytes + CHECKSUM_BYTES;
    }
}
