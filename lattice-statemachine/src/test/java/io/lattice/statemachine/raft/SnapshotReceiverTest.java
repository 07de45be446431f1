package io.lattice.statemachine.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.lattice.proto.command.CommandBatch;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.Requests;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.raft.SnapshotWire.Listing;
import io.lattice.statemachine.storage.BitFlips;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.MD5FileUtil;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What a follower keeps of transfers that break off, and what it has Ratis install.
class SnapshotReceiverTest {
    @TempDir Path root;
    private SnapshotReceiver receiver;
    private InstallSnapshotResult verdict = InstallSnapshotResult.SUCCESS;
    private int transfers;

    @BeforeEach
    void start() throws IOException {
        receiver = new SnapshotReceiver(root.resolve("tmp"), _ -> {});
        receiver.recover();
    }

    /// Moves a complete snapshot as Ratis does.
    private InstallSnapshotReplyProto ratis(InstallSnapshotRequestProto request)
            throws IOException {
        if (request.getSnapshotChunk().getDone()) {
            Files.move(
                    root.resolve("tmp/snapshot-" + request.getSnapshotChunk().getRequestId()),
                    root.resolve("snapshots"));
        }
        return InstallSnapshotReplyProto.newBuilder().setResult(verdict).build();
    }

    private final class Transfer {
        private final String id = "transfer-" + transfers++;
        private final String leader;
        private final TermIndex checkpoint;
        private int next;

        Transfer(String leader, long index) {
            this.leader = leader;
            this.checkpoint = TermIndex.valueOf(1, index);
        }

        private InstallSnapshotRequestProto.Builder request() {
            InstallSnapshotRequestProto.Builder request = InstallSnapshotRequestProto.newBuilder();
            request.getLastRaftConfigurationLogEntryProtoBuilder()
                    .getConfigurationEntryBuilder()
                    .addPeersBuilder()
                    .setAddress(leader);
            request.getServerRequestBuilder().setRequestorId(ByteString.copyFromUtf8(leader));
            request.getSnapshotChunkBuilder()
                    .setRequestId(id)
                    .setRequestIndex(next++)
                    .setTermIndex(checkpoint.toProto());
            return request;
        }

        private InstallSnapshotReplyProto send(InstallSnapshotRequestProto.Builder request)
                throws IOException {
            return receiver.receive(request.build(), SnapshotReceiverTest.this::ratis);
        }

        Listing ask() throws IOException {
            return Objects.requireNonNull(Listing.of(send(request())));
        }

        void choose(Map<String, Long> files) throws IOException {
            send(request().setUnknownFields(new Listing(checkpoint, files).toField()));
        }

        /// Sends a part of a file with this content.
        InstallSnapshotReplyProto send(String name, String content, int from, int to, boolean last)
                throws IOException {
            byte[] bytes = content.getBytes(StandardCharsets.ISO_8859_1);
            InstallSnapshotRequestProto.Builder request = request();
            request.getSnapshotChunkBuilder()
                    .setDone(last)
                    .addFileChunks(
                            FileChunkProto.newBuilder()
                                    .setFilename(
                                            "sm/checkpoint-1-" + checkpoint.getIndex() + "/" + name)
                                    .setOffset(from)
                                    .setData(ByteString.copyFrom(bytes, from, to - from))
                                    .setDone(to == bytes.length)
                                    .setFileDigest(
                                            ByteString.copyFrom(
                                                    MD5FileUtil.newMD5().digest(bytes))));
            return send(request);
        }
    }

    /// Leaves two whole files and a part of a third.
    private Transfer breakOff() throws IOException {
        Transfer broken = new Transfer("n1", 10);
        broken.ask();
        broken.send("CURRENT", "old", 0, 3, false);
        broken.send("1.sst", "one", 0, 3, false);
        broken.send("2.sst", "second", 0, 4, false);
        return broken;
    }

    @Test
    void aRestartedFollowerContinuesWithTheFilesThatANewerCheckpointShares() throws IOException {
        breakOff();
        start();
        Transfer next = new Transfer("n1", 20);

        assertThat(next.ask())
                .isEqualTo(new Listing(TermIndex.valueOf(1, 10), Map.of("1.sst", 3L, "2.sst", 4L)));
        next.choose(Map.of("2.sst", 6L, "CURRENT", 1L));
        next.send("2.sst", "second", 4, 6, false);
        InstallSnapshotReplyProto last = next.send("CURRENT", "n", 0, 1, true);

        Path installed = root.resolve("snapshots/checkpoint-1-20");
        assertThat(last.getRequestIndex()).isEqualTo(3);
        assertThat(FileTrees.list(installed)).hasSize(2);
        assertThat(installed.resolve("2.sst")).hasContent("second");
        assertThat(installed.resolve("CURRENT")).hasContent("n");
        assertThat(root.resolve("tmp")).isEmptyDirectory();
    }

