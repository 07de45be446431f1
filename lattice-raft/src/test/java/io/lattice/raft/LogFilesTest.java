package io.lattice.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.raft.member.GroupSettings.PeerAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.util.AutoCloseableLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Where a node has its log, and how it is read.
@Timeout(120)
class LogFilesTest {
    @TempDir Path root;

    /// Under load somebody always appends or commits: a node that waited for that with each entry would replay its log no faster.
    @Test
    void anEntryIsReadWhileAnotherThreadHasTheLock() throws Exception {
        TestNode.Plan alone = TestNode.settings(root, "n1", TestNode.addresses(1));
        try (TestNode node = TestNode.start(alone, 1_000)) {
            node.put("a", "1");
            RaftLog log = node.handle().view().division().getRaftLog();
            long index = node.handle().view().appliedIndex();

            try (AutoCloseableLock _ = ((RaftLogBase) log).writeLock()) {
                CompletableFuture<LogEntryProto> entry =
                        CompletableFuture.supplyAsync(() -> read(log, index));

                assertThat(entry.get(30, TimeUnit.SECONDS).getIndex()).isEqualTo(index);
            }
        }
    }

    private static LogEntryProto read(RaftLog log, long index) {
        try {
            return log.get(index);
        } catch (RaftLogIOException e) {
            throw new CompletionException(e);
        }
    }

    @Test
    void aFolderMayHaveACommaOrADollarInItsName() throws Exception {
        Path folder = root.resolve("node 1, of ${user.name}");
        List<PeerAddress> alone = TestNode.addresses(1);
        try (TestNodes nodes = new TestNodes(nodeId -> TestNode.settings(folder, nodeId, alone))) {
            nodes.start("n1").put("a", "1");
            nodes.stop(nodes.get("n1"));

            TestNode again = nodes.start("n1");

            assertThat(again.get("a")).isEqualTo("1");
            assertThat(again.settings().groupLog().resolve("current")).isDirectory();
            assertThat(root).isDirectoryNotContaining(path -> !path.equals(folder));
        }
    }
}
