package io.lattice.statemachine.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.proto.command.ChangeMembers;
import io.lattice.proto.command.ClusterMember;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.proto.command.PublishMember;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.Requests;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreDriver;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.storage.BitFlips;
import io.lattice.statemachine.storage.StoreOptions;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OfflineStateTest {
    private static final ClusterMember SURVIVOR = member(1, "n1");

    private static final OfflineState.LogReader NO_LOG =
            new OfflineState.LogReader() {
                @Override
                public long first() {
                    return -1;
                }

                @Override
                public boolean isDamaged() {
                    return false;
                }

                @Override
                public void read(Consumer<LogEntryProto> sink) {}
            };

    @TempDir Path root;

    private static ClusterMember member(int id, String nodeId) {
        return ClusterMember.newBuilder()
                .setId(id)
                .addPeerUrls("http://host" + id + ":2380")
                .setNodeId(nodeId)
                .build();
    }

    @Test
    void aDamagedStateSeedsNoCluster() throws Exception {
        CheckpointStorage storage = new CheckpointStorage(root.resolve("former"));
        storage.recover();
        try (StateStore store = StateStore.open(storage.database(), StoreOptions.defaults())) {
            CommandBatch.Builder batch = CommandBatch.newBuilder();
            batch.addProposalsBuilder().addCommands(Requests.command(Requests.put("a", "1")));
            var _ = store.apply(new LogPosition(1, 1), batch.build(), _ -> false);
        }
        Path table = BitFlips.tableOf(storage.database(), "events");
        BitFlips.flip(table, 10, 0);
        Path target = root.resolve("target");

        assertThatThrownBy(() ->
                        OfflineState.copyWhole(
                                root.resolve("former"),
                                StoreOptions.defaults(),
                                NO_LOG,
                                target,
                                _ -> {}))
                .hasMessageStartingWith(table + " is damaged");

        assertThat(target).doesNotExist();
    }

    @Test
    void aNewLogBeginsWithTheDataAndWithoutTheFormerMembers() throws Exception {
        ChangeMembers growth =
                ChangeMembers.newBuilder().addFounding(SURVIVOR).setAdd(member(2, "")).build();
        PublishMember survivor =
                PublishMember.newBuilder().setNodeId("n1").setRaftAddress("host1:2380").build();
        Path former = root.resolve("former");
        CheckpointStorage storage = new CheckpointStorage(former);
        storage.recover();
        try (StateStore store = StateStore.open(storage.database(), StoreOptions.defaults())) {
            var _ =
                    store.apply(
                            new LogPosition(1, 1),
                            CommandBatch.newBuilder()
                                    .addProposals(
                                            Proposal.newBuilder()
                                                    .addCommands(
                                                            Command.newBuilder()
                                                                    .setPublishMember(survivor))
                                                    .addCommands(
                                                            Command.newBuilder()
                                                                    .setChangeMembers(growth))
                                                    .addCommands(
                                                            Requests.command(
                                                                    Requests.put("a", "1"))))
                                    .build(),
                            _ -> false);
            try (ReadView view = store.view()) {
                assertThat(view.agreedMembers().all()).hasSize(2);
            }
        }
        Path target = root.resolve("target");

        LogPosition end =
                OfflineState.copyWhole(former, StoreOptions.defaults(), NO_LOG, target, _ -> {});

        assertThat(end).isEqualTo(new LogPosition(1, 1));
        try (StateStore copy = StateStore.open(target, StoreOptions.defaults());
                ReadView view = copy.view()) {
            assertThat(view.revision(StoreDriver.KEYSPACE)).isEqualTo(2);
            assertThat(view.agreedMembers().isEmpty()).isTrue();
        }
    }
}