    @Test
    void whatAnotherLeaderSentIsDeleted() throws IOException {
        breakOff();

        assertThat(new Transfer("n2", 10).ask().lengths()).isEmpty();
        assertThat(FileTrees.list(root.resolve("tmp"))).hasSize(1);
    }

    @Test
    void aLeaderOfAnEarlierVersionBeginsWithDataAndSendsEverything() throws IOException {
        breakOff();
        Transfer whole = new Transfer("n1", 20);

        whole.send("3.sst", "third", 0, 2, false);
        whole.send("3.sst", "third", 2, 5, true);

        Path file = root.resolve("snapshots/checkpoint-1-20/3.sst");
        assertThat(FileTrees.list(file.getParent())).containsExactly(file);
        assertThat(file).hasContent("third");
    }

    @Test
    void aFileThatDiffersFromTheLeadersIsDeletedAndNothingIsInstalled() throws IOException {
        breakOff();
        Transfer next = new Transfer("n1", 10);
        next.ask();

        assertThatThrownBy(() -> next.send("2.sst", "SECOND", 4, 6, false))
                .hasMessageContaining("differs");
        assertThatThrownBy(() -> next.send("CURRENT", "n", 0, 1, true))
                .hasMessageContaining("out of order");

        assertThat(root.resolve("snapshots")).doesNotExist();
        assertThat(new Transfer("n1", 10).ask().lengths()).containsOnlyKeys("1.sst");
    }

    @Test
    void aSnapshotThatWasDamagedOnTheLeaderIsRefusedAndAnIntactOneFollows() throws IOException {
        receiver = new CheckpointStorage(root).receiver();
        Path sent = root.resolve("sent");
        try (StateStore store = StateStore.open(root.resolve("leader"), StoreOptions.SMALLEST)) {
            CommandBatch.Builder batch = CommandBatch.newBuilder();
            batch.addProposalsBuilder().addCommands(Requests.command(Requests.put("a", "1")));
            var _ = store.apply(new LogPosition(1, 10), batch.build(), _ -> false);
            store.checkpoint(sent);
        }

        for (String kind : List.of(".sst", "MANIFEST", "CURRENT")) {
            Path damaged = BitFlips.flipIn(sent, kind);
            assertThatThrownBy(() -> sendAll(sent, 10))
                    .hasMessageContaining(damaged.getFileName() + " is damaged");
            BitFlips.flipIn(sent, kind);
        }
        assertThatThrownBy(() -> sendAll(sent, 11)).hasMessageContaining("is damaged");
        assertThat(root.resolve("snapshots")).doesNotExist();
        assertThat(root.resolve("tmp")).isEmptyDirectory();

        sendAll(sent, 10);
        assertThat(root.resolve("snapshots/checkpoint-1-10")).isNotEmptyDirectory();
    }

    /// Sends a folder's files as they are, like a leader that does not verify them.
    private void sendAll(Path checkpoint, long index) throws IOException {
        Transfer transfer = new Transfer("n1", index);
        List<Path> files = FileTrees.list(checkpoint);
        for (Path file : files) {
            String content = Files.readString(file, StandardCharsets.ISO_8859_1);
            String name = file.getFileName().toString();
            transfer.send(name, content, 0, content.length(), file.equals(files.getLast()));
        }
    }

    @Test
    void aLateRequestOfABrokenTransferIsRefused() throws IOException {
        Transfer broken = breakOff();
        new Transfer("n1", 10).ask();

        assertThatThrownBy(() -> broken.send("2.sst", "second", 4, 6, true))
                .hasMessageContaining("out of order");
    }

    @Test
    void aFormerLeaderChangesNothing() throws IOException {
        breakOff();
        verdict = InstallSnapshotResult.NOT_LEADER;

        assertThat(new Transfer("n2", 5).send("1.sst", "x", 0, 1, true).getResult())
                .isEqualTo(verdict);

        verdict = InstallSnapshotResult.SUCCESS;
        assertThat(new Transfer("n1", 10).ask().lengths()).hasSize(2);
    }

    @Test
    void aPartialSnapshotIsDeletedOnceTheLogHasBroughtTheStateThere() throws IOException {
        breakOff();

        receiver.discardOvertaken(9);
        assertThat(root.resolve("tmp")).isNotEmptyDirectory();

        receiver.discardOvertaken(10);
        assertThat(root.resolve("tmp")).isEmptyDirectory();
    }
}
