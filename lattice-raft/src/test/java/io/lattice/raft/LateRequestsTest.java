package io.lattice.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.StatusException;
import io.lattice.proto.command.CommandBatch;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.raft.CommittedConfiguration;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.StoreOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.MD5FileUtil;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// A member's voters follow from its log and its installed snapshot, whichever requests arrive late.
@Timeout(180)
@Tag("faults")
class LateRequestsTest extends LoneFollower {

    /// Returns a configuration that has the follower, its leader, and a voter with this name.
    private RaftConfigurationProto votersWith(String name) {
        RaftConfigurationProto.Builder voters = RaftConfigurationProto.newBuilder();
        for (String id : List.of(division.getId().toString(), leader, name + "~00000001")) {
            voters.addPeersBuilder()
                    .setId(ByteString.copyFromUtf8(id))
                    .setAddress("127.0.0.1:" + follower.settings().peers().getLast().port())
                    .setStartupRole(RaftPeerRole.FOLLOWER);
        }
        return voters.build();
    }

    private void assertVoter(String name) {
        assertThat(follower.handle().view().voters().current()).contains(name + "~00000001");
        assertThat(follower.fatal()).isEmpty();
    }

    private CommittedConfiguration stored() {
        return follower.member().stateMachine().configuration();
    }

    /// Appends three empty entries, and then a configuration with the voter "newer". None of them is committed.
    private AppendEntriesRequestProto appendChange(Sender sender) throws Exception {
        long term = nextTerm();
        AppendEntriesRequestProto.Builder request =
                append(leader, term, log().getLastEntryTermIndex(), 4).toBuilder();
        request.getEntriesBuilderList()
                .forEach(entry ->
                        entry.getStateMachineLogEntryBuilder()
                                .clearLogData()
                                .setCallId(entry.getIndex()));
        request.getEntriesBuilder(3).setConfigurationEntry(votersWith("newer"));
        assertStored(sender.send(request.build()), term);
        assertVoter("newer");
        return request.build();
    }

    /// Returns the first request of a transfer, whose configuration has the voter "sent".
    private InstallSnapshotRequestProto.Builder transfer(long term, TermIndex last) {
        InstallSnapshotRequestProto.Builder request =
                InstallSnapshotRequestProto.newBuilder()
                        .setLeaderTerm(term)
                        .setServerRequest(append(leader, term, last, 0).getServerRequest());
        request.getSnapshotChunkBuilder().setRequestId("transfer").setTermIndex(last.toProto());
        request.getLastRaftConfigurationLogEntryProtoBuilder()
                .setConfigurationEntry(votersWith("sent"));
        return request;
    }

    /// Sends the snapshot of a store with one key. Like a leader, it tries again if the follower has stood for election meanwhile.
    private InstallSnapshotResult install(Sender sender, TermIndex last) throws Exception {
        Path checkpoint = root.resolve("checkpoint");
        try (StateStore store = StateStore.open(root.resolve("store"), StoreOptions.defaults())) {
            CommandBatch.Builder put = CommandBatch.newBuilder();
            put.addProposalsBuilder()
                    .addCommandsBuilder()
                    .setKeyspace(1)
                    .getPutBuilder()
                    .setKey(ByteString.copyFromUtf8("k"));
            store.apply(new LogPosition(last.getTerm(), last.getIndex()), put.build(), _ -> false);
            store.checkpoint(checkpoint);
        }
        InstallSnapshotRequestProto.Builder request = transfer(last.getTerm(), last);
        for (Path file : FileTrees.list(checkpoint)) {
            byte[] content = Files.readAllBytes(file);
            request.getSnapshotChunkBuilder()
                    .setDone(true)
                    .addFileChunksBuilder()
                    .setFilename(file.getFileName().toString())
                    .setData(ByteString.copyFrom(content))
                    .setDone(true)
                    .setFileDigest(ByteString.copyFrom(MD5FileUtil.newMD5().digest(content)));
        }
        return await().atMost(LIMIT)
                .ignoreException(StatusException.class)
                .until(() -> sender.send(request), Objects::nonNull)
                .getResult();
    }

    private void restart() throws Exception {
        follower = TestNode.start(follower.settings(), SNAPSHOT_THRESHOLD);
    }

    @Test
    void aRefusedNeedlessOrUnfinishedSnapshotChangesNothing() throws Exception {
        try (Sender sender = new Sender()) {
            AppendEntriesRequestProto change = appendChange(sender);
            long term = change.getLeaderTerm();
            TermIndex far = TermIndex.valueOf(term, 1_000);

            assertThat(sender.send(transfer(term - 1, far)).getResult())
                    .isEqualTo(InstallSnapshotResult.NOT_LEADER);
            assertThat(sender.send(transfer(term, log().getTermIndex(0))).getResult())
                    .isEqualTo(InstallSnapshotResult.ALREADY_INSTALLED);
            assertThat(sender.send(transfer(term, far)).getResult())
                    .isEqualTo(InstallSnapshotResult.SUCCESS);
            assertThat(install(sender, TermIndex.valueOf(change.getEntries(1))))
                    .isEqualTo(InstallSnapshotResult.ALREADY_INSTALLED);

            assertVoter("newer");
            assertThat(log().getFlushIndex()).isEqualTo(change.getEntries(3).getIndex());
            assertThat(stored().forSnapshot(log(), log().getLastCommittedIndex()).toString())
                    .as("this member's own snapshot has the committed voters")
                    .contains(otherLeader)
                    .doesNotContain("newer", "sent");
        }
    }

    @Test
    void aLateDuplicateKeepsTheConfigurationBehindIt() throws Exception {
        try (Sender sender = new Sender()) {
            AppendEntriesRequestProto change = appendChange(sender);

            assertStored(
                    sender.send(change.toBuilder().removeEntries(3).build()),
                    change.getLeaderTerm());

            assertVoter("newer");
        }
    }

    @Test
    void aSnapshotReplacesALongerLogThatConflictsWithIt() throws Exception {
        try (Sender sender = new Sender()) {
            long index = appendChange(sender).getEntries(1).getIndex();
            TermIndex last = TermIndex.valueOf(nextTerm(), index);

            assertThat(install(sender, last)).isEqualTo(InstallSnapshotResult.SUCCESS);

            assertThat(log().getNextIndex()).isEqualTo(index + 1);
            await().atMost(LIMIT).until(() -> !follower.member().stateMachine().isInstalling());
            assertStored(sender.send(append(leader, last.getTerm(), last, 1)), last.getTerm());
            assertVoter("sent");
        }
        follower.close();
        restart();
        assertVoter("sent");
    }

    @Test
    void aStartFinishesTheInstallationOfTheConfiguration() throws Exception {
        Path file = stored().logFolder().resolve("raft-meta.conf");
        byte[] former = Files.readAllBytes(file);
        try (Sender sender = new Sender()) {
            assertThat(install(sender, TermIndex.valueOf(nextTerm(), 1_000)))
                    .isEqualTo(InstallSnapshotResult.SUCCESS);
        }
        await().atMost(LIMIT).until(() -> !follower.member().stateMachine().isInstalling());
        follower.close();
        // A crash right after the snapshot's rename leaves these files.
        Files.move(file, follower.settings().store().resolve("snapshots/configuration"));
        Files.write(file, former);

        restart();

        assertVoter("sent");
    }
}
